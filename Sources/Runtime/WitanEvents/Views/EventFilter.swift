import Witan

/// Conditions for events. A nil condition matches all events.
public struct EventFilter: Hashable, Sendable {
  public var kinds: EventKinds
  /// Excludes events outside any slot.
  public var slots: ClosedRange<UInt32>?
  /// A node that takes part in the event: see ``Event/concerns(_:)``.
  public var node: NodeID?
  public var times: ClosedRange<Micros>?

  public init(
    _ kinds: EventKinds = .all, slots: ClosedRange<UInt32>? = nil, node: NodeID? = nil,
    times: ClosedRange<Micros>? = nil
  ) {
    self.kinds = kinds
    self.slots = slots
    self.node = node
    self.times = times
  }

  public func contains(_ event: Event) -> Bool {
    guard kinds.contains(event.kind) else { return false }
    if let node, !event.concerns(node) { return false }
    if let slots, event.slot == Event.noSlot || !slots.contains(event.slot) { return false }
    return times?.contains(event.time) ?? true
  }
}

extension Event {
  /// Whether a node takes part in an event. Messages concern only their receiver, and a finding
  /// only the node that made it.
  public func concerns(_ node: NodeID) -> Bool {
    if EventKinds.arrivals.contains(kind) { return receiver == node }
    return actor == node || subject == node && !EventKinds.findings.contains(kind)
  }

  /// The receiver of a message. Replicas record messages as actors, validators as subjects.
  var receiver: NodeID { kind.isOfReplicas ? actor : subject }
}

extension [EventFilter] {
  public func contains(_ event: Event) -> Bool { contains { $0.contains(event) } }
}
