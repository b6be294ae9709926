import Witan
import WitanEvents

/// Events in order, with the number of attestations so far: `[33/48]`.
///
/// A validator's timeline has its own actions, the messages that it received, and the events that
/// all nodes know of. The timeline of all validators has everything but messages.
public struct Timeline: Sendable {
  public struct Entry: Hashable, Sendable {
    public let event: Event
    /// The time since the start of the event's slot.
    public let sinceStart: Micros?
    /// The number of attestations to the slot's block so far, if this event is a new one.
    public let attestations: Int?
    /// The size of the committee.
    public let committee: Int
  }

  /// The validator; nil for all of them.
  public let validator: NodeID?
  /// The slots; nil for all events, also those outside any slot.
  public let slots: ClosedRange<UInt32>?
  private var progress = SlotTable<Progress>()
  private var committee = 0

  private struct Progress: Sendable {
    var start: Micros?
    var attesters: Set<NodeID> = []
    var committee: Int
  }

  /// Older slots are forgotten. Attestations that arrive even later are counted from one again.
  private static let memory: UInt32 = 64

  public init(of validator: NodeID? = nil, slots: ClosedRange<UInt32>? = nil) {
    self.validator = validator
    self.slots = slots
  }

  /// Filters for the events that the timeline needs.
  public var sources: [EventFilter] {
    guard let validator else {
      return [EventFilter(.actions, slots: slots), EventFilter([.committeeSelected])]
    }
    return [
      EventFilter(slots: slots, node: validator), EventFilter(.known, slots: slots),
      EventFilter([.committeeSelected]),
    ]
  }

  /// Updates the timeline; returns an entry if the event belongs to it.
  public mutating func add(_ event: Event) -> Entry? {
    if event.kind == .committeeSelected { committee = event.count }
    if let slots, event.slot == Event.noSlot || !slots.contains(event.slot) { return nil }
    if let validator {
      guard event.concerns(validator) || EventKinds.known.contains(event.kind) else { return nil }
    } else {
      guard !EventKinds.arrivals.contains(event.kind) else { return nil }
    }
    guard event.slot != Event.noSlot else {
      return Entry(event: event, sinceStart: nil, attestations: nil, committee: committee)
    }
    if event.kind == .slotStart, event.slot > Self.memory {
      progress.forget(before: event.slot - Self.memory)
    }
    return entry(event, &progress[event.slot, default: Progress(committee: committee)])
  }

  private func entry(_ event: Event, _ progress: inout Progress) -> Entry {
    // The committee is drawn after the first event of a slot and before its start.
    if event.kind == .slotStart {
      progress.start = event.time
      progress.committee = committee
    }
    let isAttestation =
      event.kind == .attestationReceived || event.kind == .attestationCreated
    let isNew = isAttestation && progress.attesters.insert(event.actor).inserted
    return Entry(
      event: event, sinceStart: progress.start.map { event.time - $0 },
      attestations: isNew ? progress.attesters.count : nil, committee: progress.committee)
  }
}
