import WitanEvents
import WitanText
import Witan

/// Reads events from a database that may still be written to.
final class EventTableReader: EventSource {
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
  private var damage: Diagnostic?

  init(_ path: String, matching filters: [EventFilter]) throws(Diagnostic) {
    self.path = path
    self.filters = filters
    table = try EventTable(path)
    end = filters.map { $0.times?.upperBound ?? Micros(.max) }.max() ?? 0
    let start: Micros = filters.map { $0.times?.lowerBound ?? 0 }.min() ?? 0
    latest = start > 0 ? try table.lastID(at: start - 1) : 0
  }

  func next() throws(Diagnostic) -> [Event] {
    do throws(Diagnostic) {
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
  private func hasMore() throws(Diagnostic) -> Bool {
    guard damage == nil, let time = try table.time(after: latest) else { return false }
    return time <= end
  }

  /// Check the end first: it is written together with the last events.
  var isOver: Bool { (try? table.ended()) != nil && (try? hasMore()) != true }

  var command: String? { table.command }

  var shortfall: String? {
    let name = path.quotedPath
    let known = Human.count(latest)
    if table.isCut { return "\(name) was cut short; the \(known) events that are left are whole" }
    if let damage { return "\(name) is damaged after \(known) events: \(damage.problem)" }
    do throws(Diagnostic) {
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
