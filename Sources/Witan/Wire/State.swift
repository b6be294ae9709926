/// Identifies a chunk of a checkpoint's state.
public enum ChunkAddress: Hashable, Sendable, Canonical {
  case sessions(UInt32)
  case application(UInt32)

  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .sessions(let index): writer.write(tag: 0, index)
    case .application(let index): writer.write(tag: 1, index)
    }
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    let tag = try reader.readUInt8()
    let index = try reader.readUInt32()
    guard index < Bounds.chunks else { throw .invalid("index of a chunk") }
    switch tag {
    case 0: self = .sessions(index)
    case 1: self = .application(index)
    default: throw .unknownTag(tag, of: "part of the state")
    }
  }
}

/// Asks for a checkpoint or a chunk of its state. The statement names the sequence, or zero for the
/// latest stable one.
public struct StateQuery: StatementBody {
  /// The requested chunk, or nil for the manifest.
  public let chunk: ChunkAddress?
  /// The last epoch whose members the sender knows. The manifest's lineage begins after it.
  public let knownEpoch: Epoch

  public init(chunk: ChunkAddress?, knownEpoch: Epoch) {
    self.chunk = chunk
    self.knownEpoch = knownEpoch
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(chunk)
    writer.write(knownEpoch)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    chunk = try reader.readOptional("chunk")
    knownEpoch = try Epoch(from: &reader)
  }
}

/// A certified checkpoint, and the epoch changes that lead to its members.
public struct Manifest: StatementBody {
  /// The changes after the epoch that the receiver knows. At most `Bounds.lineage`: the receiver
  /// asks again for more.
  public let lineage: [EpochChange]
  /// The checkpoint, or nil if the receiver first has to follow more epoch changes.
  public let certificate: CheckpointCertificate?

  public init(lineage: [EpochChange], certificate: CheckpointCertificate?) {
    self.lineage = lineage
    self.certificate = certificate
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(lineage)
    writer.write(certificate)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    lineage = try reader.readArray("epoch changes", limit: Bounds.lineage, minimumSize: 200)
    certificate = try reader.readOptional("checkpoint")
  }
}

/// A chunk of a checkpoint's state with its proof.
public struct StateChunk: StatementBody {
  public let address: ChunkAddress
  public let bytes: [UInt8]
  /// The proof against the certified root of the application or the sessions.
  public let proof: [Digest]

  public init(address: ChunkAddress, bytes: [UInt8], proof: [Digest]) {
    self.address = address
    self.bytes = bytes
    self.proof = proof
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(address)
    writer.write(bytes: bytes)
    writer.write(proof)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    address = try ChunkAddress(from: &reader)
    bytes = try reader.readBytes("bytes of a chunk", limit: Bounds.chunkBytes)
    proof = try reader.readArray(
      "digests of a chunk's proof", limit: Bounds.chunkProof, minimumSize: Digest.byteCount)
  }
}
