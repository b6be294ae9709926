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
package struct ClusterRecorder: Sendable {
  /// The observations needed for a complete record.
  package static let watch: Watch = [.reports, .seam, .messages, .deliveries, .clients, .figures]

  private var replicas = ReplicaRecorder()
  private let clients: [PublicKey: NodeID]
  private var faults: [Fault.Effect] = []
  private var attackers: NodeSet
  private var taken = 0

  /// Creates a recorder that starts with the present state of the cluster.
  package init(of cluster: Cluster) {
    let count = cluster.machineCount
    attackers = cluster.faulty
    clients = Dictionary(
      cluster.clients.enumerated().map { ($1.signer.publicKey, NodeID(count + $0)) },
      uniquingKeysWith: { first, _ in first })
    for fault in cluster.faultPlan.faults { add(fault) }
    replicas.now = cluster.now
    replicas.record(event: .simulationStart(machines: UInt64(count)))
    replicas.began(cluster.genesis, powerOfOne: cluster.powerOfOne)
    for machine in 0..<count {
      let party = NodeID(machine)
      replicas.present(
        party, as: cluster.name(of: machine), isByzantine: attackers.contains(machine))
      if cluster.machines[machine].state == .down {
        replicas.record(event: .machineDied(cause: .notStarted), by: party)
      }
    }
  }

  /// Adds a planned fault, whose beginning and end can then be recorded.
  mutating func add(_ fault: Fault) { faults.append(fault.effect) }

  /// The recorded events that weren't removed, in order.
  package var events: [Event] { replicas.events }

  /// Removes the recorded events.
  package mutating func removeAll() {
    taken += replicas.events.count
    replicas.removeAll()
  }

  /// The number of events in a batch.
  private static let batchSize = 4_096

  /// Whether the recorded events fill a batch.
  var hasBatch: Bool { replicas.events.count >= Self.batchSize }

  /// Records the end of the simulation.
  package mutating func finish(at time: Micros, with last: [Event] = []) {
    replicas.events += last
    replicas.now = time
    replicas.record(event: .simulationEnd(events: UInt64(taken + replicas.events.count)))
  }

  /// Records a delivery.
  mutating func recordDelivery(
    of message: Message, from sender: Int, to node: Int, at time: Micros
  ) {
    replicas.now = time
    replicas.received(message, by: NodeID(node), from: NodeID(sender))
  }

  package mutating func record(_ observations: [Observation]) {
    for observation in observations { record(observation) }
  }

  /// Converts an observation to events. The first event corresponds to the observation's kind, and
  /// further events may add details.
  package mutating func record(_ observation: Observation) {
    let actor = NodeID(observation.node)
    replicas.now = observation.time
    switch observation.event {
    case .delivered(let message, let sender):
      replicas.received(message, by: actor, from: NodeID(sender))
    case .sent(let message, let receiver): replicas.sent(message, by: actor, to: receiver)
    case .lost(let message, let sender): replicas.lost(message, by: actor, from: NodeID(sender))
    // Don't record evidence that a Byzantine replica reports. A member counts as convicted only if
    // a correct replica holds the evidence.
    case .report(.evidence) where attackers.contains(observation.node),
      .report(.falseEndorsement) where attackers.contains(observation.node),
      .denounced where attackers.contains(observation.node):
      break
    case .misbehaved(let act):
      if act == .isCorrupted { attackers.insert(observation.node) }
      replicas.record(event: .misbehaved(act: act), by: actor)
    case .report(let report): replicas.record(report, by: actor)
    case .stands(let gauges): replicas.record(gauges, by: actor)
    case .requested(let request):
      replicas.record(
        event: .requestReceived(number: request.serial, client: clients[request.client] ?? .noNode),
        by: actor)
    case .fired(let timer): replicas.record(event: .timerFired(timer: timer), by: actor)
    // These observations produce no event. Validated and executed blocks are covered by the
    // replica's own reports, `written` already consists of events, and the others matter only to
    // the checkers.
    case .validated, .executed, .written, .lapsed, .flawed, .presented, .answered, .diskFull,
      .clientRestarted, .governed, .queried, .gotReply, .gotAnswer:
      break
    case .reached(let sequence, let root):
      replicas.record(
        event: .checkpointReached(sequence: sequence, root: root.shortened), by: actor)
    case .installed(let state):
      replicas.record(
        event: .stateInstalled(sequence: state.sequence, root: state.applicationRoot.shortened),
        by: actor)
    case .restored(let sequence, let root):
      replicas.record(event: .stateRestored(sequence: sequence, root: root.shortened), by: actor)
    case .denounced(let evidence):
      replicas.recordEvidence(.falseVote, evidence.vote, evidence: evidence.encoded, by: actor)
    case .accounted(let events): replicas.events += events
    case .started, .died, .unfit, .paused, .resumed, .planned, .parted:
      recordMachine(observation.event, actor)
    case .replied, .called, .asked, .finished: recordClient(observation.event, actor)
    }
  }

  private mutating func recordMachine(_ event: Observation.Event, _ actor: NodeID) {
    func died(_ cause: DownCause) {
      replicas.record(event: .machineDied(cause: cause), by: actor)
    }
    switch event {
    case .started(let life):
      replicas.record(event: .machineStarted(earlierStarts: UInt64(life)), by: actor)
    case .died: died(.killed)
    case .unfit(.outdatedProgram), .unfit(.foreignJournal): died(.refused)
    case .unfit(.journalDamaged), .unfit(.journalUnreadable), .unfit(.outdatedStart):
      died(.journalDamaged)
    case .paused: replicas.record(event: .machinePaused, by: actor)
    case .resumed: replicas.record(event: .machineResumed, by: actor)
    case .planned(let index, let begins):
      guard faults.indices.contains(index) else { return }
      replicas.record(
        event: .faultPlanned(
          fault: PlannedFaultKind(faults[index]), machines: Array(faults[index].machines),
          begins: begins, text: "\(faults[index])"))
    case .parted(let parts):
      let count = (parts.max() ?? 0) + 1
      for (machine, part) in parts.enumerated() {
        replicas.record(
          event: .machineParted(part: part, parts: count), by: NodeID(machine))
      }
    default: break
    }
  }

  private mutating func recordClient(_ event: Observation.Event, _ actor: NodeID) {
    switch event {
    case .replied(let reply):
      replicas.record(
        event: .replySent(number: reply.body.serial, client: clients[reply.body.client] ?? .noNode),
        by: actor)
    case .asked(let request):
      replicas.record(
        event: .requestSent(
          number: request.serial, operations: request.operations.count,
          isUnawaited: clients[request.client] != actor), by: actor)
    case .called(let call, _) where call.isRead:
      let kind: ReadKind = call.certifiedAfter == nil ? .fast : .certified
      replicas.record(event: .readAsked(read: kind, since: call.certifiedAfter ?? 0), by: actor)
    case .finished(let finished):
      let (outcome, sequence) = AskingOutcome.code(of: finished.result)
      replicas.record(event: .askingEnded(outcome: outcome, sequence: sequence), by: actor)
    default: break
    }
  }
}

extension AskingOutcome {
  fileprivate static func code(
    of result: Result<CallOutcome, ClientError>
  ) -> (AskingOutcome, SequenceNumber?) {
    switch result {
    case .success(let outcome):
      (outcome.isOrdered ? .executed : .answered, outcome.block)
    case .failure(.resultTooLong(let block)), .failure(.unreadableReply(_, let block)):
      (.executed, block)
    case .failure(.declined), .failure(.refuted), .failure(.forbidden),
      .failure(.unreadableRefusal):
      (.declined, nil)
    case .failure(.superseded): (.superseded, nil)
    case .failure(.unknown), .failure(.busy): (.unknown, nil)
    case .failure(.unanswered): (.unanswered, nil)
    case .failure(.notSent): (.notTaken, nil)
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
      case .link, .lose: .link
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
      case .flood: .flood
      case .reconfigure: .reconfigure
      case .set, .cancel, .ballots, .restrict: .set
      case .operate(.wipe, _): .wipe
      case .operate(.misplace, _): .misplace
      case .operate(.bug, _): .bug
      case .operate(.install, _): .install
      case .operate(.rollBack, _): .rollBack
      }
  }
}
