import CWitanSystem
import Synchronization
import Witan
import WitanText

/// Pages of states in an LMDB file.
///
/// If the file is too damaged to be written, it is renamed to `PATH.damaged-1`, and an empty one
/// takes its place.
///
/// LMDB never shrinks a file. If a third of it stays unused, a thread copies the pages to
/// `PATH.new`, which receives all writes meanwhile and then replaces the file. The same restores a
/// file that is deleted while it is open.
public final class PageFile: PageStore {
  private enum Compaction {
    case idle
    /// Copying begins at this time, unless the space is used again.
    case due(at: Micros)
    case copying(to: PageDatabase, after: Digest)
    /// The copy has replaced the file, but that may not be durable.
    case failed(any Error)
  }

  private let path: String
  private let owner: Ed25519.SecretKey?
  private var copyPath: String { "\(path).new" }
  private let compactionDelay: Micros
  private let database = Mutex<PageDatabase?>(nil)
  /// Former databases, which may have to stay open.
  private let damaged = Mutex<[PageDatabase]>([])
  /// Locked during each write.
  private let compaction = Mutex(Compaction.idle)

  /// Opens the file, or creates it. Other processes may read it meanwhile, but this process must
  /// not open it twice.
  ///
  /// With the node's key as the `owner`, the pages of earlier runs are checked as cheaply as new
  /// ones. Otherwise they are hashed.
  public init(
    _ path: String, of owner: Ed25519.SecretKey? = nil, isReadOnly: Bool = false,
    compactingAfter delay: Duration = .seconds(20)
  ) throws {
    // The file may be a link to another disk.
    let isLink = witan_lstat(path).isLink
    // A link can be resolved only if its target exists.
    if isLink, !isReadOnly { _ = try? File(path, WITAN_O_RDWR | WITAN_O_CREAT) }
    let target = witan_realpath(path)
    defer { witan_free(target) }
    let path = target.flatMap { isLink ? String(cString: $0) : nil } ?? path
    self.path = path
    self.owner = owner
    compactionDelay = Micros(delay)
    guard !isReadOnly else {
      try database.withLock { $0 = try PageDatabase(path, of: owner, isReadOnly: true) }
      return
    }
    compaction.withLock { end(&$0) }
    // The first write waits for space.
    do { _ = try opened() } catch is DiskFull {}
    try SystemThread(named: "witan-compactor") { [weak self] in
      while let pause = self?.compact() { SystemClock.sleep(for: pause) }
    }.detach()
  }

  /// Returns when the file is no longer written.
  public func close() {
    compaction.withLock { compaction in
      if case .copying = compaction { end(&compaction) }
      database.withLock { $0 = nil }
    }
  }

  private func opened() throws -> PageDatabase {
    if let present = database.withLock(\.self) { return present }
    let opened: PageDatabase
    do { opened = try PageDatabase(path, of: owner) } catch StateFault.storeLost {
      try moveAside()
      opened = try PageDatabase(path, of: owner)
    }
    database.withLock { $0 = opened }
    return opened
  }

  private func moveAside() throws {
    if let former = database.withLock({ $0.take() }) { damaged.withLock { $0.append(former) } }
    try File.moveAside(path, as: "damaged")
    witan_unlink("\(path)-lock")
  }

  public func page(_ digest: Digest) -> Page? { database.withLock(\.self)?.page(digest) }

  public func digests(after digest: Digest, limit: Int) -> [Digest] {
    database.withLock(\.self)?.digests(after: digest, limit: limit) ?? []
  }

  public func write(_ pages: [Page], deleting deleted: [Digest]) throws {
    try compaction.withLock { compaction in
      while isDeleted(try opened()), step(&compaction) {}
      if case .failed(let error) = compaction { throw error }
      let database = try opened()
      do {
        guard !database.isGone(from: path) else { throw StateFault.storeLost }
        try database.write(pages, deleting: deleted)
      } catch {
        end(&compaction)
        if error is StateFault { try moveAside() }
        throw error
      }
      guard case .copying(let copy, _) = compaction else { return }
      do { try copy.write(pages, deleting: deleted) } catch { end(&compaction) }
    }
  }

  // MARK: Compaction

  /// Takes one step, and returns the time until the next. Writes get at least half of the time.
  private func compact() -> Micros {
    damaged.withLock { $0.removeAll { $0.releaseIfDeleted() } }
    return compaction.withLock { compaction in
      let began = SystemClock.uptime
      return step(&compaction) ? SystemClock.uptime - began : compactionDelay / 20
    }
  }

  private func isDeleted(_ source: PageDatabase) -> Bool {
    !witan_exists(path) && source.isGone(from: path)
  }

  /// Returns whether there is more to copy.
  private func step(_ compaction: inout Compaction) -> Bool {
    guard let source = database.withLock(\.self) else { return false }
    do { try step(&compaction, from: source) } catch {
      end(&compaction)
      compaction = .due(at: SystemClock.uptime + compactionDelay * 15)
    }
    if case .copying = compaction { return true } else { return false }
  }

  private func step(_ compaction: inout Compaction, from source: PageDatabase) throws {
    let usage = source.usage
    let isSparse = usage.file / 3 > usage.used / 2 + (1 << 20)
    switch compaction {
    case .failed: break
    case .idle where isDeleted(source), .due where isDeleted(source):
      compaction = .copying(to: try PageDatabase(copyPath, of: owner), after: .zero)
    case .idle: if isSparse { compaction = .due(at: SystemClock.uptime + compactionDelay) }
    case _ where !isSparse && !isDeleted(source): end(&compaction)
    case .due(let time):
      guard time <= SystemClock.uptime, source.room / 2 > usage.used else { return }
      compaction = .copying(to: try PageDatabase(copyPath, of: owner), after: .zero)
    case .copying(let copy, var last):
      var pages: [Page] = []
      var bytes: Int = 0
      for digest in source.digests(after: last, limit: 512) where bytes < 2 << 20 {
        // A damaged file stays as it is until it is repaired.
        guard let page = source.page(digest), page.digest == digest else {
          throw StateFault.missing(digest)
        }
        pages.append(page)
        last = digest
        bytes += page.bytes.count
      }
      compaction = .copying(to: copy, after: last)
      guard pages.isEmpty else { return try copy.write(pages, deleting: []) }
      guard copy.usage.count == usage.count, !copy.isGone(from: copyPath),
        witan_rename(copyPath, path) == 0
      else { throw StateFault.storeLost }
      witan_rename("\(copyPath)-lock", "\(path)-lock")
      database.withLock { $0 = copy }
      compaction = .idle
      do { try File.syncFolder(copy.folder) } catch { compaction = .failed(error) }
    }
  }

  private func end(_ compaction: inout Compaction) {
    compaction = .idle
    witan_unlink(copyPath)
    witan_unlink("\(copyPath)-lock")
  }
}
