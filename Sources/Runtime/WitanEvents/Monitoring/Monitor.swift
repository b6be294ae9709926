import Witan

/// Live metrics of a PBFT cluster: latency and participants of each decision, failed views,
/// mempools, the accuracy and earnings of validators, and proved faults.
///
/// ```swift
/// var monitor = Monitor()
/// for event in events { monitor.record(event) }
/// print(monitor.rounds.last?.duration, monitor.requestsPerSecond, monitor.metrics)
/// ```
///
/// Memory is bounded: histories forget their oldest elements. Reports of replicas that are known
/// to be Byzantine are ignored, unless they carry a proof.
public struct Monitor: Sendable {
  /// The kinds of events that a monitor needs.
  public static let sources: EventKinds = [
    .machinePresent, .machineStarted, .machineResumed, .machineDied, .machineHalted,
    .mempoolChanged, .faultProved, .evidencePiece, .verdictGiven, .rewardPaid, .slashed,
    .epochEntered, .proposalAccepted, .decided, .decisionSigned, .executed, .claimsProved,
    .leaderSuspected, .messageRefused, .simulationEnd, .misbehaved,
  ]

  public let limits: Limits
  public private(set) var now: Micros = 0
  /// Decided blocks.
  public private(set) var rounds: History<Round>
  /// The number of views that ended with a view change.
  public private(set) var failures: UInt64 = 0
  /// Proved faults, one of each kind and culprit.
  public private(set) var incidents: History<Incident>
  /// Validators whose accuracy fell below the floor.
  public private(set) var alerts: History<Alert>
  public private(set) var rewards: History<Reward>
  public private(set) var mempools: [NodeID: Mempool] = [:]
  /// The share of correct verdicts of each validator.
  public private(set) var accuracy: [ReplicaID: Accuracy] = [:]
  public private(set) var earnings: [ReplicaID: Earnings] = [:]
  /// The number of messages of each replica that no correct replica would send.
  public private(set) var refusals: [ReplicaID: UInt64] = [:]
  /// Whether each machine is up.
  public private(set) var machines: [NodeID: Bool] = [:]
  public private(set) var roster = ReplicaRoster()
  /// Totals over all rounds, including forgotten ones.
  public private(set) var totals = Totals()

  public struct Totals: Hashable, Sendable {
    public internal(set) var duration: Micros = 0
    public internal(set) var requests: UInt64 = 0
    public internal(set) var claims: UInt64 = 0
    public internal(set) var difficulty: UInt64 = 0
  }

  /// The first proposals of blocks that aren't decided yet.
  private var proposals: History<(block: UInt64, time: Micros)>
  private var epochs: [NodeID: UInt64] = [:]
  /// The last failed views.
  private var givenUp: History<(epoch: UInt64, view: UInt16)>
  /// The replica whose ledger events count for a block. Those of the others are equal.
  private var book: (slot: UInt32, reporter: NodeID)?
  /// The incident to which pieces of evidence are added.
  private var proving: Int?

  public init(limits: Limits = Limits()) {
    self.limits = limits
    rounds = History(limit: limits.rounds)
    incidents = History(limit: limits.incidents)
    alerts = History(limit: limits.incidents)
    rewards = History(limit: limits.rewards)
    proposals = History(limit: 256)
    givenUp = History(limit: 256)
  }

  /// Executed requests per second over the last minute, or since the first round in memory.
  public var requestsPerSecond: Double {
    let minute: Micros = .seconds(60)
    let recent = rounds.reversed().prefix { now - $0.decidedAt < minute }
    guard let first = recent.last else { return 0 }
    let isAll = recent.count == rounds.count
    let span = isAll ? max(now - first.decidedAt, 1) : minute
    let requests = recent.reduce(0) { $0 + $1.requests } - (isAll ? first.requests : 0)
    return Double(requests) * 1e6 / Double(span.rawValue)
  }

  /// The validators whose accuracy is below the floor now.
  public var inaccurate: [ReplicaID] {
    accuracy.filter { $0.value.permille < limits.accuracyFloor }.keys.sorted()
  }

  // MARK: Updates

