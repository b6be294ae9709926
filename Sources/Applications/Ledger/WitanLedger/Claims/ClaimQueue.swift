import Witan
import WitanProofs

/// Chooses the order in which a leader proposes requests. Requests with claims are ordered by
/// descending difficulty, which is the solver's work to prove them. Other requests are served
/// round-robin by sender.
///
/// A request with claims that has been passed over in too many blocks goes first. Flooding the
/// network with difficult claims therefore delays easy ones only for a bounded time, and can't make
/// replicas suspect the leader.
public struct ClaimQueue: Sendable {
  /// The total difficulty and cost of a request's claims.
  public struct Weight: Hashable, Sendable {
    /// The sum of the claims' difficulties, which measure the solver's work. Zero for a request
    /// without claims.
    public var difficulty: UInt64 = 0
    public var count = 0
    /// The sum of the claims' budgets of solver steps.
    public var budget: UInt64 = 0
    /// The items that the claims spend; a block may spend each item only once. Every claim also
    /// counts as an item itself, which keeps the same claim from being put into a block twice.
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

  private struct Entry: Sendable {
    let weight: Weight
    let bytes: Int
    let sender: Sender
    let arrival: UInt64
    /// The value of `proposals` when the request arrived. The difference from the present value is
    /// the number of blocks for which the request has waited.
    let proposalsBefore: UInt64
    var isTaken = false
  }

  /// A block that is being filled, with the room that it has left.
  private struct Draft {
    var budget: UInt64
    var claims = ProofRules.claimLimit
    var spent: Set<Spend> = []
    var requests: [Digest] = []
  }

  /// The number of blocks in which a request with claims can be passed over before it gets priority
  /// over more difficult ones.
  static let maximumWait: UInt64 = 8

  private var others = FairRequestQueue()
  /// The requests with claims, by digest. This dictionary needs no limit of its own, because the
  /// consensus core limits the number of requests, and removes obsolete ones.
  private var claims: [Digest: Entry] = [:]
  private var arrivals: UInt64 = 0
  private let blockBudget: UInt64
  private var proposals: UInt64 = 0

  /// Creates an empty queue for blocks with this total budget.
  public init(blockBudget: UInt64 = .max) {
    self.blockBudget = blockBudget
  }

  public var waiting: Int { claims.count { !$1.isTaken } }

  public mutating func append(_ request: Request, from sender: Sender, weight: Weight) {
    guard weight.difficulty > 0 else { return others.append(request, from: sender) }
    arrivals += 1
    let entry = Entry(
      weight: weight, bytes: request.footprint, sender: sender, arrival: arrivals,
      proposalsBefore: proposals)
    claims[request.digest, default: entry].isTaken = false
  }

  public mutating func remove(_ digests: [Digest]) {
    for digest in digests { claims[digest] = nil }
    others.remove(digests)
  }

  public mutating func remove(_ digest: Digest, of sender: Sender) {
    others.remove(digest, of: sender)
  }

  public mutating func charge(_ cost: Int, to sender: Sender) { others.charge(cost, to: sender) }

  /// Takes the requests for the next block: at most `count`, as far as they fit in `room`.
  /// Requests with claims and those without take turns, block by block, in filling the first half.
  /// The remaining room is filled with any waiting requests.
  public mutating func next(count: Int, room: inout BlockRoom) -> [Digest] {
    guard waiting > 0 else { return others.next(count: count, room: &room) }
    proposals &+= 1
    var draft = Draft(budget: blockBudget)
    var rest = [Digest]()
    var order = claims.filter { !$1.isTaken }.sorted { rank(of: $0) < rank(of: $1) }[...]
    func takeOthers(upTo total: Int) {
      let left = total - draft.requests.count - rest.count
      if left > 0 { rest += others.next(count: left, room: &room) }
    }
    // Adds requests with claims in order of priority, and skips those that don't fit. A request
    // that spends the same item as one in the draft is skipped too, because the conflict would make
    // the whole block invalid. It stays queued for a later block, where it is refused visibly.
    func takeClaims(upTo total: Int) {
      while draft.requests.count + rest.count < total, let (digest, entry) = order.popFirst() {
        guard entry.weight.count <= draft.claims,
          entry.weight.budget <= draft.budget,
          draft.spent.isDisjoint(with: entry.weight.spends),
          room.take(footprint: entry.bytes, from: entry.sender)
        else { continue }
        draft.claims -= entry.weight.count
        draft.budget -= entry.weight.budget
        draft.spent.formUnion(entry.weight.spends)
        draft.requests.append(digest)
        claims[digest]?.isTaken = true
      }
    }
    if proposals.isMultiple(of: 2) {
      takeOthers(upTo: (count + 1) / 2)
    } else {
      takeClaims(upTo: (count + 1) / 2)
      takeOthers(upTo: count)
    }
    takeClaims(upTo: count)
    takeOthers(upTo: count)
    return draft.requests + rest
  }

  /// The sort key of a request with claims. Requests that have waited for more than `maximumWait`
  /// blocks come first, oldest first. The others follow by descending difficulty.
  private func rank(of claim: (key: Digest, value: Entry)) -> (UInt64, UInt64, Digest) {
    let isOverdue = proposals &- claim.value.proposalsBefore > Self.maximumWait
    return (isOverdue ? claim.value.arrival : .max, .max - claim.value.weight.difficulty, claim.key)
  }
}
