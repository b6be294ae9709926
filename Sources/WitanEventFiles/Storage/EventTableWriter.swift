import CSQLite
import Glibc
import Witan
import WitanEvents
import WitanText

/// Writes events to a database.
///
/// SQLite creates the tables and does the locking, but `INSERT` takes ten times as long as the
/// simulation of an event. Rows arrive in the order of their keys, so this class writes the leaves
/// of the table itself, and the pages above them whenever it publishes a batch.
final class EventTableWriter: EventTarget {
  private let path: String
  private let database: SQLite
  private let file: PageFile
  private let root: UInt32
  /// The present leaf, followed by room for another page.
  private let memory = UnsafeMutableRawPointer.allocate(byteCount: 2 * TreePage.size, alignment: 16)
  private var leaf: TreePage
  /// The complete leaves with their last rows.
  private var leaves = TreeLevel(isIndex: false)
  /// The pages between the leaves and the root, which each batch uses again.
  private var interior: [UInt32] = []
  /// The keys of the index, by kind.
  private var indexed = [[UInt64]](repeating: [], count: 256)
  private var count: UInt64 = 0
  /// The first batches are small, so that a reader sees the start of a slow run.
  private var nextBatch: UInt64 = 1 << 12

  private static let batch: UInt64 = 1 << 16

  init(_ claimed: ClaimedFile, command: String?) throws(Diagnostic) {
    path = claimed.path
    for ending in ["-wal", "-shm", "-journal"] { unlink(path + ending) }
    var (root, pages): (Int64, Int64) = (0, 0)
    do throws(SQLite.Failure) {
      database = try SQLite(path: claimed.path, isReadOnly: false)
      try EventSchema.prepare(database, command: command)
      try database.run("SELECT rootpage FROM sqlite_schema WHERE name = 'log'") {
        root = $0.integer(0)
      }
      try database.run("PRAGMA page_count") { pages = $0.integer(0) }
    } catch { throw Diagnostic(claimed.path, error) }
    self.root = UInt32(root)
    file = PageFile(claimed, pages: UInt32(pages))
    leaf = TreePage(.tableLeaf, at: memory)
  }

  deinit { memory.deallocate() }

  func write(_ events: ArraySlice<Event>) throws(Diagnostic) {
    var rest = events
    while true {
      rest = rest.dropFirst(fillLeaf(with: rest))
      guard !rest.isEmpty else { break }
      try endLeaf()
    }
    guard count >= nextBatch else { return }
    // The cost of a batch grows with the file.
    nextBatch = count + max(min(count, Self.batch), count / 64)
    try flush()
  }

  /// Returns the number of events that fit.
  private func fillLeaf(with events: ArraySlice<Event>) -> Int {
    var (page, row) = (leaf, count)
    let needed = KindNames.all.needed
    for event in events {
      guard page.hasRoom else { break }
      row &+= 1
      page.append(event, as: row, needed: needed[Int(event.kind.rawValue)])
      if EventSchema.isIndexed(event.kind) {
        indexed[Int(event.kind.rawValue)].append(UInt64(event.kind.rawValue) << 56 | row)
      }
    }
    defer { (leaf, count) = (page, row) }
    return Int(row - count)
  }

  private func endLeaf() throws(Diagnostic) {
    leaf.close()
    leaves.children.append(try file.append(memory))
    leaves.keys.append(count)
    leaf = TreePage(.tableLeaf, at: memory)
  }

  /// A reader that is busy delays the batch, but not the run.
  func flush() throws(Diagnostic) {
    do throws(SQLite.Failure) {
      try database.run("PRAGMA busy_timeout = 100")
      try database.run("BEGIN EXCLUSIVE")
    } catch {
      if error.code == SQLITE_BUSY { return }
      throw Diagnostic(path, error)
    }
    try publish()
  }

  /// Makes all rows visible, and releases the exclusive lock.
  private func publish() throws(Diagnostic) {
    defer { try? database.run("ROLLBACK") }
    guard !leaves.children.isEmpty else {
      leaf.close()
      try file.replace(root, by: memory)
      return try file.publish()
    }
    if leaf.cells > 0 { try endLeaf() }
    try file.publish()
    var (level, used) = (leaves, 0)
    level.keys.removeLast()
    let page = memory + TreePage.size
    _ = try level.write(in: page) { (isRoot) throws(Diagnostic) in
      if !isRoot, used == interior.count { interior.append(try file.append(page)) }
      let number = isRoot ? root : interior[used]
      used += 1
      try file.replace(number, by: page)
      return number
    }
    try file.publish()
  }

  func finish() throws(Diagnostic) {
    let page = memory + TreePage.size
    let index = try TreeLevel(keys: Array(indexed.joined()), isIndex: true).write(in: page) {
      (_) throws(Diagnostic) in try file.append(page)
    }
    do throws(SQLite.Failure) {
      try database.run("PRAGMA busy_timeout = 600000")
      try database.run("BEGIN EXCLUSIVE")
    } catch { throw Diagnostic(path, error) }
    try publish()
    do throws(SQLite.Failure) {
      try EventSchema.complete(database, events: count, index: index)
    } catch { throw Diagnostic(path, error) }
  }
}

extension TreePage {
  /// Adds a row of the table `log`. Fields are NULL if they are zero and not `needed`.
  @inline(__always)
  fileprivate mutating func append(_ event: Event, as row: UInt64, needed: UInt8) {
    let end = position
    var types: UInt64 = 0
    if event.hops != 0 || needed & EventField.hops.bit != 0 {
      types = prepend(integer: UInt64(event.hops))
    }
    if event.detail != 0 || needed & EventField.detail.bit != 0 {
      types |= prepend(integer: UInt64(event.detail)) << 8
    }
    if event.value != 0 || needed & EventField.value.bit != 0 {
      types |= prepend(integer: event.value) << 16
    }
    if event.subject != .noNode { types |= prepend(integer: UInt64(event.subject.rawValue)) << 24 }
    if event.actor != .noNode { types |= prepend(integer: UInt64(event.actor.rawValue)) << 32 }
    types |= prepend(integer: UInt64(event.kind.rawValue)) << 40
    if event.slot != Event.noSlot { types |= prepend(integer: UInt64(event.slot)) << 48 }
    types |= prepend(integer: event.time.rawValue) << 56
    prepend(types, count: 8)
    // The size of the record's header, and NULL for `id`, which is the key.
    prepend(0x0a00, count: 2)
    let size = UInt64(truncatingIfNeeded: end &- position)
    prepend(varint: row)
    prepend(size, count: 1)
    endCell()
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
