import Witan
import WitanEventFiles
import WitanEvents
import WitanRollupEvents
import WitanText

extension ValidatorView {
  /// Restores a validator's view at a time from a file of events. A database reads only the events
  /// that matter, however long its history is.
  public init(
    of validator: NodeID, at time: Micros, in path: String, memory: UInt32 = Self.usualMemory
  ) throws(WitanError) {
    self.init(of: validator, memory: memory)
    add(contentsOf: try EventTable(path).memories(of: validator, at: time, memory: memory))
  }
}

extension EventTable {
  /// The events that determine a validator's view at a time.
  fileprivate func memories(
    of validator: NodeID, at time: Micros, memory: UInt32
  ) throws(WitanError) -> [Event] {
    let end = try lastID(at: time)
    var rows: [Row] = []
    // The heads of the chains matter now, and when the validator last came online or went offline.
    var instants = [end]
    let changes = EventFilter([.nodeOnline, .nodeOffline], node: validator)
    while instants.count < 3, let change = try last(changes, upTo: instants[instants.count - 1]) {
      rows.append(change)
      instants.append(change.id - 1)
    }
    for instant in instants {
      for kind in [EventKind.pendingBlock, .provenBlock, .finalisedBlock] {
        if let tip = try last(EventFilter([kind]), upTo: instant) { rows.append(tip) }
      }
    }
    for filter in [EventFilter([.partitionChanged]), EventFilter([.nodeSynced], node: validator)] {
      if let row = try last(filter, upTo: end) { rows.append(row) }
    }
    rows += try slots(upTo: end, of: validator, memory: memory)
    return Self.merged(rows)
  }

  /// The last slots as the validator saw them, with the committees of their epochs.
  private func slots(
    upTo end: Int64, of validator: NodeID, memory: UInt32
  ) throws(WitanError) -> [Row] {
    guard let slot = try last(EventFilter([.slotStart]), upTo: end)?.event.slot else { return [] }
    let first = slot - min(slot, memory - 1)
    let start = try last(EventFilter([.slotStart], slots: first...first), upTo: end)?.id ?? 1
    let epoch = try last(EventFilter([.epochStart]), upTo: start)
    let shared: EventKinds = [
      .epochStart, .committeeMember, .slotStart, .proposerAssigned, .pendingBlock, .attestationOnL1,
    ]
    let slots = first...(Event.noSlot - 1)
    let range = (epoch?.id ?? start)...max(end, start)
    let all = min(epoch?.event.slot ?? first, first)...slots.upperBound
    return try indexedEvents(in: range, matching: EventFilter(shared, slots: all))
      + events(in: range, matching: [EventFilter(slots: slots, node: validator)])
  }
}
