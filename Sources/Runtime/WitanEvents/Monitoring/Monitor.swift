import Witan

/// Live metrics of a PBFT cluster: latency and participants of each decision, failed views,
/// mempools, the accuracy and earnings of validators, and offences.
///
/// ```swift
/// var monitor = Monitor()
/// for event in events { monitor.record(event) }
/// print(monitor.rounds.last?.duration, monitor.requestsPerSecond, monitor.metrics)
/// ```
///
/// Memory is bounded: histories forget their oldest elements. Reports of replicas that are known
/// to be Byzantine are ignored, unless they carry evidence.
package struct Monitor: Sendable {
  /// The kinds of events that a monitor needs.
  package static let sources: EventKinds = [
    .machinePresent, .machineStarted, .machineResumed, .machineDied, .machinePaused,
    .mempoolChanged, .evidenceFound, .verdictGiven, .rewardPaid, .slashed,
    .epochEntered, .proposalAccepted, .decided, .executed, .claimsProved,
    .leaderSuspected, .messageRefused, .simulationEnd, .misbehaved,
  ]

  package let limits: Limits
  package private(set) var now: Micros = 0
  /// Decided blocks.
  package private(set) var rounds: History<Round>
  /// The number of views that ended with a view change.
  package private(set) var failures: UInt64 = 0
  /// Offences with evidence, one of each kind and culprit.
  package private(set) var incidents: History<Incident>
  /// Validators whose accuracy fell below the floor.
  package private(set) var alerts: History<Alert>
  package private(set) var rewards: History<Reward>
  package private(set) var mempools: [NodeID: Mempool] = [:]
  /// The share of correct verdicts of each validator.
  package private(set) var accuracy: [ReplicaID: Accuracy] = [:]
  package private(set) var earnings: [ReplicaID: Earnings] = [:]
  /// The number of messages of each replica that no correct replica would send.
  package private(set) var refusals: [ReplicaID: UInt64] = [:]
  /// Whether each machine is up.
  package private(set) var machines: [NodeID: Bool] = [:]
  package private(set) var roster = ReplicaRoster()
  /// Totals over all rounds, including forgotten ones.
  package private(set) var totals = Totals()

  package struct Totals: Hashable, Sendable {
    package internal(set) var duration: Micros = 0
    package internal(set) var requests: UInt64 = 0
    package internal(set) var claims: UInt64 = 0
    package internal(set) var difficulty: UInt64 = 0
  }

  /// The first proposals of blocks that aren't decided yet.
  private var proposals: History<(block: ShortDigest, time: Micros)>
  private var epochs: [NodeID: Epoch] = [:]
  /// The last failed views.
  private var givenUp: History<(epoch: Epoch, view: View)>
  /// The replica whose ledger events count for a block. Those of the others are equal.
  private var book: (block: SequenceNumber, reporter: NodeID)?

  package init(limits: Limits = Limits()) {
    self.limits = limits
    rounds = History(limit: limits.rounds)
    incidents = History(limit: limits.incidents)
    alerts = History(limit: limits.incidents)
    rewards = History(limit: limits.rewards)
    proposals = History(limit: 256)
    givenUp = History(limit: 256)
  }

  /// Executed requests per second over the last minute, or since the first round in memory.
  package var requestsPerSecond: Double {
    let minute: Micros = .seconds(60)
    let recent = rounds.reversed().prefix { now - $0.decidedAt < minute }
    guard let first = recent.last else { return 0 }
    let isAll = recent.count == rounds.count
    let span = isAll ? max(now - first.decidedAt, 1) : minute
    let requests = recent.reduce(0) { $0 + $1.requests } - (isAll ? first.requests : 0)
    return Double(requests) * 1e6 / Double(span.rawValue)
  }

  /// The validators whose accuracy is below the floor now.
  package var inaccurate: [ReplicaID] {
    accuracy.filter { $0.value.permille < limits.accuracyFloor }.keys.sorted()
  }

  // MARK: Updates

  package mutating func record(_ event: Event) {
    now = max(now, event.time)
    guard Self.sources.contains(event.kind), let content = event.content else { return }
    let node = event.actor
    roster.record(event)
    switch content {
    case .machinePresent, .machineStarted, .machineResumed: machines[node] = true
    case .machineDied, .machinePaused: machines[node] = false
    case .mempoolChanged(let requests, let permille):
      mempools[node] = Mempool(requests: requests, permille: permille)
    case .evidenceFound(let conviction, let evidence):
      add(
        Incident(time: event.time, witness: node, conviction: conviction, evidence: evidence ?? []))
    case .rewardPaid(let block, let validator, let units):
      guard isFirst(node, toReport: block) else { return }
      earnings[validator, default: Earnings()].earned &+= units
      rewards.append(Reward(time: event.time, replica: validator, units: units))
    case .slashed(let block, let validator, let units, _):
      if isFirst(node, toReport: block) {
        earnings[validator, default: Earnings()].slashed &+= units
      }
    case .verdictGiven(let block, let validator, _, let isRight):
      if isFirst(node, toReport: block) {
        recordVerdict(of: validator, isRight: isRight, at: event.time)
      }
    default: if !roster.isByzantine(node) { recordRound(content, by: node, at: event.time) }
    }
  }

  private mutating func recordRound(_ event: ClusterEvent, by node: NodeID, at time: Micros) {
    switch event {
    case .epochEntered(let epoch, _): epochs[node] = epoch
    case .proposalAccepted(_, let block, _):
      if !proposals.contains(where: { $0.block == block }) { proposals.append((block, time)) }
    case .decided(let sequence, let block, let view, let proposer, let seats):
      guard round(at: sequence) == nil else { return }
      let duration = proposals.last { $0.block == block }.map { time - $0.time }
      totals.duration = totals.duration + (duration ?? 0)
      rounds.append(
        Round(
          sequence: sequence, view: view, proposer: proposer, decidedAt: time, duration: duration,
          reporter: node))
      rounds[rounds.endIndex - 1].participants = seats.count
    case .executed(let sequence, _, _, let requests):
      guard let index = round(at: sequence), !rounds[index].isExecuted else { return }
      rounds[index].isExecuted = true
      rounds[index].requests = requests
      totals.requests += UInt64(requests)
    case .claimsProved(let sequence, let claims, let difficulty):
      if let index = round(at: sequence) {
        rounds[index].claims = claims
        rounds[index].difficulty = difficulty
      }
      totals.claims += UInt64(claims)
      totals.difficulty &+= difficulty
    case .leaderSuspected(_, let nextView, _, _):
      let view = (epoch: epochs[node] ?? 0, view: nextView)
      guard !givenUp.contains(where: { $0 == view }) else { return }
      givenUp.append(view)
      failures += 1
    case .messageRefused(_, let signer, let reason)
    where signer != .noNode && reason.impliesFaultySender:
      refusals[signer.replica, default: 0] += 1
    default: break
    }
  }

  /// Blocks are decided in order, so the round is among the last ones.
  private func round(at sequence: SequenceNumber) -> Int? {
    rounds.lastIndex { $0.sequence == sequence }
  }

  // MARK: Faults

  private mutating func add(_ incident: Incident) {
    guard
      !incidents.contains(where: { $0.culprit == incident.culprit && $0.fault == incident.fault })
    else { return }
    incidents.append(incident)
  }

  // MARK: Verdicts and rewards

  private mutating func isFirst(_ node: NodeID, toReport block: SequenceNumber) -> Bool {
    if book.map({ block > $0.block }) ?? true { book = (block, node) }
    return book?.reporter == node && book?.block == block
  }

  private mutating func recordVerdict(of validator: ReplicaID, isRight: Bool, at time: Micros) {
    let before = accuracy[validator, default: Accuracy()].permille
    accuracy[validator, default: Accuracy()].record(isRight, window: limits.accuracyWindow)
    let after = accuracy[validator]?.permille ?? 1_000
    guard after < limits.accuracyFloor, before >= limits.accuracyFloor else { return }
    alerts.append(Alert(time: time, replica: validator, permille: after))
  }
}
