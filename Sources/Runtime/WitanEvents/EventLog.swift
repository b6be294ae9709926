/// Events in memory, in order.
public struct EventLog: Sendable, RandomAccessCollection {
  private var events: [Event] = []
  /// A sentence about events that are missing from the file; nil for a complete log.
  public package(set) var shortfall: String?

  public init() {}

  /// Appends events that are later than all others in the log.
  public mutating func append(contentsOf later: some Sequence<Event>) { events += later }

  public var startIndex: Int { 0 }
  public var endIndex: Int { events.count }
  public subscript(index: Int) -> Event { events[index] }
}
