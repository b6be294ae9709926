import WitanEvents
import WitanText
import CSQLite
import Glibc
import Witan

/// Writes events to a database, thousands in a transaction.
final class EventTableWriter: EventTarget {
  private let path: String
  private var database: SQLite
  private let names = KindNames.all
  private var count: Int64 = 0
  private var isOpen = false
  /// Bounds the memory of a transaction.
  private static let transactionLimit: Int64 = 1 << 16

  init(_ path: String, command: String?) throws(Diagnostic) {
    self.path = path
    try Self.clear(path)
    do throws(SQLite.Failure) {
      database = try SQLite(path: path, isReadOnly: false)
      try EventSchema.prepare(database)
      if let command { try database.run("UPDATE recording SET command = ?1", [.text(command)]) }
    } catch { throw Diagnostic(path, error) }
  }

  private static func clear(_ path: String) throws(Diagnostic) {
    var status = stat()
    guard stat(path, &status) == 0, status.st_size > 0 else { return }
    for ending in ["", "-wal", "-shm", "-journal"] where unlink(path + ending) != 0 {
      guard errno == ENOENT else { throw Diagnostic(path, cannot: "replace", code: errno) }
    }
  }

  func write(_ events: ArraySlice<Event>) throws(Diagnostic) {
    do throws(SQLite.Failure) {
      let insert = try database.statement(
        "INSERT INTO log VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)")
      for event in events {
        if !isOpen { try database.run("BEGIN IMMEDIATE") }
        isOpen = true
        count += 1
        try put(event, insert)
        if count % Self.transactionLimit == 0 { try commit() }
      }
    } catch { throw Diagnostic(path, error) }
  }

  private func put(_ event: Event, _ insert: SQLite.Statement) throws(SQLite.Failure) {
    let needed = names.needed[Int(event.kind.rawValue)]
    func shows(_ field: EventField, _ number: UInt64) -> Int64? {
      number != 0 || needed & field.bit != 0 ? Int64(bitPattern: number) : nil
    }
    insert.bind(count, at: 1)
    insert.bind(Int64(bitPattern: event.time.rawValue), at: 2)
    insert.bind(event.slot == Event.noSlot ? nil : Int64(event.slot), at: 3)
    insert.bind(Int64(event.kind.rawValue), at: 4)
    insert.bind(event.actor == .nobody ? nil : Int64(event.actor.rawValue), at: 5)
    insert.bind(event.subject == .nobody ? nil : Int64(event.subject.rawValue), at: 6)
    insert.bind(shows(.value, event.value), at: 7)
    insert.bind(shows(.detail, UInt64(event.detail)), at: 8)
    insert.bind(shows(.hops, UInt64(event.hops)), at: 9)
    _ = try insert.next()
    insert.reset()
  }

  private func commit() throws(SQLite.Failure) {
    guard isOpen else { return }
    isOpen = false
    try database.run("COMMIT")
  }

  func flush() throws(Diagnostic) {
    do throws(SQLite.Failure) { try commit() } catch { throw Diagnostic(path, error) }
  }

  func finish() throws(Diagnostic) {
    do throws(SQLite.Failure) {
      if !isOpen { try database.run("BEGIN IMMEDIATE") }
      isOpen = true
      try database.run("UPDATE recording SET ended = ?1", [.integer(count)])
      try commit()
      // Merge the WAL file, so that a single file is left that can be copied and read from
      // read-only media. A process that still follows the file prevents the second step, but not
      // the first.
      try? database.run("PRAGMA wal_checkpoint(TRUNCATE)")
      try? database.run("PRAGMA journal_mode = DELETE")
    } catch { throw Diagnostic(path, error) }
  }
}

extension Diagnostic {
  init(_ path: String, _ failure: SQLite.Failure) {
    // SQL errors mean that tables are missing or have other columns.
    let isContent =
      failure.isDamage || [SQLITE_MISMATCH, SQLITE_ERROR].contains(failure.code & 0xff)
    self.init(
      path, problem: failure.isDamage ? "it is damaged: \(failure.text)" : failure.text,
      remedy: isContent
        ? "read it with the version that wrote it, or record it again"
        : "see whether there is room, and try again",
      cause: failure.isDamage ? .damage : isContent ? .input : .environment)
  }
}
