import CWitanSystem
import Synchronization
import Witan
import WitanText

/// A node's data in a folder.
///
/// ```
/// lock              held by the process that uses the folder
/// genesis           a copy of the network's genesis, against which a successor is checked
/// addresses         the other members' addresses, as the node has learned them
/// journal           the votes and blocks since the last checkpoints
/// journal.distrusted-1   an earlier journal that was damaged or too old
/// state/            the pages of the state at the last checkpoints, in numbered segments
/// archive-20473-1   records for audits, deleted after that day (counted from 1970)
/// ```
public final class DataFolder: NodeStorage {
  /// The sizes of the files. Tests choose small ones.
  package struct Limits: Sendable {
    /// The journal and the archive grow by a multiple of this many bytes.
    package var growthBytes = RecordFile.usualStep
    /// The size from which the next part of the archive begins.
    package var archivePartBytes = 64 << 20
    package var archiveBytes = 16 << 30
    package var segments = SegmentStore.Limits()

    package init() {}
  }

  private struct State {
    var lock: AnyObject?
    var journal: RecordFile?
    var memory: JournalMemory?
    /// The latest part of the archive.
    var archive: (day: UInt64, records: RecordFile)?
  }

  public let path: String
  let system: any FileSystem
  let limits: Limits
  private let state = Mutex(State())
  /// Apart from the journal, whose lock is held during a sync.
  private let pages = Mutex<SegmentStore?>(nil)

  /// Opens nothing yet. Beyond `archiveBytes`, the oldest records for audits are deleted early.
  public convenience init(_ path: String, archiveBytes: Int = 16 << 30) {
    var limits = Limits()
    limits.archiveBytes = archiveBytes
    self.init(path, on: RealFileSystem(), limits: limits)
  }

  package init(_ path: String, on system: any FileSystem, limits: Limits) {
    self.path = path
    self.system = system
    self.limits = limits
  }

  /// Creates the folder with an empty journal, for a key that has never been used. A node without a
  /// journal assumes that it is lost.
  public static func create(_ path: String) throws { try DataFolder(path).create() }

  package func create() throws {
    try prepare()
    // An interrupted attempt may have left its unfinished journal.
    let names = try system.names(in: path).filter { $0 != "journal.new" }
    guard names.allSatisfy({ !$0.hasPrefix("journal") && $0 != "state" }) else {
      throw WitanError(
        "\(path.quotedPath) already has a journal or a state",
        remedy: "give each key its own folder")
    }
    try writeRecordFile("journal", with: [])
  }

  /// Creates the folder if it is missing. Throws if other users could change its files.
  func prepare() throws {
    try system.makeFolder(path)
    guard system.status(of: path)?.isWritableByOthers == false else {
      throw WitanError.environment(
        "other users can write to \(path.quotedPath)",
        remedy: "run the node as the folder's owner, and call chmod 700 on it")
    }
    // Make the folder's own name durable. That is impossible if its parent can't be read.
    try? system.syncFolder("\(path)/..")
  }

  func file(_ name: String) -> String { "\(path)/\(name)" }

  /// Creates or replaces a file of records, atomically.
  @discardableResult
  func writeRecordFile(_ name: String, with records: [[UInt8]]) throws -> RecordFile {
    try system.replace(name, in: path) {
      try RecordFile($0, with: records, step: limits.growthBytes)
    }
  }

  /// Passes on the batches of a file, up to any damage. Another process may write the file.
  func readRecordFile(_ name: String, _ take: ([[UInt8]]) -> Void) throws {
    guard let records = try system.open(file(name), for: .reading) else {
      guard system.status(of: file(name)) != nil else {
        throw File.failure("open", file(name), WITAN_ENOENT)
      }
      throw WitanError(
        "it isn't a plain file", remedy: "delete it, and ask its sender why", in: file(name))
    }
    _ = try RecordFile(reading: records, isReadOnly: true) { batch, _ in take(batch) }
  }

  func openSegments(of owner: Ed25519.SecretKey? = nil, isReadOnly: Bool = false) throws
    -> SegmentStore
  {
    try SegmentStore(
      file("state"), of: owner, isReadOnly: isReadOnly, on: system, limits: limits.segments)
  }

  // MARK: The journal

  public func open() throws -> [[UInt8]]? { try open(for: nil) }

