import Witan
import WitanEvents
import WitanText

/// Writes events to a file in any `EventFormat`.
///
/// ```swift
/// let writer = try EventWriter(path: "run.sqlite", of: .rollup)
/// try run.complete { writer.write($0) }
/// try writer.finish()
/// ```
/// The first error is kept and thrown by ``finish()``, so that a simulation needn't stop for it.
public final class EventWriter {
  public private(set) var count = 0
  /// The first error. Nothing is written after it.
  public private(set) var failure: WitanError?
  private let path: String
  private let catalogue: EventCatalogue
  /// Nil after the end.
  private var target: (any EventTarget)?
  private var latest: Micros = 0

  /// Creates a file, replacing a file of events at the same path. Refuses to replace any other
  /// file, and one that is being written. The format follows from the extension unless it is given.
  /// `catalogue` must have all kinds that are written. `command` is recorded in a database.
  public init(
    path: String, of catalogue: EventCatalogue = .replicas, as format: EventFormat? = nil,
    command: String? = nil
  ) throws(WitanError) {
    self.path = path
    self.catalogue = catalogue
    let format = if let format { format } else { try EventFormat(of: path) }
    let file = try ClaimedFile(path) { () throws(WitanError) in try Self.check(path) }
    target =
      switch format {
      case .sqlite: try EventTableWriter(file, of: catalogue, command: command)
      case .jsonLines, .csv: EventTextWriter(file, as: format, of: catalogue)
      }
  }

  /// Refuses to overwrite a file that isn't a log of events.
  private static func check(_ path: String) throws(WitanError) {
    guard try !EventSchema.isFormat(of: path) else { return }
    let start = try SQLite.peek(at: path, count: 100)
    guard EventLines.isStart(String(decoding: start, as: UTF8.self)) else {
      throw WitanError(
        path, problem: "it isn't a file of events", remedy: "give another name")
    }
  }

  /// Appends events in the order of time.
  public func write(_ events: ArraySlice<Event>) {
    guard failure == nil else { return }
    do throws(WitanError) {
      for event in events {
        guard event.time >= latest else {
          throw WitanError(
            path, problem: "an event at \(event.time) came after one at \(latest)",
            remedy: "sort events before they are written")
        }
        guard catalogue.contains(event.kind) else {
          throw WitanError(
            path, problem: "the writer's catalogue lacks the kind \(event.kind.rawValue)",
            remedy: "give the writer the catalogue of the study that made the events")
        }
        latest = event.time
      }
      try target?.write(events)
      count += events.count
    } catch { failure = error }
  }

  /// Writes buffered events, so that processes that follow the file see them.
  public func flush() {
    guard failure == nil else { return }
    do throws(WitanError) { try target?.flush() } catch { failure = error }
  }

  /// Writes buffered events and closes the file. Throws if an event couldn't be written.
  public func finish() throws(WitanError) {
    if let failure { throw failure }
    defer { target = nil }
    try target?.finish()
  }
}

protocol EventTarget: AnyObject {
  func write(_ events: ArraySlice<Event>) throws(WitanError)
  func flush() throws(WitanError)
  func finish() throws(WitanError)
}
