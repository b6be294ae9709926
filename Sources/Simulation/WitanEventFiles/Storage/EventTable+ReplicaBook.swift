import Witan
import WitanEvents
import WitanText

extension ReplicaBook {
  /// Restores the state of all replicas, or of one machine, at a time from a file of events. A
  /// database reads only the events that matter.
  public init(
    of machine: NodeID? = nil, at time: Micros, in path: String
  ) throws(Diagnostic) {
    self.init()
    for event in try EventTable(path).memories(of: machine, at: time) { record(event) }
  }
}

extension EventKinds {
  /// Machines, members and their state: few events, of which all matter.
  fileprivate static let ofNetworks: EventKinds = [
    .networkBegan, .machinePresent, .machineStarted, .machineDied, .machineHalted, .machineResumed,
    .machineParted, .epochEntered, .memberSeated,
  ]

  /// Views, and the states from which machines continue.
  fileprivate static let ofStandings: EventKinds = [
    .viewEntered, .viewAwaited, .faultProved, .checkpointStable, .stateInstalled, .stateRestored,
  ]
}

extension EventTable {
  /// The events that determine the state of replicas: blocks after the stable checkpoint, and the
  /// latest of those events that replace earlier ones.
  fileprivate func memories(
    of machine: NodeID?, at time: Micros
  ) throws(Diagnostic) -> [Event] {
    let end = try lastID(at: time)
    guard end > 0 else { return [] }
    var rows = try indexedEvents(in: 1...end, matching: EventFilter(.ofNetworks))
    rows += try indexedEvents(in: 1...end, matching: EventFilter(.ofStandings, node: machine))
    var roster = ReplicaRoster()
    for row in rows { roster.record(row.event) }
    let machines = machine.map { [$0] } ?? roster.machines
    // Blocks are kept from the stable checkpoint on. Start at the oldest checkpoint of all
    // machines.
    var stable = Dictionary(uniqueKeysWithValues: machines.map { ($0, UInt32(0)) })
    for row in rows where stable[row.event.actor] != nil {
      switch row.event.kind {
      // After a restart a machine may have an older state than before.
      case .checkpointStable, .stateInstalled, .stateRestored:
        stable[row.event.actor] = row.event.slot
      default: break
      }
    }
    let latest = Event.noSlot - 1
    let first = min(stable.values.min() ?? 0, latest - 1) + 1
    rows += try events(
      in: 1...end, matching: [EventFilter(slots: first...latest, node: machine)])
    // The last event sets the time.
    rows += try events(in: end...end, matching: [EventFilter()])
    for machine in machines {
      for kind in [EventKind.mempoolChanged, .executed, .checkpointReached] {
        if let row = try last(EventFilter([kind], node: machine), upTo: end) { rows.append(row) }
      }
    }
    return Self.merged(rows)
  }
}
