/// A message between a follower (a node that executes blocks without voting) and one of its
/// *sources*: the members or other followers that send it blocks.
///
/// Everything that a source sends is certified by members, or was asked for by its digest. A
/// follower therefore needn't trust its sources, or even know their keys.
public struct Feed: StatementBody {
  /// Tells a source how far a follower has come. The source then sends each later block when it has
  /// executed it, up to the follower's `limit`.
  public struct Subscription: Equatable, Sendable {
    /// The follower has received all blocks up to this sequence.
    public var received: SequenceNumber
    /// The last block that the follower has room for. Zero ends the subscription.
    public var limit: SequenceNumber
    /// The latest checkpoint whose certificate the follower has.
    public var certified: SequenceNumber
    public var knownEpoch: Epoch
    /// Whether the source must send the blocks after `received` again, even if it has sent them
    /// before. A follower sets this when it makes no progress.
    public var isRepeated = false
    /// Whether the follower needs a state transfer, because blocks alone won't take it further.
    public var needsState = false

    public init(
      received: SequenceNumber, limit: SequenceNumber, certified: SequenceNumber = 0,
      knownEpoch: Epoch = 0
    ) {
      self.received = received
      self.limit = limit
      self.certified = certified
      self.knownEpoch = knownEpoch
    }
  }

  public enum Content: Equatable, Sendable {
    // From the follower.
    case subscribe(Subscription)
    case fetch(StateQuery)

    // From the source.
    case decision(Decision)
    /// New changes of members, and a new stable checkpoint with which the follower compares its own
    /// state.
    case progress(Manifest)
    /// A checkpoint whose state the follower should fetch, because it has asked for a state, or
    /// because the source no longer has the follower's next block.
    case offer(Manifest)
    case chunk(StateChunk)
  }

  /// The key that signs the message. It is included because no epoch lists the keys of followers,
  /// so a verifier couldn't look it up.
  public let key: PublicKey
  public let content: Content

  public init(_ content: Content, by key: PublicKey) {
    self.key = key
    self.content = content
  }

  /// The digest that the sender signs. Blocks and pages are covered through the digests that they
  /// already have, so that their bytes aren't hashed a second time.
  public var statementDigest: Digest {
    var writer = ByteWriter()
    writer.write(key)
    switch content {
    case .decision(let decision): writer.write(tag: 2, decision.certificate)
    case .chunk(let chunk): writer.write(tag: 5, chunk.statementDigest)
    default: return encodedDigest
    }
    return writer.withBytes { SHA256.hash($0) }
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(key)
    switch content {
    case .subscribe(let subscription): writer.write(tag: 0, subscription)
    case .fetch(let query): writer.write(tag: 1, query)
    case .decision(let decision): writer.write(tag: 2, decision)
    case .progress(let manifest): writer.write(tag: 3, manifest)
    case .offer(let manifest): writer.write(tag: 4, manifest)
    case .chunk(let chunk): writer.write(tag: 5, chunk)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    key = try reader.read()
    switch try reader.readUInt8() {
    case 0: content = .subscribe(try reader.read())
    case 1: content = .fetch(try reader.read())
    case 2: content = .decision(try reader.read())
    case 3: content = .progress(try reader.read())
    case 4: content = .offer(try reader.read())
    case 5: content = .chunk(try reader.read())
    case let tag: throw .unknownTag(tag, of: "feed")
    }
  }
}

extension Feed {
  package var manifest: Manifest? {
    switch content {
    case .progress(let manifest), .offer(let manifest): manifest
    default: nil
    }
  }

  package enum Direction: Sendable { case toSource, toFollower }

  /// An upper bound for the size of a frame that a follower sends to its source. The longest such
  /// frame asks for the pages of a state chunk.
  package static let questionBytes = 4_096

  /// The direction in which a feed message travels, or nil if the frame isn't tagged as a feed
  /// message. Only two tag bytes are read: the frame isn't decoded or verified.
  package static func direction(of frame: [UInt8]) -> Direction? {
    let tagOffset = 2 + SignedStatement.encodedSize + PublicKey.byteCount
    guard frame.count > tagOffset, frame[1] == StatementKind.feed.rawValue else { return nil }
    return frame[tagOffset] < 2 ? .toSource : .toFollower
  }
}

extension Feed.Subscription: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(received)
    writer.write(limit)
    writer.write(certified)
    writer.write(knownEpoch)
    writer.write(isRepeated)
    writer.write(needsState)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(
      received: reader.read(), limit: reader.read(), certified: reader.read(),
      knownEpoch: reader.read())
    isRepeated = try reader.readFlag("repetition")
    needsState = try reader.readFlag("need for a state")
  }
}
