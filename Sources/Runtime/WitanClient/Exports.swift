// The encodings of UUID, Date, Data and Decimal.
@_exported import WitanFoundation
// Addresses and key files.
@_exported import WitanSystem

// The types that an application and its clients need. `import Witan` gives the rest.
@_exported import enum Witan.AbortError
@_exported import enum Witan.Access
@_exported import struct Witan.ApplicationSettings
@_exported import enum Witan.Approval
@_exported import enum Witan.CBOR
@_exported import enum Witan.ClientError
@_exported import struct Witan.ClientSettings
@_exported import struct Witan.Deployment
@_exported import struct Witan.Done
@_exported import struct Witan.Emitted
@_exported import struct Witan.EventBatch
@_exported import struct Witan.EventCursor
@_exported import struct Witan.Genesis
@_exported import struct Witan.Member
@_exported import struct Witan.MerkleProof
@_exported import enum Witan.NetworkChange
@_exported import struct Witan.NoApplication
@_exported import protocol Witan.OrderedKey
@_exported import struct Witan.Pair
@_exported import struct Witan.Receipt
@_exported import struct Witan.ReplicaID
@_exported import protocol Witan.ReplicatedApplication
@_exported import struct Witan.Row
@_exported import struct Witan.RowBatch
@_exported import struct Witan.RowCursor
@_exported import struct Witan.RowRange
@_exported import struct Witan.Rows
@_exported import struct Witan.SequenceNumber
@_exported import struct Witan.Snapshot
@_exported import struct Witan.Table
@_exported import struct Witan.Timestamp
@_exported import struct Witan.TrustedCheckpoint
@_exported import enum WitanCrypto.Ed25519
@_exported import struct WitanCrypto.PublicKey
@_exported import struct WitanText.WitanError
