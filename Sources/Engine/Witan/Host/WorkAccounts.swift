/// The bytes and the work that one sender has caused at a host.
public struct WorkAccount: Hashable, Sendable {
  /// A sender. Keys and connections cost nothing, so all clients on one machine have one account.
  public enum Owner: Hashable, Comparable, Sendable {
    case replica(ReplicaID)
    /// The number by which the node identifies a machine: see
    /// ``HostEvent/clientJoined(_:machine:)``.
    case machine(UInt64)
  }

  /// The size of its frames.
  public internal(set) var bytes: UInt64 = 0
  /// The size of those that were useless: unrequested, invalid, or beyond its room. Each counts as
  /// 1 KiB at least.
  package internal(set) var wastedBytes: UInt64 = 0
  /// The time for its checks, queries, blocks and claims, and for the blocks and pages that it has
  /// asked for.
  package var workTime: Duration { Duration(work) }
  /// This host's time of day when a member's latest proposal or vote arrived.
  package internal(set) var lastVote: Timestamp?
  /// The amount by which a member says that its clock is ahead, less the latency of its message.
  package internal(set) var clockOffset: Duration?

  package internal(set) var work: Micros = 0
  fileprivate var lastFrame: Micros = 0
  fileprivate var restsUntil: Micros = 0
  /// The times since which some check, and some query, has been in progress.
  var checkedSince: Micros = 0
  var answeredSince: Micros = 0
  private var servedUntil: Micros = 0
  /// The time from which a member may forward requests again.
  fileprivate var forwardsFrom: Micros = 0
  /// The time until which a leader includes its requests in proposals, because a backup has lacked
  /// one.
  fileprivate var isIncludedUntil: Micros = 0
  /// The work to expect of its next query, and of each KiB of its next request.
  fileprivate(set) var queryWork = WorkAccounts.leastQueryWork
  fileprivate var requestWork = WorkAccounts.firstRequestWork
  /// Its work as of the period with a number, including advances. Each later period halves it.
  private var recent: Micros = 0
  private var recentPeriod: UInt64 = 0

  private static let period = Micros.seconds(1)

  fileprivate func recentWork(at now: Micros) -> Micros {
    let period = now.rawValue / Self.period.rawValue
    return Micros(recent.rawValue >> (period - min(period, recentPeriod)))
  }

  fileprivate mutating func addRecentWork(_ more: Micros, at now: Micros) {
    recent = recentWork(at: now) + more
    recentPeriod = now.rawValue / Self.period.rawValue
  }

  /// The time in service that isn't charged yet. It includes the waits for a thread: a node on a
  /// busy machine would otherwise give away half of a processor that it doesn't have.
  fileprivate mutating func endService(since start: Micros, at now: Micros) -> Micros {
    now - max(start, exchange(&servedUntil, with: now))
  }

  fileprivate mutating func recordFrame(of size: Int, at now: Micros) {
    bytes &+= UInt64(size)
    lastFrame = now
  }
}

/// The accounts of all senders.
///
/// Queues share a thread in turns, but a turn can't be interrupted: with turns alone, each cheap
/// request would wait for an expensive one. So while a machine with less work is active, a heavier
/// one *rests* for as long as it has been served. Its frames and queries wait meanwhile. Each of
/// the two then gets at least half of the time.
///
/// A member rests longer, but not for the votes and blocks that an agreement needs, so a correct
/// one hardly ever does. Nor does it rest for requests that it forwards, because clients cause
/// those: further ones are dropped instead.
struct WorkAccounts: Sendable {
  /// The time to check a signature, and to answer a query that reads nothing.
  static let signatureWork: Micros = 77
  static let leastQueryWork: Micros = 100
  /// The least work for a KiB of a request: it is hashed, sent on, and written to the journal and
  /// the state.
  private static let leastRequestWork: Micros = 16
  /// The work that is expected of a KiB until a sender's first request has run.
  fileprivate static let firstRequestWork: Micros = 512
  /// The work that may wait in the mempool for a sender that has the node to itself.
  private static let longestBacklog = Micros.milliseconds(250)
  /// The number of accounts at which the older half is evicted.
  static let limit = 8_192
  /// The work that a sender can save up, so that a short burst needs no rest.
  private static let credit = Micros.milliseconds(10)
  private static let longestRest = Micros.seconds(2)
  /// A wait beyond this multiple of the work isn't charged: the whole node may have been paused.
  private static let greatestSlowdown: UInt64 = 64
  /// A check or an answer counts several times towards a rest. Other threads receive the frame,
  /// queue it, and hash, sign and send what follows from it, without measuring that for each
  /// sender.
  static let frameFactor: UInt64 = 3
  /// The time after its last call for which a machine is active.
  private static let activity = Micros.seconds(1)
  /// The part of that time in which heavier machines earn rests. A few calls a second must not
  /// halve their service.
  private static let contention = Micros.milliseconds(100)

