import Witan

/// The number of events by kind, and the time that they cover.
package struct EventTally: EventView {
  package private(set) var count = 0
  package private(set) var first: Micros?
  package private(set) var last: Micros?
  /// By raw value of the kind.
  private var counts = [Int](repeating: 0, count: 256)

  package init() {}

  package subscript(kind: EventKind) -> Int { counts[Int(kind.rawValue)] }

  /// The kinds that occurred, by raw value.
  package var kinds: [EventKind] { EventKinds.all.members.filter { self[$0] > 0 } }

  package mutating func add(_ event: Event) {
    count += 1
    counts[Int(event.kind.rawValue)] += 1
    first = first ?? event.time
    last = event.time
  }
}
