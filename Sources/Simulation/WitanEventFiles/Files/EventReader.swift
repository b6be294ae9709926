import Witan
import WitanEvents
import WitanText

/// Reads events from a `.sqlite` file, in batches. The file may still be written to.
///
/// ```swift
/// let reader = try EventReader(path: "run.sqlite")
/// while case let events = try reader.next(), !events.isEmpty { … }
/// ```
public final class EventReader {
  private let path: String
  private let table: EventTable
  private let filters: [EventFilter]
  /// Later events can't match.
  private let end: Micros
  /// The number of the last event that was examined.
  private var latest: Int64
  /// The number of events examined at a time: few at first, in case the caller needs no more.
  private var stride: Int64 = 256
  /// The error after which nothing more can be read.
  private var damage: WitanError?
  /// The time of the last event that was returned.
  private var time: Micros = 0

  /// Opens a file for the events that match any of the filters.
  public init(
    path: String, matching filters: [EventFilter] = [EventFilter()]
  ) throws(WitanError) {
    self.path = path
    self.filters = filters
    table = try EventTable(path)
    end = filters.map { $0.times?.upperBound ?? Micros(.max) }.max() ?? 0
    let start: Micros = filters.map { $0.times?.lowerBound ?? 0 }.min() ?? 0
    latest = start > 0 ? try table.lastID(at: start - 1) : 0
  }

  /// The next batch; empty at the end. To follow a file that grows, call it again later.
  public func next() throws(WitanError) -> [Event] {
    let events = try nextBatch()
    for event in events {
      guard event.time >= time else {
        throw WitanError(
          path,
          problem: "its events aren't in order: one at \(time) comes before one at \(event.time)",
          remedy: "sort them by their time")
      }
      time = event.time
    }
    return events
  }

  /// The same for a file that is being written. While its writer has it locked, there are no events
  /// yet.
  package func nextUnlessBusy() throws(WitanError) -> [Event] {
    do { return try next() } catch {
      guard table.wasBusy, error.cause == .environment else { throw error }
      return []
    }
  }

  private func nextBatch() throws(WitanError) -> [Event] {
    do throws(WitanError) {
      while try hasMore() {
        let events: [EventTable.Row]
        (events, latest) = try table.events(after: latest, count: stride, matching: filters)
        stride = 1 << 14
        if !events.isEmpty { return events.map(\.event) }
      }
    } catch {
      guard error.cause == .damage, latest > 0 else { throw error }
      damage = error
    }
    return []
  }

  /// Whether there are unread events that may match.
  private func hasMore() throws(WitanError) -> Bool {
    guard damage == nil, let next = try table.time(after: latest) else { return false }
    return next <= end
  }

  /// Whether the recording is complete and all of it was read.
  public var isOver: Bool {
    // The end is checked first: it is written together with the last events.
    (try? table.ended()) != nil && (try? hasMore()) != true
  }

  /// The command that produces the same events again, if it was recorded.
  public var command: String? { table.command }

  /// A sentence about events that are missing after those that were read; nil for a complete file.
  public var shortfall: String? {
    let name = path.quotedPath
    let known = Human.count(latest)
    if let damage { return "\(name) is damaged after \(known) events: \(damage.problem)" }
    do throws(WitanError) {
      let count = try table.lastID()
      guard let ended = try table.ended() else {
        return
          "\(name) is still written to, or was left unfinished; it has \(Human.count(count)) events"
      }
      return ended == count
        ? nil : "\(name) has \(Human.count(count)) of \(Human.count(ended)) events"
    } catch { return "\(name) is damaged: \(error.problem)" }
  }
}

extension EventLog {
  /// Reads all events of a `.sqlite` file. If some are missing, `shortfall`
  /// says so.
  public init(contentsOf path: String) throws(WitanError) {
    self.init()
    let reader = try EventReader(path: path)
    while case let events = try reader.next(), !events.isEmpty { append(contentsOf: events) }
    shortfall = reader.shortfall
  }
}
