import Witan
import WitanEvents

/// Converts observations to events. Machines and clients appear as nodes, clients after machines.
///
/// A cluster has its own recorder:
///
/// ```swift
/// var run = try Run(scenario)
/// run.cluster.record()
/// var events: [Event] = []
/// _ = run.complete(scenario, onObservations: { events += $0.compactMap(\.batch).joined() })
/// events += run.cluster.endRecord()
/// ```
///
/// To relate events to observations, use a separate recorder:
///
/// ```swift
/// run.cluster.watch.formUnion(ClusterRecorder.watch)
/// var recorder = ClusterRecorder(of: run.cluster)
/// _ = run.complete(scenario, onObservations: { recorder.record($0) })
/// ```
public struct ClusterRecorder: Sendable {
  /// The observations needed for a complete record.
  public static let watch: Watch = [.reports, .seam, .messages, .deliveries, .clients, .figures]

  private var replicas = ReplicaRecorder()
  private let clients: [PublicKey: NodeID]
  private var faults: [Fault.Effect] = []
  private var attackers: NodeSet
  private var taken = 0

  /// Creates a recorder that starts with the present state of the cluster.
  public init(of cluster: Cluster) {
    let count = cluster.machineCount
    attackers = cluster.faulty
    clients = Dictionary(
      cluster.clients.enumerated().map { ($1.signer.publicKey, NodeID(count + $0)) },
      uniquingKeysWith: { first, _ in first })
    for fault in cluster.faults { add(fault) }
    replicas.now = cluster.now
    replicas.record(.simulationStart, value: UInt64(count))
    replicas.began(cluster.genesis, powerOfOne: cluster.powerOfOne)
    for machine in 0..<count {
      let party = NodeID(machine)
      replicas.present(
        party, as: cluster.name(of: machine), isByzantine: attackers.contains(machine))
      if cluster.standing(of: machine) == .down {
        replicas.record(.machineDied, actor: party, detail: DownCause.notStarted.rawValue)
      }
    }
  }

  /// Adds a planned fault, whose beginning and end can then be recorded.
  mutating func add(_ fault: Fault) { faults.append(fault.effect) }

  /// The recorded events that weren't removed, in order.
  public var events: [Event] { replicas.events }

  /// Removes the recorded events.
  public mutating func removeAll() {
    taken += replicas.events.count
    replicas.removeAll()
  }

  /// The number of events in a batch.
  private static let batchSize = 4_096

  /// Whether the recorded events fill a batch.
  var hasBatch: Bool { replicas.events.count >= Self.batchSize }

  /// Records the end of the simulation.
  public mutating func finish(at time: Micros, with last: [Event] = []) {
    replicas.events += last
    replicas.now = time
    replicas.record(.simulationEnd, value: UInt64(taken + replicas.events.count))
  }

  /// Records a delivery.
  mutating func recordDelivery(of message: Message, from sender: Int, to node: Int, at time: Micros)
  {
    replicas.now = time
    replicas.received(message, by: NodeID(node), from: NodeID(sender))
  }

  public mutating func record(_ observations: [Observation]) {
    for observation in observations { record(observation) }
  }

  /// Records an observation. The first event has its kind; others may add details.
  public mutating func record(_ observation: Observation) {
    let actor = NodeID(observation.node)
    replicas.now = observation.time
    switch observation.event {
    case .delivered(let message, let sender):
      replicas.received(message, by: actor, from: NodeID(sender))
    case .sent(let message, let receiver): replicas.sent(message, by: actor, to: receiver)
    case .lost(let message, let sender): replicas.lost(message, by: actor, from: NodeID(sender))
    // Evidence that only a Byzantine replica holds convicts no member.
    case .report(.evidence) where attackers.contains(observation.node),
      .denounced where attackers.contains(observation.node):
      break
    case .misbehaved(let act):
      if act == .isCorrupted { attackers.insert(observation.node) }
      replicas.record(.misbehaved, actor: actor, detail: act.rawValue)
    case .report(let report): replicas.record(report, by: actor)
    case .stands(let gauges): replicas.record(gauges, by: actor)
    case .requested(let request):
      replicas.record(
        .requestReceived, actor: actor, subject: clients[request.client] ?? .noNode,
        value: request.number)
    case .fired(let timer): replicas.record(.timerFired, actor: actor, detail: timer)
    // The replica's reports cover blocks, batches contain events already, and lost state,
    // receipts, answers and waiting writes concern checkers only.
    case .validated, .executed, .written, .lapsed, .flawed, .presented, .answered, .diskFull,
      .clientRestarted:
      break
    case .reached(let sequence, let root):
      replicas.record(.checkpointReached, slot: sequence, actor: actor, value: root.mark)
    case .installed(let state):
      replicas.record(
        .stateInstalled, slot: state.sequence, actor: actor, value: state.applicationRoot.mark)
    case .restored(let sequence, let root):
      replicas.record(.stateRestored, slot: sequence, actor: actor, value: root.mark)
    case .denounced(let proof):
      replicas.proved(.falseVote, proof.vote, proof: proof.encoded, by: actor)
    case .accounted(let account): record(account, by: actor)
    case .started, .died, .unfit, .paused, .resumed, .planned, .parted:
      recordMachine(observation.event, actor)
    case .replied, .called, .asked, .finished: recordClient(observation.event, actor)
    }
  }

