/// The bytes and the work that one sender has caused at a host.
public struct WorkAccount: Hashable, Sendable {
  /// A sender. Keys and connections cost nothing, so all clients on one machine have one account.
  public enum Owner: Hashable, Comparable, Sendable {
    case replica(ReplicaID)
    /// The number by which the node identifies a machine: see ``HostEvent/clientJoined(_:machine:)``.
    case machine(UInt64)
  }

  /// The size of its frames.
  public internal(set) var bytes: UInt64 = 0
  /// The size of those that were useless: unrequested, invalid, or beyond its room. Each counts as 1 KiB at least.
  public internal(set) var wastedBytes: UInt64 = 0
  /// The time for checks, queries and execution. That of checks and queries is an estimate.
  public var workTime: Duration { Duration(work) }
  /// This host's time of day when a member's latest proposal or vote arrived.
  public internal(set) var lastVote: Timestamp?
  /// The amount by which a member says that its clock is ahead, less the latency of its message.
  public internal(set) var clockOffset: Duration?

  package internal(set) var work: Micros = 0
  fileprivate var lastFrame: Micros = 0
  fileprivate var restsUntil: Micros = 0
  /// The work to expect of its next query.
  fileprivate(set) var queryWork = WorkAccounts.leastQueryWork
}

/// The accounts of all senders.
///
/// Queues share a thread in turns, but a turn can't be interrupted: with turns alone, each cheap request would
/// wait for an expensive one. So a sender *rests* for as long as it has been served, while clients on
/// other machines are active. Its frames and queries wait meanwhile. A member's votes never wait, but the requests
/// that it forwards are dropped.
struct WorkAccounts: Sendable {
  /// The time to check a signature, and to answer a query that reads nothing.
  static let signatureWork: Micros = 77
  static let leastQueryWork: Micros = 100
  /// The number of accounts at which the older half is evicted.
  static let limit = 8_192
  /// The idle time that a sender can save up, so that a short burst needs no rest.
  private static let credit = Micros.milliseconds(20)
  private static let longestRest = Micros.seconds(2)
  /// The time after its last frame for which a machine is active.
  private static let activity = Micros.seconds(1)

  private(set) var all: [WorkAccount.Owner: WorkAccount] = [:]
  /// The machine with the latest frame, the time of that, and the time of the latest frame of any other.
  private var latest: (owner: WorkAccount.Owner?, at: Micros?, otherAt: Micros?)
  /// The end of the first rest that keeps work waiting.
  var alarm: Micros?

  subscript(owner: WorkAccount.Owner) -> WorkAccount {
    get { all[owner] ?? WorkAccount() }
    _modify { yield &all[owner, default: WorkAccount()] }
  }

  mutating func recordFrame(of bytes: Int, from owner: WorkAccount.Owner, at now: Micros) {
    if all.count >= Self.limit { evict() }
    self[owner].recordFrame(of: bytes, at: now)
    guard case .machine = owner else { return }
    latest = (owner, now, latest.owner == owner ? latest.otherAt : latest.at)
  }

  mutating func recordWaste(of bytes: Int, from owner: WorkAccount.Owner) {
    self[owner].wastedBytes &+= UInt64(max(1_024, bytes))
  }

  /// Records work that several threads share, and makes its sender rest if others are active.
  mutating func charge(
    _ work: Micros, on threads: Int = 1, to owner: WorkAccount.Owner, at now: Micros
  ) {
    let other = latest.owner == owner ? latest.otherAt : latest.at
    let isContended = other.map { now - $0 < Self.activity } ?? false
    var account = self[owner]
    account.work = account.work + work
    if isContended {
      let end = max(account.restsUntil, now - Self.credit) + work * 2 / UInt64(threads)
      account.restsUntil = min(end, now + Self.longestRest)
    }
    all[owner] = account
  }

  /// Charges for a query of this cost. After an expensive one, further ones are expected for a while.
  mutating func charge(query cost: Int, to owner: WorkAccount.Owner, at now: Micros) {
    let work = Self.leastQueryWork + Micros(UInt64(cost / 32))
    charge(work, to: owner, at: now)
    self[owner].queryWork = max(work, self[owner].queryWork * 7 / 8)
  }

  /// Whether a sender's work must wait. The alarm is then set.
  mutating func isResting(_ owner: WorkAccount.Owner, at now: Micros) -> Bool {
    guard let end = all[owner]?.restsUntil, end > now else { return false }
    alarm = min(alarm ?? end, end)
    return true
  }

  private mutating func evict() {
    // any order: they are sorted
    let byAge = all.map { (lastFrame: $0.value.lastFrame, owner: $0.key) }.sorted(by: <)
    for (_, owner) in byAge.prefix(Self.limit / 2) { all[owner] = nil }
  }
}

extension WorkAccount {
  fileprivate mutating func recordFrame(of size: Int, at now: Micros) {
    bytes &+= UInt64(size)
    lastFrame = now
  }
}