  public mutating func record(_ event: Event) {
    now = max(now, event.time)
    guard Self.sources.contains(event.kind) else { return }
    switch event.kind {
    case .machinePresent:
      roster.record(event)
      machines[event.actor] = true
    case .machineStarted, .machineResumed: machines[event.actor] = true
    case .machineDied, .machineHalted: machines[event.actor] = false
    case .mempoolChanged:
      mempools[event.actor] = Mempool(requests: event.value, permille: event.hops)
    case .misbehaved: roster.record(event)
    case .faultProved: proved(event)
    case .evidencePiece: addPiece(event)
    case .verdictGiven, .rewardPaid, .slashed: recordLedger(event)
    default: if !roster.isByzantine(event.actor) { recordRound(event) }
    }
  }

  private mutating func recordRound(_ event: Event) {
    switch event.kind {
    case .epochEntered: epochs[event.actor] = event.value
    case .proposalAccepted:
      guard !proposals.contains(where: { $0.block == event.value }) else { return }
      proposals.append((event.value, event.time))
    case .decided: decided(event)
    case .decisionSigned:
      guard let index = round(of: event), rounds[index].reporter == event.actor else { return }
      rounds[index].participants += event.value.nonzeroBitCount
    case .executed:
      guard let index = round(of: event), !rounds[index].isExecuted else { return }
      rounds[index].isExecuted = true
      rounds[index].requests = Int(event.hops)
      totals.requests += UInt64(event.hops)
    case .claimsProved:
      if let index = round(of: event) {
        rounds[index].claims = Int(event.hops)
        rounds[index].difficulty = event.value
      }
      totals.claims += UInt64(event.hops)
      totals.difficulty &+= event.value
    case .leaderSuspected:
      let view = (epoch: epochs[event.actor] ?? 0, view: event.hops)
      guard !givenUp.contains(where: { $0 == view }) else { return }
      givenUp.append(view)
      failures += 1
    case .messageRefused:
      guard event.subject != .noNode, RefusalReason(rawValue: event.detail)?.provesFault == true
      else { return }
      refusals[event.subject.replica, default: 0] += 1
    default: break
    }
  }

  private mutating func decided(_ event: Event) {
    guard let sequence = event.sequence, round(of: event) == nil else { return }
    let proposed = proposals.last { $0.block == event.value }?.time
    let duration = proposed.map { event.time - $0 }
    totals.duration = totals.duration + (duration ?? 0)
    rounds.append(
      Round(
        sequence: sequence, view: View(UInt64(event.hops)), proposer: event.subject.replica,
        decidedAt: event.time, duration: duration, reporter: event.actor))
  }

  /// Blocks are decided in order, so the round is among the last ones.
  private func round(of event: Event) -> Int? { rounds.lastIndex { $0.sequence == event.sequence } }

  // MARK: Faults

  private mutating func proved(_ event: Event) {
    let culprit = event.subject.replica
    let fault = ProvedFault(rawValue: event.detail)
    proving = nil
    guard !incidents.contains(where: { $0.culprit == culprit && $0.fault == fault }) else { return }
    incidents.append(
      Incident(
        time: event.time, witness: event.actor, culprit: culprit, fault: fault, event: event))
    proving = incidents.endIndex - 1
  }

  /// The pieces of a proof follow the event of the fault.
  private mutating func addPiece(_ event: Event) {
    guard let index = proving, incidents[index].witness == event.actor,
      incidents[index].proof.count < ReplicaRecorder.proofLimit
    else { return }
    incidents[index].proof += event.piece
  }

  // MARK: Ledger

  private mutating func recordLedger(_ event: Event) {
    if event.slot != Event.noSlot {
      let isNext = book.map { event.slot > $0.slot } ?? true
      if isNext { book = (event.slot, event.actor) }
      guard book?.reporter == event.actor, book?.slot == event.slot else { return }
    }
    let replica = event.subject.replica
    switch event.kind {
    case .rewardPaid:
      earnings[replica, default: Earnings()].earned &+= event.value
      rewards.append(Reward(time: event.time, replica: replica, units: event.value))
    case .slashed: earnings[replica, default: Earnings()].slashed &+= event.value
    default:
      let before = accuracy[replica, default: Accuracy()].permille
      accuracy[replica, default: Accuracy()].record(
        event.detail != 0, window: limits.accuracyWindow)
      let after = accuracy[replica]?.permille ?? 1_000
      guard after < limits.accuracyFloor, before >= limits.accuracyFloor else { return }
      alerts.append(Alert(time: event.time, replica: replica, permille: after))
    }
  }
}