  private(set) var all: [WorkAccount.Owner: WorkAccount] = [:]
  /// The active machine with the least recent work, and the time until which it is active.
  private(set) var lightest: (owner: WorkAccount.Owner, until: Micros)?
  /// The machine that was the lightest before. It may be waiting for a call, and make no further
  /// one meanwhile.
  private var displaced: (owner: WorkAccount.Owner, until: Micros)?
  /// The machine whose rest was extended last.
  private var lastDelayed: WorkAccount.Owner?
  /// The latest time at which a sender's calls have earned it a rest.
  private var lastRest: Micros?
  /// The end of the first rest that keeps work waiting.
  var alarm: Micros?
  var times = BlockTimes()
  /// Whether a proposal names requests that may still wait for their check.
  var awaitsRequests = false

  subscript(owner: WorkAccount.Owner) -> WorkAccount {
    get { all[owner] ?? WorkAccount() }
    _modify { yield &all[owner, default: WorkAccount()] }
  }

  /// The time to decode and hash some bytes, or to encode and send them.
  static func work(forBytes count: Int) -> Micros { Micros(UInt64(count / 256)) }

  // MARK: Recording

  mutating func recordFrame(of bytes: Int, from owner: WorkAccount.Owner, at now: Micros) {
    if all.count >= Self.limit { evict() }
    self[owner].recordFrame(of: bytes, at: now)
  }

  /// A machine's call was accepted, or still waits. Other frames don't count: anyone could make
  /// others rest with them.
  mutating func recordActivity(of sender: WorkAccount.Owner, at now: Micros) {
    guard case .machine = sender, !hasLighter(than: sender, at: now) else { return }
    if lightest?.owner != sender { displaced = lightest }
    lightest = (sender, now + Self.activity)
  }

  mutating func recordWaste(of bytes: Int, from owner: WorkAccount.Owner) {
    self[owner].wastedBytes &+= UInt64(max(1_024, bytes))
  }

  /// Records work after which its sender needn't rest.
  mutating func record(_ work: Micros, of owner: WorkAccount.Owner, at now: Micros) {
    self[owner].work = self[owner].work + work
    addRecentWork(work, of: owner, at: now)
  }

  /// A flooder is the lightest machine when it begins, and may be again after a long rest. It must
  /// lose that place with its first expensive frame, or nothing would limit the further ones.
  private mutating func addRecentWork(_ work: Micros, of owner: WorkAccount.Owner, at now: Micros) {
    self[owner].addRecentWork(work, at: now)
    guard let other = displaced, now < other.until, lightest?.owner == owner,
      self[other.owner].recentWork(at: now) < self[owner].recentWork(at: now)
    else { return }
    swap(&lightest, &displaced)
  }

  private mutating func evict() {
    // any order: they are sorted
    let byAge = all.map { (lastFrame: $0.value.lastFrame, owner: $0.key) }.sorted(by: <)
    for (_, owner) in byAge.prefix(Self.limit / 2) { all[owner] = nil }
  }

  // MARK: Charging

