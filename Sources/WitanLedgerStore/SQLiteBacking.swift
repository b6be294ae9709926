import Synchronization
import Witan
import WitanEventFiles
import WitanLedger

/// A store for a ledger's tree in an SQLite file.
///
/// ```sql
/// CREATE TABLE nodes (digest BLOB PRIMARY KEY, pointers INTEGER, bytes BLOB) WITHOUT ROWID;
/// CREATE TABLE roots (height INTEGER PRIMARY KEY, digest BLOB, weight INTEGER, seal BLOB);
/// ```
///
/// Each change is a transaction that is synced before the call returns, so the file survives a
/// crash at any time. Readers check nodes against their digests. Each root has a seal, the digest
/// of its row. Opening the file only reads the roots.
public final class SQLiteBacking: NodeBacking, Sendable {
  private let database: Mutex<SQLite>
  private let lastFault = Mutex<TreeFault?>(nil)

  /// "WTNL": identifies the file to `file` and to this type.
  private static let applicationID: Int64 = 0x5754_4e4c
  private static let version: Int64 = 1

  /// Opens a file. Creates it unless it is read-only.
  public init(path: String, isReadOnly: Bool = false) throws(TreeFault) {
    do throws(SQLite.Failure) {
      let database = try SQLite(path: path, isReadOnly: isReadOnly)
      var applicationID: Int64 = 0
      var version: Int64 = 0
      var isEmpty = true
      try database.run("PRAGMA application_id") { applicationID = $0.integer(0) }
      try database.run("PRAGMA user_version") { version = $0.integer(0) }
      try database.run("SELECT 1 FROM sqlite_schema LIMIT 1") { _ in isEmpty = false }
      if isEmpty, !isReadOnly {
        try Self.prepare(database)
      } else {
        guard applicationID == Self.applicationID else {
          throw SQLite.Failure(code: SQLiteBacking.foreign, text: "\(path) isn't a ledger file")
        }
        guard version == Self.version else {
          throw SQLite.Failure(
            code: SQLiteBacking.foreign,
            text: "\(path) has format version \(version); this program supports \(Self.version)")
        }
      }
      if !isReadOnly {
        try database.run("PRAGMA journal_mode = WAL")
        try database.run("PRAGMA synchronous = FULL")
      }
      self.database = Mutex(database)
    } catch { throw .unreadable(error.text) }
    _ = try roots()
  }

  private static let foreign: Int32 = 1

  /// Creates the tables in one transaction.
  private static func prepare(_ database: SQLite) throws(SQLite.Failure) {
    try database.run("BEGIN IMMEDIATE")
    try database.run("PRAGMA application_id = 1465142860")
    try database.run("PRAGMA user_version = 1")
    try database.run(
      """
      CREATE TABLE nodes (
        digest BLOB PRIMARY KEY, pointers INTEGER NOT NULL, bytes BLOB NOT NULL) WITHOUT ROWID
      """)
    try database.run(
      """
      CREATE TABLE roots (
        height INTEGER PRIMARY KEY, digest BLOB NOT NULL, weight INTEGER NOT NULL,
        seal BLOB NOT NULL)
      """)
    try database.run("COMMIT")
  }

  func use<Result>(
    _ body: (SQLite) throws(SQLite.Failure) -> Result
  ) throws(TreeFault) -> Result {
    let outcome = database.withLock { database -> Swift.Result<Result, SQLite.Failure> in
      do throws(SQLite.Failure) { return .success(try body(database)) } catch {
        return .failure(error)
      }
    }
    switch outcome {
    case .success(let result): return result
    case .failure(let failure): throw .unreadable(failure.text)
    }
  }

  func run(
    _ text: StaticString, _ values: [SQLite.Value] = [], _ body: (SQLite.Row) -> Void = { _ in }
  ) throws(TreeFault) {
    try use { (database) throws(SQLite.Failure) in try database.run(text, values, body) }
  }

  public var source: NodeSource {
    NodeSource { [self] (digest) throws(TreeFault) in
      var bytes: [UInt8]?
      try run("SELECT bytes FROM nodes WHERE digest = ?1", [.blob(digest.bytes)]) {
        bytes = $0.blob(0)
      }
      return bytes
    } reportingTo: { [self] fault in
      readFault = fault
    }
  }

