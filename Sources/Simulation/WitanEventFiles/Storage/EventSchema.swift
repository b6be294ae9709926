import Witan
import WitanEvents
import WitanText

/// The tables of a database of events. `Documentation/Studies/Experiments.md` describes them.
/// Increase `version` with every change.
enum EventSchema {
  /// "WTNE", the application ID by which `file` and Witan recognise the database.
  static let applicationID: Int64 = 0x5754_4e45
  static let version: Int64 = 3

  static func prepare(_ database: SQLite, for catalogue: EventCatalogue, command: String?)
    throws(WitanError)
  {
    try database.run("PRAGMA page_size = 8192")
    try database.run("PRAGMA auto_vacuum = NONE")
    // Like the text formats, the file isn't synced: its command makes it again.
    try database.run("PRAGMA synchronous = OFF")
    try database.run("PRAGMA journal_mode = MEMORY")
    try database.run("BEGIN IMMEDIATE")
    try database.run("PRAGMA application_id = 1465142853")
    try database.run("PRAGMA user_version = 3")
    try database.run(
      """
      CREATE TABLE log (
        id INTEGER PRIMARY KEY, time_us INTEGER NOT NULL, slot INTEGER, kind INTEGER NOT NULL,
        actor INTEGER, subject INTEGER, value INTEGER, detail INTEGER, extra INTEGER, fields TEXT)
      """)
    try database.run(
      """
      CREATE TABLE kinds (
        kind INTEGER PRIMARY KEY, event_type TEXT NOT NULL, value TEXT, detail TEXT, extra TEXT)
      """)
    // Messages are nine of ten events, and aren't worth an index.
    try database.run(
      "CREATE INDEX by_kind ON log (kind) WHERE kind NOT BETWEEN 48 AND 55 AND kind NOT IN (79, 80)"
    )
    try database.run("CREATE TABLE recording (ended INTEGER, command TEXT)")
    try database.run(
      "INSERT INTO recording VALUES (NULL, ?1)", [command.map(SQLite.Value.text) ?? .null])
    try database.run(
      """
      CREATE VIEW events AS
      SELECT log.time_us / 1000.0 AS timestamp_ms, log.slot AS slot, kinds.event_type AS event_type,
        log.actor AS actor, log.subject AS subject, log.value AS value, log.detail AS detail,
        log.extra AS extra, log.fields AS fields
      FROM log JOIN kinds ON kinds.kind = log.kind ORDER BY log.id
      """)
    for kind in catalogue.kinds {
      let layout = catalogue[kind]
      // Unnamed fields are NULL.
      try database.run(
        "INSERT INTO kinds VALUES (?1, ?2, nullif(?3, ''), nullif(?4, ''), nullif(?5, ''))",
        [.integer(Int64(kind.rawValue)), .text(layout.name)]
          + [layout.value, layout.detail, layout.extra].map { .text($0 ?? "") })
    }
    try database.run("COMMIT")
  }

  /// Columns: `id, time_us, kind, slot, actor, subject, value, detail, extra, fields`.
  static func event(_ row: SQLite.Row, of database: SQLite) throws(WitanError) -> Event {
    func number<Number: FixedWidthInteger>(
      _ column: Int32, or nothing: Number
    ) throws(WitanError) -> Number {
      if row.isEmpty(column) { return nothing }
      if let value = row.whole(column).flatMap(Number.init(exactly:)) { return value }
      let name = ["slot", "actor", "subject", "value", "detail", "extra"][Int(column) - 3]
      throw database.unreadable("the \(name) of event \(row.integer(0)) can't be")
    }
    guard let time = row.whole(1), let code = row.whole(2) else {
      throw database.unreadable("event \(row.integer(0)) has no time or no kind")
    }
    guard let kind = UInt8(exactly: code).map(EventKind.init), EventKinds.all.contains(kind) else {
      throw database.unreadable(
        "event \(row.integer(0)) is of kind \(code), which this version of Witan doesn't know")
    }
    let instant = Micros(UInt64(bitPattern: time))
    let actor = NodeID(Int(try number(4, or: NodeID.noNode.rawValue)))
    guard row.isEmpty(9) else {
      guard let event = Event(kind, fields: row.text(9) ?? "", at: instant, by: actor) else {
        throw database.unreadable("the fields of event \(row.integer(0)) aren't those of its kind")
      }
      return event
    }
    var event = Event(
      kind, at: instant, actor: actor,
      subject: NodeID(Int(try number(5, or: NodeID.noNode.rawValue))),
      value: UInt64(bitPattern: try number(6, or: Int64(0))),
      detail: try number(7, or: 0), extra: UInt64(bitPattern: try number(8, or: 0)))
    event.sequence = SequenceNumber(UInt64(bitPattern: try number(3, or: -1)))
    return event
  }

  /// Whether a file begins as a database of events does.
  static func isFormat(of path: String) throws(WitanError) -> Bool {
    let bytes = try SQLite.peek(at: path, count: 72)
    return bytes.starts(with: "SQLite format 3\0".utf8)
      && bytes[68..<72].reduce(0) { $0 << 8 | Int($1) } == Int(applicationID)
  }
}
