import Witan

/// The number of events by kind, and the time that they cover.
public struct EventTally: EventView {
  public private(set) var count = 0
  public private(set) var first: Micros?
  public private(set) var last: Micros?
  /// By raw value of the kind.
  private var counts = [Int](repeating: 0, count: 256)

  public init() {}

  public subscript(kind: EventKind) -> Int { counts[Int(kind.rawValue)] }

  /// The kinds that occurred, by raw value.
  public var kinds: [EventKind] { EventKind.allCases.filter { self[$0] > 0 } }

  public mutating func add(_ event: Event) {
    count += 1
    counts[Int(event.kind.rawValue)] += 1
    first = first ?? event.time
    last = event.time
  }
}
