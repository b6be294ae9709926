/// A client's signed question about the state.
@_documentation(visibility: internal)
public struct Query: Equatable, Sendable, Canonical {
  /// The way in which the client verifies the answer.
  public enum Mode: Hashable, Sendable {
    /// The client waits for equal answers from a quorum, which answers from the latest executed
    /// state.
    case fast
    /// The client checks a Merkle proof from a single replica, for a stable checkpoint at `since`
    /// or later.
    case certified(since: SequenceNumber)
    /// The client waits for equal answers from a quorum, for a stable checkpoint at `since` or
    /// later. Unlike a proof, which includes adjacent rows, these reveal nothing but the answer.
    case attested(since: SequenceNumber)
  }

  public let client: PublicKey
  /// Distinguishes this query from earlier ones with the same question, whose answers may be
  /// outdated.
  public let number: UInt64
  package let mode: Mode
  /// The last epoch whose members the client knows.
  package let knownEpoch: Epoch
  /// The question, which only the application interprets.
  public let content: [UInt8]
  /// The client's signature, which covers all fields above and the network's digest.
  public private(set) var signature = Signature()
  /// The digest of all fields above, by which an answer names its query.
  public private(set) var digest = Digest.zero

  package init(
    number: UInt64, mode: Mode, knownEpoch: Epoch = 0, content: [UInt8], signer: Signer,
    chain: Digest
  ) {
    client = signer.publicKey
    self.number = number
    self.mode = mode
    self.knownEpoch = knownEpoch
    self.content = content
    signature = signedBytes(chain: chain).withBytes { signer.sign($0) }
    digest = encodedDigest
  }

  package func isSigned(chain: Digest, scheme: SignatureScheme) -> Bool {
    signedBytes(chain: chain).withBytes { scheme.verifies(signature, of: $0, by: client) }
  }

  private func signedBytes(chain: Digest) -> ByteWriter {
    var writer = ByteWriter()
    writer.write(raw: "witan/1q")
    writer.write(chain)
    encodeContent(to: &writer)
    return writer
  }

  private func encodeContent(to writer: inout ByteWriter) {
    writer.write(client)
    writer.write(number)
    switch mode {
    case .fast: writer.write(tag: 0, SequenceNumber(0))
    case .certified(let since): writer.write(tag: 1, since)
    case .attested(let since): writer.write(tag: 2, since)
    }
    writer.write(knownEpoch)
    writer.write(bytes: content)
  }

  public func encode(to writer: inout ByteWriter) {
    encodeContent(to: &writer)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    client = try reader.readFixed()
    number = try reader.readUInt64()
    let tag = try reader.readUInt8()
    let since = try SequenceNumber(from: &reader)
    switch tag {
    case 0:
      guard since == 0 else { throw .notCanonical("query's mode") }
      mode = .fast
    case 1: mode = .certified(since: since)
    case 2: mode = .attested(since: since)
    default: throw .unknownTag(tag, of: "query")
    }
    knownEpoch = try Epoch(from: &reader)
    content = try reader.readBytes("bytes of a query", limit: Bounds.queryBytes)
    signature = try reader.readFixed()
    digest = encodedDigest
  }
}
