import Witan
import WitanText

/// The members that can take part in an agreement, and the further failures that the network
/// tolerates.
///
/// Nodes calculate it from their peers' statuses, and clients from the nodes' answers. A member
/// counts only if it votes, keeps up with the others, has a right clock, and exchanges messages with
/// all others that count.
package struct NetworkHealth: Sendable {
  package enum Standing: String, Sendable {
    case voting, missing, rejoining, behind
    case lackingState = "lacking state"
    case notVoting = "not voting"
    case wrongClock = "on a wrong clock"
    case cutOff = "cut off"
  }

  /// What a member says about itself. A faulty one can make the network look worse only by its own
  /// share.
  package struct Report: Sendable {
    var standing: Standing
    var unheard: Set<ReplicaID>
    /// The amount by which its clock is ahead of any that all reports share.
    var clockOffset: Duration
    /// The time for which others have had a block that it hasn't executed.
    var lag: Micros

    package init(
      _ standing: Standing, unheard: some Sequence<ReplicaID>, clockOffset: Duration, lag: Micros
    ) {
      self.lag = lag
      self.standing = standing
      self.unheard = Set(unheard)
      self.clockOffset = clockOffset
    }
  }

  /// Members refuse blocks that are five seconds ahead, and two clocks may be wrong in opposite
  /// directions.
  private static let clockLimit = Duration.milliseconds(2_500)

  /// A member with this lag counts as failed: calls take at least as long once they need its reply.
  /// `alerts.yml` has the same number.
  package static let lagLimit = Micros.seconds(2)

  package let members: Membership
  package let convicted: [ReplicaID]
  private var reports: [ReplicaID: Report]
  /// The number of further members that may fail, or nil without a quorum.
  package private(set) var toleratedFailures: Int?

  /// Members that are convicted, are behind or can't check claims keep the network running. But
  /// they have failed already.
  package init(
    of members: Membership, reports: [ReplicaID: Report], convicted: [ReplicaID] = [],
    withoutSolver: [ReplicaID] = []
  ) {
    self.members = members
    self.convicted = convicted
    self.reports = reports
    findWrongClocks()
    findCuts()
    let hasQuorum = members.toleratedFailures(among: voting) != nil
    for id in voting where isSlow(id) { self.reports[id]?.standing = .behind }
    guard hasQuorum else { return }
    toleratedFailures =
      members.toleratedFailures(among: Set(voting).subtracting(convicted + withoutSolver)) ?? 0
  }

  /// From the nodes' answers to the question `status`.
  package init(of members: Membership, statuses: [ReplicaID: JSON]) {
    func replicas(_ list: JSON?) -> [ReplicaID] {
      (list?.array ?? []).compactMap(\.unsigned).map { ReplicaID(UInt32(clamping: $0)) }
    }
    let reports = statuses.mapValues { status in
      Report(
        status["votes"] == .bool(true) ? .voting : .notVoting, unheard: replicas(status["unheard"]),
        clockOffset: .milliseconds(max(-1e15, min(status["clockOffsetMillis"]?.real ?? 0, 1e15))),
        lag: .milliseconds(status["lagMillis"]?.unsigned ?? 0))
    }
    let accused = statuses.mapValues { replicas($0["convicted"]) }
    self.init(
      of: members, reports: reports,
      convicted: members.members.map(\.id).filter { id in
        members.quorum.includesCorrect(
          members.power(of: accused.filter { $0.value.contains(id) }.keys))
      },
      withoutSolver: statuses.filter { $0.value["solverProblem"]?.string != nil }.map(\.key))
  }

  /// The right time is that of the median voting power.
  private mutating func findWrongClocks() {
    let sorted = reports.sorted { ($0.value.clockOffset, $0.key) < ($1.value.clockOffset, $1.key) }
    let total = members.power(of: reports.keys).rawValue
    var passed: UInt64 = 0
    let median = sorted.first { entry in
      passed += members.power(of: [entry.key]).rawValue
      return passed > total / 2
    }
    for (id, report) in sorted {
      let offset = report.clockOffset - (median?.value.clockOffset ?? .zero)
      reports[id]?.clockOffset = offset
      if report.standing == .voting, max(offset, .zero - offset) > Self.clockLimit {
        reports[id]?.standing = .wrongClock
      }
    }
  }

  /// Leaves out the member with most broken links, until none is left. Of two members, it is the
  /// one that complains.
  private mutating func findCuts() {
    let counted = Set(voting)
    var broken: [ReplicaID: Set<ReplicaID>] = [:]
    for id in counted {
      for other in reports[id]?.unheard.intersection(counted) ?? [] where other != id {
        broken[id, default: []].insert(other)
        broken[other, default: []].insert(id)
      }
    }
    func blame(_ id: ReplicaID, _ others: Set<ReplicaID>) -> (VotingPower, Int, ReplicaID) {
      (members.power(of: others), reports[id]?.unheard.intersection(others).count ?? 0, id)
    }
    while let (id, others) = broken.filter({ !$0.value.isEmpty }).max(by: {
      blame($0.key, $0.value) < blame($1.key, $1.value)
    }) {
      reports[id]?.standing = .cutOff
      broken[id] = nil
      for other in others { broken[other]?.remove(id) }
    }
  }

  package func standing(of member: ReplicaID) -> Standing { reports[member]?.standing ?? .missing }

  package func unheard(by member: ReplicaID) -> [ReplicaID] {
    reports[member]?.unheard.sorted() ?? []
  }

  /// The amount by which a member's clock is ahead of the others.
  package func clockOffset(of member: ReplicaID) -> Duration {
    reports[member]?.clockOffset ?? .zero
  }

  /// Nil for a member that isn't heard.
  package func lag(of member: ReplicaID) -> Micros? { reports[member]?.lag }

  private func isSlow(_ member: ReplicaID) -> Bool { lag(of: member) ?? 0 >= Self.lagLimit }

  /// Names each member that is behind, whatever else is wrong with it.
  package var lags: [String] { members.members.map(\.id).filter(isSlow).map(lagText) }

  private func lagText(of member: ReplicaID) -> String {
    "\(member) is \(Micros.seconds((lag(of: member) ?? 0).rawValue / 1_000_000)) behind"
  }

  private var voting: [ReplicaID] {
    members.members.filter { $0.power > 0 && standing(of: $0.id) == .voting }.map(\.id)
  }

  package var headline: String {
    toleratedFailures.map { "tolerates \($0) more failure\($0 == 1 ? "" : "s")" } ?? "has no quorum"
  }

  /// The reason why a member doesn't count, or nil if it does.
  package func problem(of member: ReplicaID) -> String? {
    switch standing(of: member) {
    case .voting: return convicted.contains(member) ? "\(member) is proven to be faulty" : nil
    case .behind: return lagText(of: member)
    case .wrongClock:
      let offset = clockOffset(of: member)
      let amount = Micros.seconds(UInt64((abs(offset / .seconds(1))).rounded()))
      return "the clock of \(member) is \(amount) \(offset > .zero ? "ahead" : "behind")"
    case .cutOff:
      let deaf = reports.filter { $0.value.unheard.contains(member) }.keys
      let others = Set(unheard(by: member)).union(deaf).filter { members.seat(of: $0) != nil }
        .sorted().prefix(16)
      return "\(member) is cut off from \(others.map { "\($0)" }.listed(by: "and"))"
    case let standing: return "\(member) is \(standing.rawValue)"
    }
  }

  package var problems: [String] {
    members.members.filter { $0.power > 0 }.compactMap { problem(of: $0.id) }
  }
}
