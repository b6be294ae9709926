import Witan

/// Proved claims waiting for a block, by descending difficulty.
///
/// All resources are bounded. In a full mempool a claim must be more difficult than those it
/// replaces, and no author can occupy more than a share.
public struct ProofMempool<Item: PendingProof>: Sendable {
  /// The order of claims: by difficulty, then by digest, so that all replicas agree.
  private struct Rank: Comparable, Sendable {
    let difficulty: UInt64
    let digest: Digest

    static func < (a: Rank, b: Rank) -> Bool {
      a.difficulty == b.difficulty ? a.digest < b.digest : a.difficulty > b.difficulty
    }
  }

  private struct Entry: Sendable {
    let item: Item
    let rank: Rank
    let bytes: Int
    let expiry: Micros
    /// The number of drafts before it was inserted.
    let draft: UInt64
    var isTaken = false
  }

  public let limits: MempoolLimits
  private var entries: [Digest: Entry] = [:]
  /// The waiting claims in order.
  private var order: [Rank] = []
  private var authors: [PublicKey: Int] = [:]
  private var spenders: [Spend: Digest] = [:]
  /// Items that two claims tried to spend. They are blocked for the lifetime of a claim.
  private var contested: [Spend: Micros] = [:]
  /// Claims by expiry. Removed claims stay in the list until it is compacted.
  private var ages: [(expiry: Micros, digest: Digest)] = []
  private var firstAge = 0
  private var processed = RateMeter()
  private var drafts: UInt64 = 0
  /// The total size of all claims.
  public private(set) var bytes = 0

  public init(limits: MempoolLimits = MempoolLimits()) { self.limits = limits }

  /// The number of claims, including taken ones.
  public var count: Int { entries.count }
  /// The number of claims that haven't been taken.
  public var waiting: Int { order.count }

  /// The number of claims decided per second over the last minute.
  public func rate(at now: Micros) -> Double { processed.perSecond(at: now) }

  // MARK: Insertion

  /// Inserts an item with its difficulty.
  public mutating func insert(
    _ item: Item, difficulty: UInt64, now: Micros
  ) throws(MempoolRefusal) {
    expire(now)
    guard entries[item.digest] == nil else { throw .duplicate }
    if limits.refusesConflicts { try refuseConflicts(of: item, now) }
    let (expiry, isForEver) = now.rawValue.addingReportingOverflow(limits.lifetime.rawValue)
    let entry = Entry(
      item: item, rank: Rank(difficulty: difficulty, digest: item.digest), bytes: item.byteCount,
      expiry: isForEver ? Micros(.max) : Micros(expiry), draft: drafts)
    try makeRoom(for: entry)
    entries[item.digest] = entry
    bytes += entry.bytes
    authors[item.author, default: 0] += 1
    if limits.refusesConflicts { for spend in item.spends { spenders[spend] = item.digest } }
    enqueue(entry.rank)
    ages.append((entry.expiry, item.digest))
  }

  /// Drops both claims, because the mempool can't know which one the owner meant.
  private mutating func refuseConflicts(of item: Item, _ now: Micros) throws(MempoolRefusal) {
    var conflict: Spend?
    for spend in item.spends {
      if let other = spenders[spend] {
        contested[spend] = now + limits.lifetime
        forget(other)
        conflict = spend
      } else if contested[spend] != nil {
        conflict = spend
      }
    }
    if let conflict { throw .conflict(conflict) }
  }

  private mutating func makeRoom(for entry: Entry) throws(MempoolRefusal) {
    var victims: [Rank] = []
    var (count, size) = (entries.count + 1, bytes + entry.bytes)
    let mine = authors[entry.item.author, default: 0]
    if mine >= limits.claimsPerAuthor {
      let least = order.last { entries[$0.digest]?.item.author == entry.item.author }
      guard let least, entry.rank.difficulty > least.difficulty else { throw .tooManyOfAuthor }
      victims.append(least)
      count -= 1
      size -= entries[least.digest]?.bytes ?? 0
    }
    var index = order.count
    while count > limits.claims || size > limits.bytes {
      index -= 1
      guard index >= 0, entry.rank.difficulty > order[index].difficulty else {
        throw .notDifficultEnough
      }
      guard order[index] != victims.first else { continue }
      victims.append(order[index])
      count -= 1
      size -= entries[order[index].digest]?.bytes ?? 0
    }
    for victim in victims { forget(victim.digest) }
  }

  private mutating func enqueue(_ rank: Rank) { order.insert(rank, at: position(of: rank)) }

  /// The index of a rank, or where it would be inserted.
  private func position(of rank: Rank) -> Int {
    var (low, high) = (0, order.count)
    while low < high {
      let middle = (low + high) / 2
      if order[middle] < rank { low = middle + 1 } else { high = middle }
    }
    return low
  }

  // MARK: Removal

  /// A block that is being filled.
  struct Draft {
    fileprivate(set) var items: [Item] = []
    /// The remaining space in bytes.
    var bytes: Int
    fileprivate var claims = ProofBlock.claimLimit
    fileprivate var budget: UInt64
    fileprivate var spent: Set<Spend> = []