  /// Records work, and makes its sender rest.
  mutating func charge(_ work: Micros, to owner: WorkAccount.Owner, at now: Micros) {
    record(work, of: owner, at: now)
    guard hasLighter(than: owner, at: now) else { return }
    self[owner].restsUntil = Self.rest(of: owner, from: self[owner].restsUntil, for: work, at: now)
  }

  /// Charges for a query of this cost. After an expensive one, further ones are expected for a
  /// while.
  mutating func charge(
    query cost: Int, after time: Micros, to owner: WorkAccount.Owner, at now: Micros
  ) {
    let work = max(Self.leastQueryWork + Micros(UInt64(cost / 32)), time)
    let service = self[owner].endService(since: self[owner].answeredSince, at: now)
    record(work, of: owner, at: now)
    let served = max(work, min(service, work * Self.greatestSlowdown))
    delayRequests(of: owner, for: served * Self.frameFactor, at: now)
    self[owner].queryWork = max(work, self[owner].queryWork * 7 / 8)
  }

  /// Charges for the check of a client's frame, which ran on one of several threads.
  mutating func charge(
    check work: Micros, on threads: Int, to owner: WorkAccount.Owner, at now: Micros
  ) {
    let service = self[owner].endService(since: self[owner].checkedSince, at: now)
    record(work, of: owner, at: now)
    let served = max(work / UInt64(threads), min(service, work * Self.greatestSlowdown))
    delayRequests(of: owner, for: served * Self.frameFactor, at: now)
  }

  /// Charges for other work on a request.
  mutating func charge(request work: Micros, to owner: WorkAccount.Owner, at now: Micros) {
    record(work, of: owner, at: now)
    delayRequests(of: owner, for: work, at: now)
  }

  /// Charges in advance for a request that has been accepted. Otherwise a sender could fill many
  /// blocks before the first one is executed.
  mutating func charge(accepted request: Request, to owner: WorkAccount.Owner, at now: Micros) {
    recordActivity(of: owner, at: now)
    guard request.isDirective else {
      let advance = expectedWork(forBytes: request.footprint, of: owner)
      addRecentWork(advance, of: owner, at: now)
      return delayRequests(of: owner, for: advance, at: now)
    }
    // The engine executes a directive outside the application's time. Decoding one takes up to a
    // microsecond a byte.
    charge(request: Micros(UInt64(request.footprint)), to: owner, at: now)
  }

  /// Charges for what the execution of a request has taken beyond the advance.
  mutating func charge(
    executed request: Request, work: Micros, to owner: WorkAccount.Owner, at now: Micros
  ) {
    let unpaid = work - expectedWork(forBytes: request.footprint, of: owner)
    self[owner].work = self[owner].work + work
    addRecentWork(unpaid, of: owner, at: now)
    delayRequests(of: owner, for: unpaid, at: now)
    let perKiB = work * 1_024 / UInt64(request.footprint)
    self[owner].requestWork = (perKiB + self[owner].requestWork * 3) / 4
  }

  /// An expensive request was executed that came through another member. It takes the time of the
  /// machine that rests, and not that of the lighter one. Otherwise a flooder would get half of the
  /// time at each member.
  mutating func charge(foreign work: Micros, at now: Micros) {
    guard work > Self.credit, let owner = lastDelayed, self[owner].restsUntil + work > now else {
      return
    }
    delayRequests(of: owner, for: work, at: now)
  }

  private func expectedWork(forBytes count: Int, of owner: WorkAccount.Owner) -> Micros {
    max(self[owner].requestWork, Self.leastRequestWork) * UInt64(count) / 1_024
  }

  private mutating func delayRequests(
    of owner: WorkAccount.Owner, for work: Micros, at now: Micros
  ) {
    guard hasLighter(than: owner, at: now) else { return }
    if case .replica = owner {
      self[owner].forwardsFrom = Self.rest(
        of: owner, from: self[owner].forwardsFrom, for: work, at: now)
      if self[owner].forwardsFrom > now { lastRest = now }
    } else if now + Self.activity < (lightest?.until ?? 0) + Self.contention {
      lastDelayed = owner
      self[owner].restsUntil = Self.rest(
        of: owner, from: self[owner].restsUntil, for: work, at: now)
      if self[owner].restsUntil > now { lastRest = now }
    }
  }