  private mutating func recordMachine(_ event: Observation.Event, _ actor: NodeID) {
    func died(_ cause: DownCause) {
      replicas.record(.machineDied, actor: actor, detail: cause.rawValue)
    }
    switch event {
    case .started(let life):
      replicas.record(.machineStarted, actor: actor, value: UInt64(life))
    case .died: died(.killed)
    case .unfit(.outdatedProgram), .unfit(.foreignJournal): died(.refused)
    case .unfit(.journalDamaged), .unfit(.journalUnreadable), .unfit(.outdatedStart):
      died(.journalDamaged)
    case .paused: replicas.record(.machineHalted, actor: actor)
    case .resumed: replicas.record(.machineResumed, actor: actor)
    case .planned(let index, let begins):
      guard faults.indices.contains(index) else { return }
      replicas.record(
        .faultPlanned, value: faults[index].machines.mask,
        detail: PlannedFaultKind(faults[index]).rawValue,
        hops: begins ? 1 : 0)
      replicas.record(text: "\(faults[index])")
    case .parted(let parts):
      let count = (parts.max() ?? 0) + 1
      for (machine, part) in parts.enumerated() {
        replicas.record(.machineParted, actor: NodeID(machine), value: UInt64(part), hops: count)
      }
    default: break
    }
  }

  private mutating func recordClient(_ event: Observation.Event, _ actor: NodeID) {
    switch event {
    case .replied(let reply):
      replicas.record(
        .replySent, actor: actor, subject: clients[reply.body.client] ?? .noNode,
        value: reply.body.number)
    case .asked(let request):
      replicas.record(
        .requestSent, actor: actor, value: request.number,
        detail: clients[request.client] == actor ? 0 : 1, hops: request.operations.count)
    case .called(.read(_, _, let read)):
      var since: SequenceNumber = 0
      if case .certified(let sequence) = read { since = sequence }
      if case .attested(let sequence) = read { since = sequence }
      replicas.record(
        .readAsked, actor: actor, value: since.rawValue, detail: ReadKind(read).rawValue)
    case .finished(let finished):
      let (outcome, sequence) = AskingOutcome.code(of: finished.completion)
      replicas.record(.askingEnded, slot: sequence, actor: actor, detail: outcome.rawValue)
    default: break
    }
  }

  private mutating func record(_ account: BlockAccount, by actor: NodeID) {
    if account.claims > 0 {
      replicas.record(
        .claimsProved, slot: account.sequence, actor: actor, value: account.difficulty,
        hops: account.claims)
    }
    for entry in account.entries {
      replicas.record(
        entry.kind, slot: account.sequence, actor: actor, subject: NodeID(entry.subject),
        value: entry.value, detail: entry.detail)
    }
  }
}

extension ReadKind {
  fileprivate init(_ read: ClientSession.Read) {
    self =
      switch read {
      case .fast: .fast
      case .ordered: .ordered
      case .certified, .attested: .certified
      }
  }
}

extension AskingOutcome {
  fileprivate static func code(
    of completion: ClientSession.Completion
  ) -> (AskingOutcome, SequenceNumber?) {
    switch completion {
    case .executed(_, let sequence), .executedWithoutResult(let sequence): (.executed, sequence)
    case .declined: (.declined, nil)
    case .superseded: (.superseded, nil)
    case .unknown: (.unknown, nil)
    case .answered(_, let sequence): (.answered, sequence)
    case .unanswered: (.unanswered, nil)
    case .notTaken: (.notTaken, nil)
    }
  }
}

extension PlannedFaultKind {
  fileprivate init(_ effect: Fault.Effect) {
    self =
      switch effect {
      case .partition: .partition
      case .cut: .cut
      case .clog: .clog
      case .swizzle: .swizzle
      case .link: .link
      case .crash: .crash
      case .pause: .pause
      case .drift: .drift
      case .step: .step
      case .fullDisk: .fullDisk
      case .slowDisk: .slowDisk
      case .flip: .flip
      case .damage: .damage
      case .cutClients: .cutClients
      case .restartClients: .restartClients
      case .reconfigure: .reconfigure
      case .set: .set
      case .operate(.wipe, _): .wipe
      case .operate(.misplace, _): .misplace
      case .operate(.bug, _): .bug
      case .operate(.install, _): .install
      case .operate(.rollBack, _): .rollBack
      }
  }
}

extension NodeSet {
  /// The first 64 nodes as bits.
  fileprivate var mask: UInt64 { reduce(0) { $1 < 64 ? $0 | 1 << UInt64($1) : $0 } }
}
