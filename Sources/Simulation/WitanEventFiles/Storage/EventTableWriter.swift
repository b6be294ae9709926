import CWitanSystem
import WitanEvents
import WitanText

/// Writes events to a database, in batches that readers see at once.
final class EventTableWriter: EventTarget {
  private let catalogue: EventCatalogue
  /// Keeps other writers away.
  private let file: ClaimedFile
  private let database: SQLite
  private var pending: [Event] = []
  private var count: Int64 = 0
  /// The first batches are small, so that a reader sees the start of a slow run.
  private var nextBatch = 1 << 12

  private static let batch = 1 << 16

  init(_ file: ClaimedFile, of catalogue: EventCatalogue, command: String?) throws(WitanError) {
    self.file = file
    for ending in ["-wal", "-shm", "-journal"] { witan_unlink(file.path + ending) }
    database = try SQLite(path: file.path, isReadOnly: false)
    self.catalogue = catalogue
    try EventSchema.prepare(database, for: catalogue, command: command)
  }

  func write(_ events: ArraySlice<Event>) throws(WitanError) {
    pending += events
    guard pending.count >= nextBatch else { return }
    try flush()
    nextBatch = pending.count + min(Self.batch, Int(count) + pending.count)
  }

  /// A reader that is busy delays the batch, but not the run.
  func flush() throws(WitanError) {
    do throws(WitanError) {
      try database.run("PRAGMA busy_timeout = 100")
      try commit(isLast: false)
    } catch { if !database.wasBusy { throw error } }
  }

  func finish() throws(WitanError) {
    try database.run("PRAGMA busy_timeout = 600000")
    try commit(isLast: true)
  }

  private func commit(isLast: Bool) throws(WitanError) {
    try database.run("BEGIN EXCLUSIVE")
    let insert = try database.statement(
      "INSERT INTO log VALUES (NULL, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)")
    for event in pending {
      defer { insert.reset() }
      let cells = event.cells(of: catalogue[event.kind])
      insert.bind(Int64(bitPattern: event.time.rawValue), at: 1)
      insert.bind(event.sequence.map { Int64(bitPattern: $0.rawValue) }, at: 2)
      insert.bind(Int64(event.kind.rawValue), at: 3)
      insert.bind(event.actor == .noNode ? nil : Int64(event.actor.rawValue), at: 4)
      insert.bind(event.subject == .noNode ? nil : Int64(event.subject.rawValue), at: 5)
      insert.bind(cells.value.map { Int64(bitPattern: $0) }, at: 6)
      insert.bind(cells.detail.map { Int64($0) }, at: 7)
      insert.bind(cells.extra.map { Int64(bitPattern: $0) }, at: 8)
      try insert.bind(text: event.fieldsText, at: 9)
      _ = try insert.next()
    }
    count += Int64(pending.count)
    pending.removeAll(keepingCapacity: true)
    if isLast { try database.run("UPDATE recording SET ended = ?1", [.integer(count)]) }
    try database.run("COMMIT")
  }
}