    fileprivate mutating func add(_ item: Item, _ size: Int) -> Bool {
      guard size <= bytes, item.claimCount <= claims, item.budget <= budget,
        spent.isDisjoint(with: item.spends)
      else { return false }
      bytes -= size
      claims -= item.claimCount
      budget -= item.budget
      spent.formUnion(item.spends)
      items.append(item)
      return true
    }
  }

  /// Takes the most difficult claims that fit into a block, after overdue ones. They stay taken
  /// until they are put back or removed.
  public mutating func take(count: Int, bytes: Int, budget: UInt64 = .max) -> [Item] {
    var draft = draft(bytes: bytes, budget: budget)
    fill(&draft, count: count)
    return draft.items
  }

  mutating func draft(bytes: Int, budget: UInt64) -> Draft {
    drafts &+= 1
    return Draft(bytes: bytes, budget: budget)
  }

  /// Adds claims to a draft until it has `count` items or is full.
  mutating func fill(_ draft: inout Draft, count: Int) {
    takeOverdue(into: &draft, count: count)
    var left: [Rank] = []
    var index = 0
    while index < order.count, draft.items.count < count {
      let rank = order[index]
      index += 1
      guard let entry = entries[rank.digest], draft.add(entry.item, entry.bytes) else {
        left.append(rank)
        continue
      }
      entries[rank.digest]?.isTaken = true
    }
    order.replaceSubrange(..<index, with: left)
  }

  /// Adds claims first that were skipped too often, oldest first.
  private mutating func takeOverdue(into draft: inout Draft, count: Int) {
    guard let maximumWait = limits.maximumWait else { return }
    for age in ages[firstAge...] {
      guard draft.items.count < count else { return }
      guard let entry = entries[age.digest], !entry.isTaken else { continue }
      // All later claims are younger.
      guard drafts &- entry.draft > maximumWait else { return }
      guard draft.add(entry.item, entry.bytes) else { continue }
      entries[age.digest]?.isTaken = true
      order.remove(at: position(of: entry.rank))
    }
  }

  func contains(_ digest: Digest) -> Bool { entries[digest] != nil }

  /// Returns taken claims to the queue after their block failed.
  public mutating func putBack(_ digests: [Digest]) {
    for digest in digests {
      guard let entry = entries[digest], entry.isTaken else { continue }
      entries[digest]?.isTaken = false
      enqueue(entry.rank)
    }
  }

  /// Removes claims that were decided.
  public mutating func remove(_ digests: [Digest], now: Micros) {
    for digest in digests where entries[digest] != nil {
      forget(digest)
      processed.count(at: now)
    }
  }

  /// Removes expired claims.
  public mutating func expire(_ now: Micros) {
    while firstAge < ages.count, ages[firstAge].expiry <= now {
      let digest = ages[firstAge].digest
      // Advance first, because removing a claim may compact the list.
      firstAge += 1
      if let entry = entries[digest], entry.expiry <= now { forget(digest) }
    }
    guard contested.count > limits.contested else { return }
    contested = contested.filter { $0.value > now }
    if contested.count > limits.contested { contested.removeAll() }
  }

  private mutating func forget(_ digest: Digest) {
    guard let entry = entries.removeValue(forKey: digest) else { return }
    bytes -= entry.bytes
    let author = entry.item.author
    authors[author] = authors[author].flatMap { $0 > 1 ? $0 - 1 : nil }
    for spend in entry.item.spends where spenders[spend] == digest { spenders[spend] = nil }
    if !entry.isTaken { order.remove(at: position(of: entry.rank)) }
    // Compact the list once half of it is stale, at amortised constant cost.
    if ages.count > 64, ages.count > 2 * entries.count {
      let first = firstAge
      firstAge = 0
      ages = ages[first...].filter { entries[$0.digest]?.expiry == $0.expiry }
    }
  }
}

extension ProofMempool where Item == SignedClaim {
  public mutating func insert(
    _ claim: SignedClaim, ruling: Ruling, now: Micros
  ) throws(MempoolRefusal) {
    guard ruling.isProved else { throw .notProved }
    try insert(claim, difficulty: ruling.difficulty, now: now)
  }
}

/// An event rate over the last minute.
struct RateMeter: Sendable {
  private static let span: Int64 = 60
  private var seconds: [(second: Int64, count: Int)] = []

  mutating func count(at now: Micros) {
    let second = Int64(clamping: now.rawValue / 1_000_000)
    if seconds.last?.second == second {
      seconds[seconds.count - 1].count += 1
    } else {
      seconds.append((second, 1))
      seconds.removeAll { $0.second <= second - Self.span }
    }
  }

  func perSecond(at now: Micros) -> Double {
    let second = Int64(clamping: now.rawValue / 1_000_000)
    let recent = seconds.filter { $0.second > second - Self.span && $0.second <= second }
    return Double(recent.reduce(0) { $0 + $1.count }) / Double(Self.span)
  }
}
