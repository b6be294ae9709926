import Witan
import WitanEvents
import WitanNode
import WitanText

/// A node's condition, as of the last check, and the alerts that follow from it.
struct NodeHealth: Sendable {
  struct Alert: Sendable {
    let name: String
    /// The condition under which it fires.
    let rule: String
    /// The problem; nil unless the alert fires.
    let problem: String?
  }

  /// The state that only the replica's thread can read.
  struct Inspection: Sendable {
    let members: Membership
    let evidence: [Evidence]
    var falseEndorsements: [FalseEndorsement] = []
    var split: StateSplit?
    var brokenInvariant: String?
    var isMigrationAborted = false
    var statistics = HostStatistics()
    var connections = 0
    var longestWait: Micros = 0
    var doorBacklogs: [DoorBacklog] = []
    /// Those of the application.
    var alerts: [Alert] = []
    var gauges: [NodeStatus.Metric] = []
  }

  /// The disk of a folder that the node writes to.
  struct Disk: Sendable {
    /// "data" or "history".
    let folder: String
    let free: UInt64
    let total: UInt64
  }

  private(set) var inspection: Inspection
  private(set) var status: NodeStatus
  /// Whether the replica's thread answered the last check.
  private(set) var isResponsive = false
  private(set) var disks: [Disk] = []
  private(set) var senders = RecentSenders()
  private var now: Micros = 0
  /// The last time at which a block was executed, or no request waited.
  private var progressed: Micros = 0
  private var evidenceArrived: Micros?
  /// The times at which the members took their present standings.
  private var changed: [ReplicaID: Micros] = [:]

  private static let stallLimit: Micros = .seconds(10)

  init(_ genesis: Genesis, _ status: NodeStatus) {
    inspection = Inspection(members: genesis.members, evidence: [])
    self.status = status
  }

  mutating func update(
    at now: Micros, _ status: NodeStatus, _ new: Inspection?, disks: [Disk]
  ) {
    if status.executed != self.status.executed || status.waitingRequests == 0 || self.now == 0 {
      progressed = now
    }
    if let new,
      new.evidence.contains(where: { !inspection.evidence.contains($0) })
        || new.falseEndorsements.last?.statement != inspection.falseEndorsements.last?.statement
    {
      evidenceArrived = now
    }
    let before = inspection.members.members.map { ($0.id, standing(of: $0.id)) }
    self.now = now
    self.status = status
    self.disks = disks
    isResponsive = new != nil
    inspection = new ?? inspection
    if let new { senders.update(new.statistics, at: now) }
    for (id, old) in before where old != standing(of: id) || changed[id] == nil {
      changed[id] = now
    }
  }

  /// The reason why clients shouldn't use this node now, or nil if they may.
  var obstacle: String? {
    if let stuck { return stuck }
    if !isResponsive { return "the replica doesn't run" }
    if let invariant = inspection.brokenInvariant { return "the replica has stopped: \(invariant)" }
    if status.isDiskFull { return "the disk is full" }
    if status.isFollower { return missingFeed ?? missingState }
    if status.isRejoining { return "the replica lost its journal, and doesn't vote yet" }
    if status.isDiskHanging { return "the disk doesn't complete a write" }
    if !status.hasSeat { return "the replica isn't a voting member, or has another key" }
    return missingState ?? inspection.split?.description ?? wrongClock(of: status.replica)
      ?? ownLag ?? missingQuorum ?? stall
  }

  var alerts: [Alert] {
    inspection.alerts + [
      Alert(
        name: "no_progress", rule: "Requests wait, and no block was executed for 10 seconds.",
        problem: stall),
      Alert(
        name: "no_quorum", rule: "The members that vote can't form a quorum.",
        problem: missingQuorum),
      Alert(
        name: "no_tolerance",
        rule: "A member has failed, and the next failure may stop the network.",
        problem: toleratedFailures == 0 ? absence : nil),
      Alert(
        name: "silent_member",
        rule: "A member isn't connected, or hasn't been heard for five seconds.",
        problem: silence),
      Alert(
        name: "slow_member", rule: "A member's execution is two seconds behind that of the others.",
        problem: lags),
      Alert(
        name: "split_state", rule: "The members' states differ, and no quorum has the same one.",
        problem: inspection.split?.description),
      Alert(
        name: "aborted_migration", rule: "The latest revision didn't take effect.",
        problem: inspection.isMigrationAborted
          ? "its migration was aborted; the log has the reason" : nil),
      Alert(
        name: "failed_alarm", rule: "An alarm has failed, and waits for another attempt.",
        problem: status.alarmProblem),
      Alert(
        name: "stuck_application", rule: "A single command or alarm has taken five seconds.",
        problem: stuck),
      Alert(
        name: "wrong_clock",
        rule: "A member's clock differs from the others by more than 2.5 seconds.",
        problem: inspection.members.members.lazy.compactMap { wrongClock(of: $0.id) }.first),
      Alert(name: "no_feed", rule: "No source answers this follower.", problem: missingFeed),
      Alert(
        name: "overloaded", rule: "Calls are refused as busy, or execution has no time to spare.",
        problem: senders.overload),
      Alert(
        name: "door_backlog", rule: "A command at the door has waited for 10 seconds.",
        problem: doorBacklog),
      Alert(name: "flood", rule: RecentSenders.floodRule, problem: senders.flood),
      Alert(name: "no_state", rule: "The state is damaged or outdated.", problem: missingState),
      Alert(name: "no_solver", rule: "The node can't check claims.", problem: status.solverProblem),
      Alert(
        name: "new_evidence", rule: "A member was proven faulty within the last hour.",
        problem: conviction),
      Alert(
        name: "low_disk_space",
        rule: "Less than 1 GiB or 5 % of a disk that the node writes to is free.",
        problem: shortage),
    ]
  }