  func open(for owner: Ed25519.SecretKey?) throws -> [[UInt8]]? {
    try prepare()
    guard system.status(of: file(Self.backupName)) == nil else {
      throw WitanError(
        "it is a backup, which only witan node recover uses",
        remedy: "give an empty folder, and the node fetches the state from the others", in: path)
    }
    return try state.withLock { state in
      guard let lock = try system.lock(file("lock")) else {
        throw WitanError.environment(
          "another process uses \(path.quotedPath)", remedy: "stop it, or choose another folder")
      }
      state.lock = lock
      // The last process may have ended after it renamed a new journal, but before it synced the
      // name. A power failure would bring the old journal back, without this process's votes.
      try system.syncFolder(path)
      try pages.withLock { $0 = try openSegments(of: owner) }
      guard let stored = try system.open(file("journal"), for: .writing) else { return nil }
      var records: [[UInt8]] = []
      var ends: Set<Digest> = []
      do {
        let journal = try RecordFile(reading: stored, step: limits.growthBytes) {
          records += $0
          ends.insert($1)
        }
        state.memory = JournalMemory(of: records.first)
        guard state.memory?.ends.acceptsJournal(ends.contains) ?? true else { return nil }
        state.memory?.ends.recordStart(ends.contains)
        state.journal = journal
        return records
      } catch let error as WitanError where error.cause == .damage { return nil }
    }
  }

  public func close() {
    pages.withLock { $0.take() }?.close()
    state.withLock { $0 = State() }
  }

  public func append(_ records: [[UInt8]]) throws -> Int {
    let size = try state.withLock { state -> Int? in
      guard let journal = state.journal else { return nil }
      try journal.append(records)
      state.memory?.remember([journal.chain], after: records)
      return journal.size
    }
    return try size ?? replaceJournal(with: records)
  }

  public func replaceJournal(with records: some Sequence<[UInt8]> & Sendable) throws -> Int {
    try state.withLock { state in
      if state.journal == nil {
        // A journal that wasn't trusted may still have blocks that exist nowhere else.
        try system.moveAside(file("journal"), as: "distrusted")
      }
      if state.memory == nil { state.memory = JournalMemory(of: records.first { _ in true }) }
      if state.journal == nil { state.memory?.ends.recordMissingJournal() }
      let old = state.journal?.chain
      let journal = try system.replace("journal", in: path) { file in
        let new = try RecordFile(file, with: records, step: limits.growthBytes)
        // The process may end before or after the new file has its name.
        state.memory?.remember([old, new.chain].compactMap(\.self), after: records, isWhole: true)
        return new
      }
      state.journal?.closeInBackground()
      state.journal = journal
      state.memory?.remember([journal.chain])
      return journal.size
    }
  }

  // MARK: The archive

  private static let day: Micros = .seconds(86_400)

  /// The parts of the archive, each with the day after which it is deleted.
  private func archiveParts() throws -> [(name: String, day: UInt64, number: UInt32)] {
    try system.names(in: path).compactMap { name in
      let words = name.split(separator: "-")
      guard words.count == 3, words[0] == "archive", let day = UInt64(words[1]),
        let number = UInt32(words[2])
      else { return nil }
      return (name, day, number)
    }
  }

  /// Each start begins a new part, so that a large or damaged archive never delays a start.
  public func archive(_ records: [[UInt8]], until end: Timestamp) throws {
    let day = end.rawValue / Self.day.rawValue
    try state.withLock { state in
      if let part = state.archive, part.day == day, part.records.size < limits.archivePartBytes {
        return try part.records.append(records)
      }
      let parts = try archiveParts()
      let today = SystemClock.timeOfDay.day
      var room = limits.archiveBytes - limits.archivePartBytes
      for part in parts.sorted(by: { $0.number > $1.number }) {
        room -= system.status(of: file(part.name))?.size ?? 0
        if part.day < today || room < 0 { system.delete(file(part.name)) }
      }
      let number = UInt64(parts.map(\.number).max() ?? 0) + 1
      state.archive = (day, try writeRecordFile("archive-\(day)-\(number)", with: records))
    }
  }

  /// Passes on the records that an `Audit` needs, from the archive and the journal. The
  /// node may be running. Returns the problems of damaged files, which are read up to the damage.
  public func readAuditRecords(_ take: (Journal.Record) -> Void) throws -> [WitanError] {
    try (archiveParts().map(\.name) + ["journal"]).compactMap { name in
      do {
        try readRecordFile(name) { batch in
          for bytes in batch {
            if let record = try? Journal.Record(decoding: bytes) { take(record) }
          }
        }
        return nil
      } catch let error as WitanError { return error }
    }
  }

  // MARK: States

  /// Nil unless the folder is open.
  var segments: SegmentStore? { pages.withLock(\.self) }

  func writableSegments() throws -> SegmentStore {
    guard let segments else { throw File.failure("write", path, WITAN_EBADF) }
    return segments
  }

  /// The size of the stored pages, and the memory of their index.
  package var usage: (diskBytes: Int, memoryBytes: Int) { segments?.usage ?? (0, 0) }

  public func page(_ digest: Digest) -> Page? { segments?.page(digest) }

  public func write(_ added: [Page], deleting deleted: [Digest]) throws {
    try writableSegments().write(added, deleting: deleted)
  }

  public func digests(after digest: Digest, limit: Int) -> [Digest] {
    segments?.digests(after: digest, limit: limit) ?? []
  }
}
