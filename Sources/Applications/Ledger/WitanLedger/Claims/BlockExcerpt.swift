import Witan

/// Some requests of a block with a proof that they belong to it, to keep evidence small.
public struct BlockExcerpt: Equatable, Sendable, Canonical {
  /// The block's header, which commits to all requests.
  public let header: BlockHeader
  /// The digests of all requests of the block.
  public let digests: [Digest]
  /// All endorsements of the block, which show that it has none of some request.
  public let endorsements: [SignedStatement]
  /// The indices of the included requests, ascending.
  public let indexes: [Int]
  /// The included requests.
  public let requests: [Request]

  /// Extracts the requests at these indices.
  public init(_ block: Block, at indexes: [Int]) {
    header = block.header
    digests = block.requests.map(\.digest)
    endorsements = block.endorsements
    self.indexes = Set(indexes).intersection(block.requests.indices).sorted()
    requests = self.indexes.map { block.requests[$0] }
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(header)
    writer.write(digests)
    writer.write(endorsements)
    writer.writeCount(indexes.count)
    for (position, request) in zip(indexes, requests) {
      writer.write(UInt32(position))
      writer.write(request)
    }
  }

  /// Decodes an excerpt. Throws unless the digests match the header, and each included request
  /// matches its digest.
  public init(from reader: inout ByteReader) throws(FormatError) {
    header = try BlockHeader(from: &reader)
    digests = try reader.readFixedArray("requests of a block", limit: Bounds.blockRequests)
    endorsements = try reader.readArray(
      "endorsements of a block", limit: Bounds.blockEndorsements, minimumSize: Signature.byteCount)
    guard header.payload == Block.payload(of: digests, endorsements: endorsements) else {
      throw .invalid("block's payload")
    }
    var indexes: [Int] = []
    var requests: [Request] = []
    let kept = try reader.readCount("requests of an excerpt", limit: digests.count, minimumSize: 4)
    for _ in 0..<kept {
      let index = Int(try reader.readUInt32())
      let request = try Request(from: &reader)
      guard digests.indices.contains(index), digests[index] == request.digest,
        indexes.last.map({ $0 < index }) ?? true
      else { throw .invalid("request of an excerpt") }
      indexes.append(index)
      requests.append(request)
    }
    self.indexes = indexes
    self.requests = requests
  }
}
