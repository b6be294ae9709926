import WitanEvents
import WitanText
import Witan

/// The view and the state of each replica over time.
struct ViewTimeline: EventView {
  /// A view change, from the first suspicion to the first decision in the new view.
  struct Change: Sendable {
    let epoch: UInt64
    let view: UInt16
    let leader: ReplicaID
    let start: Micros
    fileprivate(set) var opened: Micros?
    fileprivate(set) var decided: Micros?
  }

  /// The present state of a replica.
  private struct Stay: Sendable {
    var since: Micros
    var view: UInt64 = 0
    var leader: ReplicaID?
    var isOpen = true
    var isUp = true

    /// Successive views have different colours.
    var kind: Int { !isUp ? 3 : !isOpen ? 1 : view % 2 == 0 ? 0 : 2 }
  }

  private static let kinds = [
    "in view 0, 2, 4, …", "waits for a view", "in view 1, 3, 5, …", "down",
    "proved a fault",
  ]
  /// A larger chart isn't readable.
  private static let most = (machines: 48, entries: 2_000, changes: 1_000)

  /// View changes in the order of their start.
  private(set) var changes: [Change] = []
  private var stays: [NodeID: Stay] = [:]
  private var entries: [LaneChart.Entry] = []
  private var epochs: [NodeID: UInt64] = [:]
  private var end: Micros = 0
  private var isCut = false

  mutating func add(_ event: Event) {
    end = max(end, event.time)
    switch event.kind {
    case .machinePresent where stays.count < Self.most.machines:
      stays[event.actor] = Stay(since: event.time)
    case .machineStarted, .machineResumed: change(event) { $0.isUp = true }
    case .machineDied, .machineHalted: change(event) { $0.isUp = false }
    case .epochEntered: epochs[event.actor] = event.value
    case .viewAwaited: change(event) { ($0.view, $0.isOpen) = (event.value, false) }
    case .viewEntered:
      change(event) { ($0.view, $0.isOpen, $0.leader) = (event.value, true, event.subject.replica) }
      record(event) { $0.opened = $0.opened ?? event.time }
    case .leaderSuspected: suspect(event)
    case .decided: record(event) { $0.decided = $0.decided ?? event.time }
    case .faultProved: mark(event)
    default: return
    }
  }

  private mutating func change(_ event: Event, _ body: (inout Stay) -> Void) {
    guard let before = stays[event.actor] else { return }
    var after = before
    body(&after)
    guard after.kind != before.kind || after.view != before.view else {
      stays[event.actor] = after
      return
    }
    if event.time > before.since { add(entry(event.actor, before, until: event.time)) }
    after.since = event.time
    stays[event.actor] = after
  }

  private func entry(_ machine: NodeID, _ stay: Stay, until: Micros) -> LaneChart.Entry {
    let leader = stay.leader.map { " under \($0)" } ?? ""
    let text =
      !stay.isUp
      ? "down" : stay.isOpen ? "view \(stay.view)\(leader)" : "waits for view \(stay.view)"
    return .init(
      lane: Int(machine.rawValue), from: stay.since.inSeconds,
      until: until.inSeconds, kind: stay.kind,
      tip: "\(text), from \(Human.time(stay.since)) to \(Human.time(until))")
  }

  private mutating func mark(_ event: Event) {
    guard stays[event.actor] != nil else { return }
    add(
      .init(
        lane: Int(event.actor.rawValue), from: event.time.inSeconds, kind: 4,
        tip: "\(event.subject.replica) \(event.faultDescription)"))
  }

  private mutating func add(_ entry: LaneChart.Entry) {
    if entries.count < Self.most.entries { entries.append(entry) } else { isCut = true }
  }

  // MARK: View changes

  private mutating func suspect(_ event: Event) {
    let epoch = epochs[event.actor] ?? 0
    guard changes.count < Self.most.changes,
      !changes.contains(where: { $0.epoch == epoch && $0.view == event.hops })
    else { return }
    changes.append(
      Change(epoch: epoch, view: event.hops, leader: event.subject.replica, start: event.time))
  }

  /// Updates the change to the event's view.
  private mutating func record(_ event: Event, _ body: (inout Change) -> Void) {
    let view = event.kind == .decided ? UInt64(event.hops) : event.value
    let epoch = epochs[event.actor] ?? 0
    guard view > 0,
      let index = changes.lastIndex(where: { $0.epoch == epoch && UInt64($0.view) == view })
    else { return }
    body(&changes[index])
  }

  // MARK: Chart

  func chart(_ roster: ReplicaRoster) -> LaneChart {
    let machines = stays.keys.sorted()
    let open =
      isCut
      ? []
      : machines.compactMap { machine in
        stays[machine].flatMap { $0.since < end ? entry(machine, $0, until: end) : nil }
      }
    let lanes = Dictionary(
      uniqueKeysWithValues: machines.enumerated().map { (Int($1.rawValue), $0) })
    // Events are drawn over intervals.
    let all = (entries + open).sorted { $0.until != nil && $1.until == nil }
    var notes: [String] = []
    if machines.count < roster.machines.count {
      notes.append("Shows \(machines.count) of \(roster.machines.count) replicas.")
    }
    if isCut { notes.append("Shows the first \(Human.count(entries.count)) changes.") }
    return LaneChart(
      title: "Views", note: notes.joined(separator: " "),
      x: Axis("seconds since the start"), lanes: machines.map { roster.label(of: $0) },
      kinds: Self.kinds,
      entries: all.map { entry in
        var entry = entry
        entry.lane = lanes[entry.lane] ?? 0
        return entry
      })
  }
}