  // MARK: Resting

  /// A sender gets one part in this many of the time.
  private static func parts(for owner: WorkAccount.Owner) -> UInt64 {
    if case .replica = owner { 8 } else { 2 }
  }

  /// The end of a sender's rest after further work.
  private static func rest(
    of owner: WorkAccount.Owner, from earlier: Micros, for work: Micros, at now: Micros
  ) -> Micros {
    let parts = parts(for: owner)
    return min(max(earlier, now - credit * parts) + work * parts, now + longestRest)
  }

  /// Whether another machine is active that could use this sender's time. Members yield to any.
  private func hasLighter(than owner: WorkAccount.Owner, at now: Micros) -> Bool {
    guard let lightest, lightest.owner != owner, now < lightest.until else { return false }
    if case .replica = owner { return true }
    return self[lightest.owner].recentWork(at: now) < self[owner].recentWork(at: now)
  }

  /// Whether no other machine is known to be active.
  private func isAlone(_ owner: WorkAccount.Owner, at now: Micros) -> Bool {
    guard let other = lightest?.owner == owner ? displaced : lightest else { return true }
    return now >= other.until
  }

  /// Whether a sender's work must wait. The alarm is then set.
  mutating func isResting(_ owner: WorkAccount.Owner, at now: Micros) -> Bool {
    guard let lightest, lightest.owner != owner, let end = all[owner]?.restsUntil, end > now,
      hasLighter(than: owner, at: now)
    else { return false }
    alarm = min(alarm ?? end, end, lightest.until)
    return true
  }

  /// Whether a sender has used up half of its credit.
  func isHeavy(_ owner: WorkAccount.Owner, at now: Micros) -> Bool {
    hasLighter(than: owner, at: now)
      && self[owner].restsUntil + Self.credit * Self.parts(for: owner) / 2 > now
  }

  /// Whether a sender has so many bytes in the mempool that further requests must wait for their
  /// execution.
  ///
  /// Blocks run in order, so whatever has been proposed delays all later requests. Rests don't
  /// bound this backlog: it also grows at a backup that gets other requests than the leader, and is
  /// proposed at once when that backup leads. While no blocks are executed, nothing waits, so that
  /// queries are still answered.
  mutating func hasBacklog(_ owner: WorkAccount.Owner, of bytes: Int, at now: Micros) -> Bool {
    let end = times.lastExecution + Self.longestRest
    guard bytes > 0, now < end, !awaitsRequests || !isAlone(owner, at: now) else { return false }
    // A sender needs work in progress for the whole duration of a block to get its share.
    let least = isAlone(owner, at: now) ? Self.longestBacklog : Self.credit / 2
    guard expectedWork(forBytes: bytes, of: owner) > least + (times.shortest ?? 0) else {
      return false
    }
    alarm = min(alarm ?? end, end)
    return true
  }

  func mayForward(_ member: WorkAccount.Owner, at now: Micros) -> Bool {
    self[member].forwardsFrom <= now || !hasLighter(than: member, at: now)
  }

  // MARK: Proposals

  /// Whether senders compete for this node, and a lighter one is among them.
  func competesWithLighter(_ owner: WorkAccount.Owner, at now: Micros) -> Bool {
    guard let lastRest, now < lastRest + Self.activity else { return false }
    return hasLighter(than: owner, at: now)
  }

  mutating func recordMiss(of owner: WorkAccount.Owner, at now: Micros) {
    self[owner].isIncludedUntil = now + Self.activity
  }

  /// Whether the backups should have a sender's requests. A sender that leaves some of them out
  /// delays each block by a round trip, and may do that only while no other machine would suffer.
  func reachesAll(_ owner: WorkAccount.Owner, at now: Micros) -> Bool {
    self[owner].isIncludedUntil <= now || isAlone(owner, at: now)
  }
}
