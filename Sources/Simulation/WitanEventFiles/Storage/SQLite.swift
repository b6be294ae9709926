import CWitanSQLite
import CWitanSystem
import WitanEvents
import WitanText

/// A connection to an SQLite database.
///
/// Thread safety is up to the caller: use the connection from one thread at a time.
package final class SQLite: @unchecked Sendable {
  // Unchecked: a connection may move between threads, and its owner keeps it behind a lock.

  let path: String
  /// Whether the last error was caused by a lock of another connection.
  private(set) var wasBusy = false

  private var handle: OpaquePointer?
  private var statements: [String: OpaquePointer] = [:]

  /// The time that a connection waits for a lock.
  private static let busyMillis: Int32 = 5_000

  package init(path: String, isReadOnly: Bool) throws(WitanError) {
    self.path = path
    let mode = isReadOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
    let code = sqlite3_open_v2(path, &handle, mode | SQLITE_OPEN_NOMUTEX, nil)
    // `deinit` closes the handle even if the initialiser throws.
    guard code == SQLITE_OK else { throw failure(code) }
    sqlite3_busy_timeout(handle, Self.busyMillis)
  }

  deinit {
    for statement in statements.values { sqlite3_finalize(statement) }
    sqlite3_close_v2(handle)
  }

  fileprivate func failure(_ code: Int32) -> WitanError {
    wasBusy = code == SQLITE_BUSY
    let text = handle.flatMap(sqlite3_errmsg).map { String(cString: $0) } ?? "out of memory"
    switch code & 0xff {
    case SQLITE_CORRUPT, SQLITE_NOTADB: return unreadable("it is damaged: \(text)", cause: .damage)
    // SQL errors mean that tables are missing or have other columns.
    case SQLITE_MISMATCH, SQLITE_ERROR: return unreadable(text)
    default:
      return WitanError(
        path, problem: text, remedy: "see whether there is room, and try again", cause: .environment
      )
    }
  }

  /// An error in the content of the database.
  func unreadable(_ problem: String, cause: WitanError.Cause = .input) -> WitanError {
    let remedy = "read it with the version that wrote it, or record it again"
    return WitanError(path, problem: problem, remedy: remedy, cause: cause)
  }

  /// The first bytes of a file between two commits, whatever the file contains.
  ///
  /// SQLite reads them, because closing another descriptor of the file would release the locks of
  /// all connections in this process.
  static func peek(at path: String, count: Int) throws(WitanError) -> [UInt8] {
    var handle: OpaquePointer?
    var file: UnsafeMutablePointer<sqlite3_file>?
    // Also releases the lock.
    defer { sqlite3_close_v2(handle) }
    guard sqlite3_open_v2(path, &handle, SQLITE_OPEN_READONLY, nil) == SQLITE_OK,
      sqlite3_file_control(handle, "main", SQLITE_FCNTL_FILE_POINTER, &file) == SQLITE_OK,
      let methods = file?.pointee.pMethods?.pointee
    else { throw WitanError(path, cannot: "open", code: sqlite3_system_errno(handle)) }
    var waited: Int32 = 0
    while methods.xLock(file, SQLITE_LOCK_SHARED) == SQLITE_BUSY {
      guard waited < busyMillis else { throw WitanError(busy: path) }
      waited += sqlite3_sleep(5)
    }
    var bytes = [UInt8](repeating: 0, count: count)
    let code = methods.xRead(file, &bytes, Int32(count), 0)
    let isShort = code == SQLITE_IOERR | 2 << 8
    guard code == SQLITE_OK || isShort else {
      throw WitanError(path, cannot: "read", code: witan_errno())
    }
    return bytes
  }

  package enum Value {
    case integer(Int64)
    case real(Double)
    case text(String)
    case null
  }

  package struct Row {
    fileprivate let statement: OpaquePointer

    package func integer(_ column: Int32) -> Int64 { sqlite3_column_int64(statement, column) }

    package func isEmpty(_ column: Int32) -> Bool {
      sqlite3_column_type(statement, column) == SQLITE_NULL
    }

    /// The integer in a column; nil for other types, even if SQLite could convert them.
    package func whole(_ column: Int32) -> Int64? {
      sqlite3_column_type(statement, column) == SQLITE_INTEGER ? integer(column) : nil
    }

    package func text(_ column: Int32) -> String? {
      isEmpty(column) ? nil : String(validating: blob(column), as: UTF8.self)
    }

    private func blob(_ column: Int32) -> [UInt8] {
      let count = Int(sqlite3_column_bytes(statement, column))
      guard count > 0, let base = sqlite3_column_blob(statement, column) else { return [] }
      return [UInt8](UnsafeRawBufferPointer(start: base, count: count))
    }
  }

  /// A prepared statement. Binding integers and stepping don't allocate.
  package struct Statement {
    fileprivate let handle: OpaquePointer
    fileprivate let database: SQLite

    /// Places are counted from one.
    package func bind(_ number: Int64?, at index: Int32) {
      // Binding fails only for an invalid place, and places are literals.
      if let number {
        sqlite3_bind_int64(handle, index, number)
      } else {
        sqlite3_bind_null(handle, index)
      }
    }

    package func bind(text: String?, at index: Int32) throws(WitanError) {
      guard let text else { return bind(nil, at: index) }
      // SQLite copies the text, which doesn't outlive this call.
      let copies = unsafeBitCast(-1, to: sqlite3_destructor_type.self)
      let code = sqlite3_bind_text(handle, index, text, -1, copies)
      guard code == SQLITE_OK else { throw database.failure(code) }
    }

    /// The next row; nil after the last one.
    package func next() throws(WitanError) -> Row? {
      switch sqlite3_step(handle) {
      case SQLITE_ROW: return Row(statement: handle)
      case SQLITE_DONE: return nil
      case let code: throw database.failure(code)
      }
    }

    package func reset() { sqlite3_reset(handle) }
  }

  /// Runs a statement and passes each row to `body`.
  package func run(
    _ text: StaticString, _ values: [Value] = [], _ body: (Row) -> Void = { _ in }
  ) throws(WitanError) {
    try run(statement(text), values, body)
  }

  /// Runs a statement that contains names from data. The caller puts each in double quotes.
  package func run(composed text: String, _ values: [Value] = []) throws(WitanError) {
    try run(prepare(text), values) { _ in }
  }

  private func run(
    _ statement: Statement, _ values: [Value], _ body: (Row) -> Void
  ) throws(WitanError) {
    defer {
      statement.reset()
      sqlite3_clear_bindings(statement.handle)
    }
    for (index, value) in values.enumerated() {
      let position = Int32(index + 1)
      switch value {
      case .integer(let number): statement.bind(number, at: position)
      case .real(let number): sqlite3_bind_double(statement.handle, position, number)
      case .text(let text): try statement.bind(text: text, at: position)
      case .null: statement.bind(nil, at: position)
      }
    }
    while let row = try statement.next() { body(row) }
  }

  /// The text is a literal, and so can't contain input.
  package func statement(_ text: StaticString) throws(WitanError) -> Statement {
    try prepare(text.description)
  }

  private func prepare(_ text: String) throws(WitanError) -> Statement {
    if let known = statements[text] { return Statement(handle: known, database: self) }
    var statement: OpaquePointer?
    let code = sqlite3_prepare_v3(
      handle, text, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &statement, nil)
    guard code == SQLITE_OK, let statement else { throw failure(code) }
    statements[text] = statement
    return Statement(handle: statement, database: self)
  }
}