  private var stuck: String? {
    status.stuckBlock.map { "the application is stuck in block \($0); the log names the command" }
  }

  /// The members that aren't connected to this node, or that it hasn't heard for a while.
  var silentMembers: [ReplicaID] { status.replica.flatMap { status.health?.unheard(by: $0) } ?? [] }

  private var silence: String? {
    let names = silentMembers.map { "\($0)" }
    return names.isEmpty ? nil : "nothing is heard from \(names.listed(by: "and"))"
  }

  private var lags: String? {
    guard let lags = status.health?.lags, !lags.isEmpty else { return nil }
    return lags.prefix(16).joined(separator: "; ")
  }

  private var ownLag: String? {
    status.replica.flatMap { standing(of: $0) == .behind ? status.health?.problem(of: $0) : nil }
  }

  private var missingState: String? {
    status.stateProblem
      ?? (status.lacksState ? "the state is being fetched from other members" : nil)
  }

  private var stall: String? {
    guard now - progressed >= Self.stallLimit else { return nil }
    return "requests wait, and no block was executed for \(Human.time(now - progressed))"
  }

  private var doorBacklog: String? {
    guard let worst = inspection.doorBacklogs.max(by: { $0.longestWait < $1.longestWait }),
      worst.longestWait >= Self.stallLimit
    else { return nil }
    return
      "the oldest command of the key \(worst.key.hex) has waited for \(Human.time(worst.longestWait)), in a backlog of \(worst.calls)"
  }

  private var missingFeed: String? {
    status.isFollower && status.source == nil ? NodeStatus.lackOfFeed : nil
  }

  private func standing(of member: ReplicaID) -> NetworkHealth.Standing {
    status.health?.standing(of: member) ?? .missing
  }

  private func wrongClock(of member: ReplicaID?) -> String? {
    member.flatMap { standing(of: $0) == .wrongClock ? status.health?.problem(of: $0) : nil }
  }

  var toleratedFailures: Int? { status.health?.toleratedFailures }

  var headline: String {
    status.health?.headline ?? status.source.map { "follows \($0) at block \(status.executed)" }
      ?? (status.isFollower ? "has no feed" : "is starting")
  }

  var json: JSON {
    let members = JSON.list(status.health?.members.members.map(\.id) ?? []) {
      [
        "replica": .count($0.rawValue), "standing": .string(standing(of: $0).rawValue),
        "sinceMillis": .millis(changed[$0] ?? now),
        "convicted": .bool(status.health?.convicted.contains($0) ?? false),
      ]
    }
    return [
      "headline": .string(headline), "tolerated": .optional(toleratedFailures, JSON.count),
      "responsive": .bool(isResponsive), "members": members,
    ]
  }

  private var missingQuorum: String? { toleratedFailures == nil ? absence : nil }

  private var absence: String? {
    guard let problems = status.health?.problems, !problems.isEmpty else { return nil }
    return "\(headline): \(problems.prefix(16).joined(separator: "; "))"
  }

  private var conviction: String? {
    guard let evidenceArrived, now - evidenceArrived < .seconds(3_600) else { return nil }
    let culprits = Set(inspection.evidence.map(\.culprit)).sorted()
    let names = culprits.map { "\($0)" }.listed(by: "and")
    let problems =
      (culprits.isEmpty ? [] : ["there is evidence against \(names)"])
      + inspection.falseEndorsements.suffix(4).map { "\($0.culprit) \($0.words)" }
    return problems.isEmpty ? nil : problems.joined(separator: "; ")
  }

  private var shortage: String? {
    if status.isDiskFull { return "the disk is full" }
    let problems = disks.filter { $0.free < max(1 << 30, $0.total / 20) }.map {
      "only \(Human.bytes($0.free)) of \(Human.bytes($0.total)) are free for the \($0.folder) folder"
    }
    return problems.isEmpty ? nil : problems.joined(separator: "; ")
  }
}
