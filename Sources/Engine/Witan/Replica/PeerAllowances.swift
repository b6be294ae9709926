/// A rate limit for each peer: a token bucket that bounds the answers that the peer can request. A
/// message that no correct replica would send costs the peer many tokens.
///
/// A full bucket is enough for a peer that has missed everything: a manifest, a new-view, and a
/// window of votes. Receiving a peer's votes and view-changes costs it no tokens, because their
/// storage is bounded anyway.
struct PeerAllowances: Sendable {
  static let capacity: Int64 = 256
  static let refillPerSecond: UInt64 = 256

  // The costs of answers, in tokens. Repeating a slot's votes, or answering a simple query, costs
  // one token.
  /// The cost of a chunk of state. At this cost, a peer can fetch about 50 MB of state a second.
  static let chunkCost: Int64 = 1
  /// The number of a block's bytes that one token pays for.
  private static let bytesPerToken = 1 << 15
  /// The cost of a manifest, which contains up to `Bounds.lineage` certificates.
  static let manifestCost: Int64 = 4
  /// The cost of a view-change, which may contain a certificate for every slot of a window.
  static let viewChangeCost: Int64 = 8
  /// The cost of a view-change that a peer fetches because a new-view names it. It is lower than
  /// `viewChangeCost`, because the peer may need a whole quorum of them to enter the view.
  static let namedViewChangeCost: Int64 = 2
  /// The cost of a new-view, which only names a quorum's view-changes and doesn't contain them.
  static let newViewCost: Int64 = 4

  /// The cost of a block or decision: at most half of the bucket, so that a peer that also sends
  /// other queries can still get a large one.
  static func cost(of block: Block) -> Int64 {
    min(capacity / 2, max(2, Int64(block.footprint / bytesPerToken)))
  }

  /// The number of microseconds per token.
  private static let refillSpan: UInt64 = 1_000_000 / refillPerSecond

  private var tokens: [Int64]
  private var refilledAt: [Micros]

  init(peers: Int) {
    tokens = Array(repeating: Self.capacity, count: peers)
    refilledAt = Array(repeating: 0, count: peers)
  }

  /// Takes tokens for an answer. Returns false if the peer has too few.
  mutating func takeTokens(_ cost: Int64, by seat: Seat, at now: Micros) -> Bool {
    refill(seat, at: now)
    guard tokens[seat.index] >= cost else { return false }
    tokens[seat.index] -= cost
    return true
  }

  private mutating func refill(_ seat: Seat, at now: Micros) {
    let index = seat.index
    // Cap the elapsed time at a minute, which is more than enough to fill any bucket.
    let elapsed = min(now - refilledAt[index], .seconds(60)).rawValue
    let gained = Int64(clamping: elapsed / Self.refillSpan)
    guard gained > 0 else { return }
    tokens[index] = min(Self.capacity, tokens[index] + gained)
    // Carry over the time that wasn't enough for a whole token, so that frequent refills lose
    // nothing to rounding.
    refilledAt[index] = now - Micros(elapsed % Self.refillSpan)
  }

  /// The cost of a refused message. Late and repeated messages are free, since correct replicas
  /// send them, too.
  static func cost(of rejection: MessageError) -> Int64 {
    rejection.impliesFaultySender ? 64 : rejection == .unsolicited ? 4 : 0
  }

  /// Charges a peer for a refused message. Refills the bucket first, so that a fault after a long
  /// silence costs as much as any other.
  mutating func charge(_ seat: Seat, for rejection: MessageError, at now: Micros) {
    refill(seat, at: now)
    tokens[seat.index] = max(-Self.capacity, tokens[seat.index] - Self.cost(of: rejection))
  }
}
