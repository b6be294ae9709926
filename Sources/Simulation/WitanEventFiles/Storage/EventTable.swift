import Witan
import WitanEvents
import WitanText

/// A database of events, opened for reading. Another process may still write to it.
package final class EventTable {
  /// An event with its row number; rows are numbered from one in the order of time.
  package struct Row {
    package let id: Int64
    package let event: Event
  }

  private let database: SQLite

  /// Whether the last error came from waiting too long for the writer.
  var wasBusy: Bool { database.wasBusy }

  package init(_ path: String) throws(WitanError) {
    guard try EventSchema.isFormat(of: path) else {
      throw WitanError(
        path, problem: "it isn't a database of events",
        remedy: "give a .sqlite file that witan wrote with --events")
    }
    database = try SQLite(path: path, isReadOnly: true)
    var version: Int64 = 0
    var tables = 0
    try database.run("PRAGMA user_version") { version = $0.integer(0) }
    guard version == EventSchema.version else {
      throw database.unreadable("its format is version \(version), not \(EventSchema.version)")
    }
    // Refuse a view of the same name: a crafted one could produce rows without end.
    try database.run(
      "SELECT 1 FROM sqlite_schema WHERE name IN ('log', 'recording') AND rootpage > 0"
    ) { _ in tables += 1 }
    guard tables == 2 else { throw database.unreadable("it lacks the tables of events") }
  }

  /// The integer that a statement returns, if any.
  private func number(
    _ statement: StaticString, _ value: Int64? = nil
  ) throws(WitanError) -> Int64? {
    var number: Int64?
    try database.run(statement, value.map { [.integer($0)] } ?? []) { number = $0.whole(0) }
    return number
  }

  /// The number of the last event; zero if there is none.
  package func lastID() throws(WitanError) -> Int64 { try number("SELECT max(id) FROM log") ?? 0 }

  /// The number of events when the recording ended; nil if it hasn't.
  func ended() throws(WitanError) -> Int64? { try number("SELECT ended FROM recording") }

  /// The command that produces the same events again, if it was recorded.
  var command: String? {
    var command: String?
    try? database.run("SELECT command FROM recording") { command = $0.text(0) }
    return command
  }

  /// The time of the first event after an event.
  func time(after id: Int64) throws(WitanError) -> Micros? {
    try number("SELECT time_us FROM log WHERE id > ?1 ORDER BY id LIMIT 1", id).map {
      Micros(UInt64(bitPattern: $0))
    }
  }

  /// The number of the last event at or before a time; zero if there is none.
  package func lastID(at time: Micros) throws(WitanError) -> Int64 {
    var low = Int64(0)
    var high = try lastID()
    while low < high {
      let middle = low + (high - low) / 2
      if let next = try self.time(after: middle), next <= time {
        low = middle + 1
      } else {
        high = middle
      }
    }
    return low
  }
}

extension EventTable {
  /// Matching events among the next `count` ones after `id`, and the number of the last event that
  /// was examined: where the file is damaged, the last readable one.
  package func events(
    after id: Int64, count: Int64, matching filters: [EventFilter]
  ) throws(WitanError) -> (events: [Row], last: Int64) {
    var end = Int64.max
    var receiver = Int64?.none
    var isBounded = false
    // A damaged file has no known end. Its events are read one by one, as far as they go.
    if let newest = try? lastID(),
      let next = try number("SELECT id FROM log WHERE id > ?1 ORDER BY id LIMIT 1", id),
      next <= newest
    {
      end = newest - next < count ? newest : next + count - 1
      receiver = filters.receiver
      isBounded = true
    }
    let rows = try database.statement(
      """
      SELECT id, time_us, kind, slot, actor, subject, value, detail, extra, fields FROM log
      WHERE id > ?1 AND id <= ?2 AND (?3 IS NULL OR kind NOT BETWEEN 48 AND 55 AND kind NOT IN (79, 80)
        OR subject = ?3 OR actor = ?3)
      ORDER BY id LIMIT ?4
      """)
    // Ends the read transaction, so that the next query sees new events.
    defer { rows.reset() }
    for (index, value) in [id, end, receiver, count].enumerated() {
      rows.bind(value, at: Int32(index + 1))
    }
    var events = [Row]()
    var last = id
    do throws(WitanError) {
      while let row = try rows.next() {
        let event = try EventSchema.event(row, of: database)
        last = row.integer(0)
        if filters.contains(event) { events.append(Row(id: last, event: event)) }
      }
    } catch {
      guard error.cause == .damage, last > id else { throw error }
      return (events, last)
    }
    return (events, isBounded ? end : last)
  }

  /// The events in a range that match any of the filters.
  package func events(
    in range: ClosedRange<Int64>, matching filters: [EventFilter]
  ) throws(WitanError) -> [Row] {
    try events(after: range.lowerBound - 1, count: Int64(range.count), matching: filters).events
      .filter { $0.id <= range.upperBound }
  }

  /// The events in a range that match a filter, looked up by kind. Messages aren't in that index.
  package func indexedEvents(
    in range: ClosedRange<Int64>, matching filter: EventFilter, limit: Int = .max
  ) throws(WitanError) -> [Row] {
    var events: [Row] = []
    for kind in filter.kinds.members {
      let rows = try database.statement(
        """
        SELECT id, time_us, kind, slot, actor, subject, value, detail, extra, fields FROM log
        WHERE kind = ?1 AND kind NOT BETWEEN 48 AND 55 AND kind NOT IN (79, 80) AND id BETWEEN ?2 AND ?3
        ORDER BY id DESC
        """)
      defer { rows.reset() }
      rows.bind(Int64(kind.rawValue), at: 1)
      rows.bind(range.lowerBound, at: 2)
      rows.bind(range.upperBound, at: 3)
      var found: [Row] = []
      while found.count < limit, let row = try rows.next() {
        let event = try EventSchema.event(row, of: database)
        if filter.contains(event) { found.append(Row(id: row.integer(0), event: event)) }
      }
      events += found
    }
    return events.sorted { $0.id < $1.id }
  }

  /// The last matching event up to an event.
  package func last(_ filter: EventFilter, upTo id: Int64) throws(WitanError) -> Row? {
    guard id > 0 else { return nil }
    return try indexedEvents(in: 1...id, matching: filter, limit: 1).last
  }

  /// Events that were found by several queries, in order and without duplicates.
  package static func merged(_ rows: [Row]) -> [Event] {
    let rows = rows.sorted { $0.id < $1.id }
    return rows.indices.filter { $0 == 0 || rows[$0].id != rows[$0 - 1].id }.map { rows[$0].event }
  }
}

extension [EventFilter] {
  /// The only receiver whose messages match: −1 if no messages match, nil if those of several do.
  fileprivate var receiver: Int64? {
    let receivers = Set(filter { !$0.kinds.intersection(.arrivals).isEmpty }.map(\.node))
    guard let receiver = receivers.first else { return -1 }
    return receivers.count == 1 ? receiver.map { Int64($0.rawValue) } : nil
  }
}
