import Witan
import WitanLedger
import WitanProofs

/// A contract call, in the name of the transaction's sender.
public enum ContractCall: Hashable, Sendable {
  // Governance
  /// Creates a governance proposal.
  case propose([ContractCall])
  case approve(UInt64)
  /// Executes an approved proposal in the name of the governance.
  case execute(UInt64)

  // Validator registry
  /// Stakes an amount for the sender's key, which joins the queue.
  case stake(PublicKey, Amount)
  /// Leaves the validators or the queue; the stake is held for ``RollupRules/graceEpochs``.
  case exitStake(PublicKey)
  /// Pays out the stake of a validator that has left.
  case withdraw(PublicKey)
  /// Activates a validator from the queue. Governance only.
  case addValidator(PublicKey)
  /// Removes a validator. Governance only.
  case removeValidator(PublicKey)
  /// Declares the sender present while no blocks are accepted.
  case declarePresence
  /// Contributes to the seed of the next committee: see ``Committee/contribution(by:)``.
  case contribute(Epoch, proof: [UInt8])

  // Rollup
  /// Publishes data on L1.
  case publish([UInt8])
  /// Enters a slot's lottery.
  case enter(SlotNumber, Entry)
  /// Reveals the sender's block for a slot: its header and effects.
  case reveal(RollupHeader, effects: [UInt8])
  /// Adds a block to the pending chain.
  case processPendingBlock(RollupHeader, archive: Digest, signatures: [Attestation])
  /// Adds all pending blocks up to a number to the proven chain.
  case processProvenBlock(BlockNumber, archive: Digest, proof: EpochProof)
  /// Commits the sender to proving an epoch, secured by a bond.
  case postBond(Epoch)

  // Rewards
  /// Grants an amount from the treasury. Governance only.
  case allocateRewards(PublicKey, Amount)
  /// Pays out granted and earned rewards.
  case pullRewards

  // Slasher
  /// Slashes validators, and removes those with too little stake left. Slasher only.
  case slash([PublicKey])
}

/// A committee member's signature on a block.
public struct Attestation: Hashable, Sendable, Canonical {
  public let seat: UInt32
  /// The signature over ``RollupHeader/signedBytes(archive:proposer:chain:)``.
  public let signature: Signature

  public init(seat: UInt32, signature: Signature) {
    self.seat = seat
    self.signature = signature
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(seat)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    seat = try reader.readUInt32()
    signature = try reader.readFixed()
  }
}

extension ContractCall: Canonical {
  private static let listLimit = 4_096
  private static let publishLimit = 1 << 20

  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .propose(let calls):
      writer.write(UInt8(1))
      writer.write(calls)
    case .approve(let id): writer.write(tag: 2, id)
    case .execute(let id): writer.write(tag: 3, id)
    case .stake(let key, let amount): writer.write(tag: 4, key, amount)
    case .exitStake(let key): writer.write(tag: 5, key)
    case .withdraw(let key): writer.write(tag: 6, key)
    case .addValidator(let key): writer.write(tag: 7, key)
    case .removeValidator(let key): writer.write(tag: 8, key)
    case .declarePresence: writer.write(UInt8(9))
    case .publish(let bytes):
      writer.write(UInt8(10))
      writer.write(bytes: bytes)
    case .enter(let slot, let entry):
      writer.write(UInt8(11))
      writer.write(slot)
      writer.write(entry)
    case .processPendingBlock(let header, let archive, let signatures):
      writer.write(UInt8(12))
      writer.write(header)
      writer.write(archive)
      writer.write(signatures)
    case .processProvenBlock(let last, let archive, let proof):
      writer.write(UInt8(13))
      writer.write(last)
      writer.write(archive)
      writer.write(proof)
    case .allocateRewards(let key, let amount): writer.write(tag: 14, key, amount)
    case .pullRewards: writer.write(UInt8(15))
    case .slash(let keys):
      writer.write(UInt8(16))
      writer.write(keys)
    case .reveal(let header, let effects):
      writer.write(UInt8(17))
      writer.write(header)
      writer.write(bytes: effects)
    case .postBond(let epoch): writer.write(tag: 18, epoch)
    case .contribute(let epoch, let proof):
      writer.write(tag: 19, epoch)
      writer.write(bytes: proof)
    }
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    try self.init(from: &reader, mayPropose: true)
  }

  private init(from reader: inout ByteReader, mayPropose: Bool) throws(Malformed) {
    switch try reader.readUInt8() {
    case 1 where mayPropose:
      // Proposals can't contain proposals, which prevents unbounded nesting.
      let count = try reader.readCount("proposed calls", limit: 64, minimumSize: 1)
      var calls: [ContractCall] = []
      for _ in 0..<count { calls.append(try ContractCall(from: &reader, mayPropose: false)) }
      self = .propose(calls)
    case 2: self = .approve(try reader.readUInt64())
    case 3: self = .execute(try reader.readUInt64())
    case 4: self = .stake(try reader.readFixed(), try Amount(from: &reader))
    case 5: self = .exitStake(try reader.readFixed())
    case 6: self = .withdraw(try reader.readFixed())
    case 7: self = .addValidator(try reader.readFixed())
    case 8: self = .removeValidator(try reader.readFixed())
    case 9: self = .declarePresence
    case 10:
      self = .publish(try reader.readBytes("published bytes", limit: Self.publishLimit))
    case 11: self = .enter(try SlotNumber(from: &reader), try Entry(from: &reader))
    case 12:
      let header = try RollupHeader(from: &reader)
      let archive: Digest = try reader.readFixed()
      self = .processPendingBlock(
        header, archive: archive,
        signatures: try reader.readArray("signatures", limit: Committee.limit, minimumSize: 68))
    case 13:
      let last = try BlockNumber(from: &reader)
      let archive: Digest = try reader.readFixed()
      self = .processProvenBlock(last, archive: archive, proof: try EpochProof(from: &reader))
    case 14: self = .allocateRewards(try reader.readFixed(), try Amount(from: &reader))
    case 15: self = .pullRewards
    case 16:
      self = .slash(try reader.readFixedArray("addresses", limit: Self.listLimit))
    case 17:
      let header = try RollupHeader(from: &reader)
      self = .reveal(
        header, effects: try reader.readBytes("published bytes", limit: Self.publishLimit))
    case 18: self = .postBond(try Epoch(from: &reader))
    case 19:
      let epoch = try Epoch(from: &reader)
      self = .contribute(
        epoch, proof: try reader.readBytes("bytes of a proof", limit: VRF.Proof.byteCount))
    case let tag: throw .unknownTag(tag, of: "contract call")
    }
  }
}

extension ByteWriter {
  fileprivate mutating func write(tag: UInt8, _ number: UInt64) {
    write(tag)
    write(number)
  }

  fileprivate mutating func write(tag: UInt8, _ key: PublicKey, _ amount: Amount) {
    write(tag: tag, key)
    write(amount)
  }
}