  /// The last error of the node source. Reset it before an operation.
  var readFault: TreeFault? {
    get { lastFault.withLock { $0 } }
    set { lastFault.withLock { $0 = newValue } }
  }

  public func begin() throws(TreeFault) { try run("BEGIN IMMEDIATE") }

  /// Commits the transaction and syncs it to the disk.
  public func commit() throws(TreeFault) { try run("COMMIT") }

  public func rollback() {
    // Without a transaction, because it couldn't begin or SQLite undid it, there is nothing to
    // undo.
    try? run("ROLLBACK")
  }

  /// Adds a reference. Returns false if the node isn't stored.
  public func retain(_ digest: Digest) throws(TreeFault) -> Bool {
    try use { (database) throws(SQLite.Failure) in
      try database.run(
        "UPDATE nodes SET pointers = pointers + 1 WHERE digest = ?1", [.blob(digest.bytes)])
      return database.changes > 0
    }
  }

  /// Stores a node with one reference, or replaces its bytes.
  public func keep(_ digest: Digest, _ bytes: [UInt8]) throws(TreeFault) {
    try run(
      """
      INSERT INTO nodes (digest, pointers, bytes) VALUES (?1, 1, ?2)
      ON CONFLICT (digest) DO UPDATE SET bytes = excluded.bytes
      """, [.blob(digest.bytes), .blob(bytes)])
  }

  /// Removes a reference. Returns the node's bytes if it was the last one.
  public func release(_ digest: Digest) throws(TreeFault) -> [UInt8]? {
    let kept = try use { (database) throws(SQLite.Failure) in
      var kept: (pointers: Int64, bytes: [UInt8])?
      try database.run(
        "SELECT pointers, bytes FROM nodes WHERE digest = ?1", [.blob(digest.bytes)]
      ) { kept = ($0.integer(0), $0.blob(1)) }
      if let kept, kept.pointers > 1 {
        try database.run(
          "UPDATE nodes SET pointers = pointers - 1 WHERE digest = ?1", [.blob(digest.bytes)])
      } else {
        try database.run("DELETE FROM nodes WHERE digest = ?1", [.blob(digest.bytes)])
      }
      return kept
    }
    guard let kept else { throw .missing(digest) }
    return kept.pointers > 1 ? nil : kept.bytes
  }

  /// The stored roots by ascending height.
  public func roots() throws(TreeFault) -> [StoredRoot] {
    var rows: [(height: Int64, digest: [UInt8], weight: Int64, seal: [UInt8])] = []
    try run("SELECT height, digest, weight, seal FROM roots ORDER BY height") {
      rows.append(($0.integer(0), $0.blob(1), $0.integer(2), $0.blob(3)))
    }
    var roots: [StoredRoot] = []
    for row in rows {
      guard let digest = Digest(bytes: row.digest), row.height >= 0, row.weight >= 0,
        row.seal == Self.seal(row.height, digest, row.weight)
      else {
        throw .unreadable(
          "the root of height \(row.height) is damaged; fetch the state from a peer into a new file"
        )
      }
      roots.append(
        StoredRoot(height: UInt64(row.height), root: digest, weight: UInt64(row.weight)))
    }
    return roots
  }

  private static func seal(_ height: Int64, _ digest: Digest, _ weight: Int64) -> [UInt8] {
    SHA256.hash("root \(height) \(digest.hex) \(weight)".utf8.map { $0 }).bytes
  }

  public func add(_ root: StoredRoot) throws(TreeFault) {
    let (height, weight) = (Int64(clamping: root.height), Int64(clamping: root.weight))
    let values: [SQLite.Value] = [
      .integer(height), .blob(root.root.bytes), .integer(weight),
      .blob(Self.seal(height, root.root, weight)),
    ]
    try run("INSERT OR REPLACE INTO roots VALUES (?1, ?2, ?3, ?4)", values)
  }

  public func removeRoot(at height: UInt64) throws(TreeFault) {
    try run("DELETE FROM roots WHERE height = ?1", [.integer(Int64(clamping: height))])
  }
}
