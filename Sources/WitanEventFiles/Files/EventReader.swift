import WitanEvents
import WitanText
import Witan

/// Reads events from a file in any ``EventFormat``, in batches. The file may still be written to.
///
/// ```swift
/// let reader = try EventReader(path: "run.sqlite")
/// while case let events = try reader.next(), !events.isEmpty { … }
/// ```
public final class EventReader {
  private let source: any EventSource
  private let path: String
  private let filters: [EventFilter]
  /// Later events can't match.
  private let end: Micros
  private var latest: Micros = 0
  private var hasSeenEnd = false

  /// Opens a file for the events that match any of the filters.
  public init(
    path: String, matching filters: [EventFilter] = [EventFilter()]
  ) throws(Diagnostic) {
    self.path = path
    self.filters = filters
    end = filters.map { $0.times?.upperBound ?? Micros(.max) }.max() ?? 0
    source =
      switch try EventFormat(of: path) {
      case .sqlite: try EventTableReader(path, matching: filters)
      case .jsonLines: try EventTextReader(path, isJSON: true)
      case .csv: try EventTextReader(path, isJSON: false)
      }
  }

  /// The next batch; empty at the end. To follow a file that grows, call it again later.
  public func next() throws(Diagnostic) -> [Event] {
    var events: [Event] = []
    repeat {
      events = latest <= end ? try source.next() : []
      guard !events.isEmpty else { return [] }
      try check(events)
      // A database has applied the filters already.
      if !(source is EventTableReader) { events.removeAll { !filters.contains($0) } }
    } while events.isEmpty
    return events
  }

  private func check(_ events: [Event]) throws(Diagnostic) {
    for event in events {
      guard event.time >= latest else {
        throw Diagnostic(
          path,
          problem: "its events aren't in order: one at \(latest) comes before one at \(event.time)",
          remedy: "sort them by their time")
      }
      latest = event.time
      if event.kind == .simulationEnd { hasSeenEnd = true }
    }
  }

  /// Whether the recording is complete and all of it was read.
  public var isOver: Bool { hasSeenEnd || source.isOver }

  /// The command that produces the same events again, if it was recorded.
  public var command: String? { source.command }

  /// A sentence about events that are missing after those that were read; nil for a complete file.
  public var shortfall: String? { source.shortfall }
}

protocol EventSource: AnyObject {
  func next() throws(Diagnostic) -> [Event]
  var isOver: Bool { get }
  var shortfall: String? { get }
  var command: String? { get }
}

extension EventSource {
  var command: String? { nil }
}

extension EventLog {
  /// Reads all events of a file in any ``EventFormat``. If the file was cut short, ``shortfall``
  /// says so.
  public init(contentsOf path: String) throws(Diagnostic) {
    self.init()
    let reader = try EventReader(path: path)
    while case let events = try reader.next(), !events.isEmpty { append(contentsOf: events) }
    shortfall = reader.shortfall
  }
}

extension InactivityWatch {
  /// Reads the events that were added to a file since the last call.
  public mutating func take(_ reader: EventReader) throws(Diagnostic) {
    while case let events = try reader.next(), !events.isEmpty { take(events[...]) }
  }
}
