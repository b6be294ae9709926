import CSQLite

/// As much of SQLite as this server needs.
final class Database {
  struct SQLiteError: Error { let message: String }

  private var handle: OpaquePointer?

  init(path: String) throws {
    try check(sqlite3_open(path, &handle))
    sqlite3_busy_timeout(handle, 60_000)
    try run("PRAGMA journal_mode = WAL")
  }

  deinit { sqlite3_close(handle) }

  /// Runs a statement, and returns its first value as a number.
  @discardableResult
  func run(_ sql: String, _ arguments: String...) throws -> Int {
    var statement: OpaquePointer?
    try check(sqlite3_prepare_v2(handle, sql, -1, &statement, nil))
    defer { sqlite3_finalize(statement) }
    let copy = unsafeBitCast(-1, to: sqlite3_destructor_type.self)
    for (index, text) in zip(Int32(1)..., arguments) {
      try check(sqlite3_bind_text(statement, index, text, Int32(text.utf8.count), copy))
    }
    let code = sqlite3_step(statement)
    try check(code)
    return code == SQLITE_ROW ? Int(sqlite3_column_int64(statement, 0)) : 0
  }

  private func check(_ code: Int32) throws {
    guard ![SQLITE_OK, SQLITE_ROW, SQLITE_DONE].contains(code) else { return }
    throw SQLiteError(message: String(cString: sqlite3_errmsg(handle)))
  }
}
