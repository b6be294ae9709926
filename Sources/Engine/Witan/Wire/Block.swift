/// A block's place in the chain, and a commitment to its requests. Its digest identifies the block.
public struct BlockHeader: Hashable, Sendable, Canonical {
  public let height: SequenceNumber
  public let previous: Digest
  /// The leader that first proposed the block. A later view may propose it again.
  public let proposer: ReplicaID
  /// The proposer's time of day, never earlier than the previous block's.
  public let timestamp: Timestamp
  /// The epoch in which the block was first proposed.
  public let epoch: Epoch
  /// The digest of the block's requests, in their order, and of its endorsements.
  public let payload: Digest
  /// The digest of all fields above.
  public private(set) var digest = Digest.zero

  public init(
    height: SequenceNumber, previous: Digest, proposer: ReplicaID, timestamp: Timestamp,
    epoch: Epoch,
    payload: Digest
  ) {
    self.height = height
    self.previous = previous
    self.proposer = proposer
    self.timestamp = timestamp
    self.epoch = epoch
    self.payload = payload
    digest = encodedDigest(after: "witan/1b")
  }

  static let encodedSize = 8 + 32 + 4 + 8 + 8 + 32

  public func encode(to writer: inout ByteWriter) {
    writer.write(height)
    writer.write(previous)
    writer.write(proposer)
    writer.write(timestamp)
    writer.write(epoch)
    writer.write(payload)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(
      height: reader.read(), previous: reader.read(), proposer: reader.read(),
      timestamp: reader.read(), epoch: reader.read(), payload: reader.read())
  }
}

/// An ordered list of requests with a place in the chain. Copies share their storage.
///
/// For each request with claims, a block also carries a quorum's *endorsements*: the members' signed
/// statements that their solvers have proved those claims.
public struct Block: Equatable, Sendable, Canonical {
  @usableFromInline
  final class Content: Sendable {
    @usableFromInline let header: BlockHeader
    @usableFromInline let requests: [Request]
    let endorsements: [SignedStatement]
    let footprint: Int

    init(header: BlockHeader, requests: [Request], endorsements: [SignedStatement]) {
      self.header = header
      self.requests = requests
      self.endorsements = endorsements
      footprint = requests.reduce(endorsements.count * SignedStatement.footprint) {
        $0 + $1.footprint
      }
    }
  }

  @usableFromInline let content: Content

  @inlinable public var header: BlockHeader { content.header }
  @inlinable public var requests: [Request] { content.requests }
  /// The endorsements of all requests. Each names its request by the statement's digest.
  public var endorsements: [SignedStatement] { content.endorsements }
  /// The memory that the block's requests and endorsements take: see ``Request/footprint``.
  public var footprint: Int { content.footprint }

  public init(
    height: SequenceNumber, previous: Digest, proposer: ReplicaID, timestamp: Timestamp,
    epoch: Epoch,
    requests: [Request], endorsements: [SignedStatement] = []
  ) {
    let payload = Self.payload(
      of: requests.lazy.map(\.digest), endorsements: endorsements)
    content = Content(
      header: BlockHeader(
        height: height, previous: previous, proposer: proposer, timestamp: timestamp,
        epoch: epoch, payload: payload), requests: requests, endorsements: endorsements)
  }

  /// This block without its directives, the requests that the engine executes itself. The result
  /// keeps the original header, which may not match the remaining requests, so it must not be
  /// encoded.
  @usableFromInline package var withoutDirectives: Block {
    guard requests.contains(where: \.isDirective) else { return self }
    let own = requests.filter { !$0.isDirective }
    return Block(Content(header: header, requests: own, endorsements: endorsements))
  }

  private init(_ content: Content) { self.content = content }

  @inlinable public var digest: Digest { content.header.digest }

  public static func == (a: Block, b: Block) -> Bool {
    a.content === b.content || (a.header == b.header && a.requests == b.requests)
  }

  /// The value of a header's `payload` for requests with these digests, and for their endorsements.
  /// It is recomputed whenever a block is decoded, so that the header always matches the rest.
  public static func payload(of requests: some Sequence<Digest>, endorsements: [SignedStatement])
    -> Digest
  {
    var hash = SHA256()
    for digest in requests { hash.update(digest) }
    guard !endorsements.isEmpty else { return hash.finish() }
    var writer = ByteWriter()
    writer.write(endorsements)
    // The odd byte keeps their digest from passing for that of a further request.
    withUnsafeBytes(of: UInt8(0)) { hash.update($0) }
    hash.update(writer.withBytes { SHA256.hash($0) })
    return hash.finish()
  }

  public func encode(to writer: inout ByteWriter) {
    if footprint > 4_096 { writer.reserve(footprint) }
    writer.write(header)
    writer.write(requests)
    writer.write(endorsements)
  }

  /// Decodes a block. Throws if the header's `payload` doesn't match the rest.
  public init(from reader: inout ByteReader) throws(FormatError) {
    let header = try BlockHeader(from: &reader)
    guard
      let block = Block(
        header, requests: try Self.requests(from: &reader, limit: Bounds.blockRequests),
        endorsements: try Self.endorsements(from: &reader))
    else { throw .invalid("block's payload") }
    self = block
  }

  /// Joins the parts of a block. Returns nil if the header's `payload` doesn't match the others.
  init?(_ header: BlockHeader, requests: [Request], endorsements: [SignedStatement]) {
    let payload = Self.payload(
      of: requests.lazy.map(\.digest), endorsements: endorsements)
    guard header.payload == payload else { return nil }
    content = Content(header: header, requests: requests, endorsements: endorsements)
  }

  static func endorsements(from reader: inout ByteReader) throws(FormatError) -> [SignedStatement] {
    try reader.readArray(
      "endorsements of a block", limit: Bounds.blockEndorsements,
      minimumSize: SignedStatement.encodedSize)
  }

  static func requests(from reader: inout ByteReader, limit: Int) throws(FormatError) -> [Request] {
    let count = try reader.readCount(
      "requests of a block", limit: limit, minimumSize: Request.minimumSize)
    var requests: [Request] = []
    var bytes: Int = 0
    for _ in 0..<count {
      requests.append(try reader.read())
      bytes += requests[requests.count - 1].footprint
      guard bytes <= Bounds.blockBytes else {
        throw .tooLong("bytes of a block", count: bytes, limit: Bounds.blockBytes)
      }
    }
    return requests
  }
}

/// A request with the endorsements that a block needs for it. It has none unless it has claims.
struct BlockEntry: Sendable {
  let request: Request
  let endorsements: [SignedStatement]
}

extension Block {
  /// The requests in their order, each with its own endorsements.
  var entries: [BlockEntry] {
    let byRequest = Dictionary(grouping: endorsements, by: \.statement.digest)
    return requests.map { BlockEntry(request: $0, endorsements: byRequest[$0.digest] ?? []) }
  }
}
