/// A block in which requests are replaced by their digests, to save bandwidth when backups already
/// have them from clients. A header covers only the digests of the requests, so the leader's
/// signature for the whole block covers this form, too.
public struct CompactBlock: StatementBody {
  public let header: BlockHeader
  /// The digests of all requests, in order.
  public let digests: [Digest]
  /// All endorsements of the block. A backup can't be relied on to have any of them.
  public let endorsements: [SignedStatement]
  /// The requests of the block that are sent in full. The receiver has to supply the others.
  public let included: [Request]

  public init(_ block: Block, including included: [Request]) {
    header = block.header
    digests = block.requests.map(\.digest)
    endorsements = block.endorsements
    self.included = included
  }

  public var statementDigest: Digest { header.digest }

  public func encode(to writer: inout ByteWriter) {
    writer.write(header)
    writer.write(digests)
    writer.write(endorsements)
    writer.write(included)
  }

  /// Decodes a compact block. Throws if the digests and endorsements don't match the header, or if
  /// an included request isn't among the digests.
  public init(from reader: inout ByteReader) throws(FormatError) {
    header = try reader.read()
    digests = try reader.readArray(
      "requests of a block", limit: Bounds.blockRequests, minimumSize: Digest.byteCount)
    endorsements = try Block.endorsements(from: &reader)
    let payload = Block.payload(of: digests, endorsements: endorsements)
    guard header.payload == payload else { throw .invalid("block's payload") }
    included = try Block.requests(from: &reader, limit: digests.count)
    // The leader's signature covers an included request only through `digests`. Refuse any other
    // request here, or the verifier could blame the leader for one that it never signed.
    guard included.isEmpty || Set(included.map(\.digest)).isSubset(of: digests) else {
      throw .invalid("block's payload")
    }
  }
}

/// The requests that a backup lacks to complete a compact proposal, which lists only their digests.
/// The message's statement names the view and sequence of that proposal.
public struct MissingRequests: StatementBody {
  /// The indices of the missing requests in the block.
  public let indices: [UInt32]

  public init(indices: [UInt32]) { self.indices = indices }

  public func encode(to writer: inout ByteWriter) { writer.write(indices) }

  public init(from reader: inout ByteReader) throws(FormatError) {
    indices = try reader.readArray(
      "requests of a block", limit: Bounds.blockRequests, minimumSize: 4)
  }
}
