import Witan

/// The order in which a replica proposes requests. Requests with claims are ordered by descending
/// difficulty; others take turns by client.
///
/// A claim that was skipped too often goes first. Flooding the network with difficult claims
/// therefore delays easy ones only for a bounded time, and can't make replicas suspect the leader.
public struct ClaimQueue: RequestQueue {
  /// The total difficulty and cost of a request's claims.
  public struct Weight: Hashable, Sendable {
    /// The total difficulty; zero without claims.
    public var difficulty: UInt64 = 0
    public var count = 0
    /// The total budget.
    public var budget: UInt64 = 0
    /// The spent items, including the claims themselves, because a claim can't be in a block twice.
    public var spends: [Spend] = []

    public init() {}

    /// The weight of a request with these claims and rulings.
    public init(_ claims: [SignedClaim], _ rulings: [Ruling]) {
      difficulty = rulings.reduce(0) { $0 &+ $1.difficulty }
      count = claims.count
      budget = claims.reduce(0) { $0 &+ UInt64($1.claim.budget) }
      spends = claims.flatMap { $0.claim.spends + [Spend(owner: $0.author, thing: $0.digest)] }
    }
  }

  /// A request with claims, as a mempool item.
  private struct Bundle: PendingProof {
    let digest: Digest
    let author: PublicKey
    let byteCount: Int
    let claimCount: Int
    let budget: UInt64
    let spends: [Spend]
  }

  /// The number of blocks in which a claim can be skipped.
  static let maximumWait: UInt64 = 8

  private var others = ClientTurns()
  private var claims: ProofMempool<Bundle>
  private let blockBudget: UInt64
  private var turn: UInt64 = 0

  /// Creates an empty queue for blocks with this total budget.
  public init(blockBudget: UInt64 = .max) {
    self.blockBudget = blockBudget
    // The consensus core limits the number of requests and removes obsolete ones. Requests that
    // spend the same item go into different blocks, where the second one is refused visibly.
    var limits = MempoolLimits.boundless
    limits.maximumWait = Self.maximumWait
    claims = ProofMempool(limits: limits)
  }

  public var waiting: Int { claims.waiting }

  public mutating func append(_ request: Request, weight: Weight) {
    guard weight.difficulty > 0 else { return others.append(request, weight: ()) }
    if claims.contains(request.digest) { return claims.putBack([request.digest]) }
    let bundle = Bundle(
      digest: request.digest, author: request.client, byteCount: request.footprint,
      claimCount: weight.count, budget: weight.budget, spends: weight.spends)
    // Can't fail: this pool has no limits and allows conflicts.
    try? claims.insert(bundle, difficulty: weight.difficulty, now: 0)
  }

  public mutating func remove(_ digests: [Digest]) {
    claims.remove(digests, now: 0)
    others.remove(digests)
  }

  /// Takes the next requests. Claims and other requests alternate in taking the first half; the
  /// rest is filled with whatever waits.
  public mutating func next(count: Int, bytes: Int) -> [Digest] {
    guard claims.waiting > 0 else { return others.next(count: count, bytes: bytes) }
    turn &+= 1
    var draft = claims.draft(bytes: bytes, budget: blockBudget)
    var rest: [Digest] = []
    let half = (count + 1) / 2
    if turn.isMultiple(of: 2) {
      takeOthers(&rest, half, &draft)
    } else {
      claims.fill(&draft, count: half)
      takeOthers(&rest, count - draft.items.count, &draft)
    }
    claims.fill(&draft, count: count - rest.count)
    takeOthers(&rest, count - draft.items.count - rest.count, &draft)
    return draft.items.map(\.digest) + rest
  }

  private mutating func takeOthers(
    _ chosen: inout [Digest], _ count: Int, _ draft: inout ProofMempool<Bundle>.Draft
  ) {
    guard count > 0 else { return }
    chosen += others.next(count: count, room: &draft.bytes)
  }
}
