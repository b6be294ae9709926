import CLMDB
import Glibc
import Synchronization
import WitanText

/// Pages of states in an LMDB file.
///
/// If the file is too damaged to be written, it is renamed to `PATH.damaged`. Then, or if it was
/// deleted, an empty one takes its place.
public final class PageFile: PageStore {
  /// Closed when the last reader is done with it.
  private final class Environment: @unchecked Sendable {
    // Unchecked: LMDB synchronises its readers and writers.
    let handle: OpaquePointer?

    init(_ handle: OpaquePointer?) { self.handle = handle }

    deinit { mdb_env_close(handle) }
  }

  private let path: String
  private let environment = Mutex<Environment?>(nil)

  /// Opens the file, or creates it. Other processes may read it meanwhile, but this process must not
  /// open it twice.
  public init(_ path: String, isReadOnly: Bool = false) throws {
    self.path = path
    guard !isReadOnly else {
      try open(isReadOnly: true)
      return
    }
    // The first write waits for space.
    do { _ = try opened() } catch is DiskFull {}
  }

  private func opened() throws -> Environment {
    if let environment = environment.withLock(\.self) { return environment }
    do { return try open(isReadOnly: false) } catch StateFault.storeLost {
      try moveAside()
      return try open(isReadOnly: false)
    }
  }

  @discardableResult
  private func open(isReadOnly: Bool) throws -> Environment {
    var handle: OpaquePointer?
    try check(witan_lmdb_open(path, isReadOnly, &handle), "open")
    let opened = Environment(handle)
    environment.withLock { $0 = opened }
    if !isReadOnly { try File.syncFolder(folder) }
    return opened
  }

  private var folder: String { path.lastIndex(of: "/").map { String(path[...$0]) } ?? "." }

  private func moveAside() throws {
    environment.withLock { $0 = nil }
    guard rename(path, "\(path).damaged") == 0 || errno == ENOENT else {
      throw File.failure("rename", path)
    }
    unlink("\(path)-lock")
  }

  /// LMDB's own errors are negative. All but a full map mean that the file is damaged.
  private func check(_ code: Int32, _ step: String) throws {
    guard code != 0 else { return }
    // Without space, LMDB crashes on a new lock file, and reports a partial write as an I/O error.
    var disk = statvfs()
    let isFull = statvfs(folder, &disk) == 0 && disk.f_bavail * disk.f_frsize < 1 << 20
    if isFull, code == EIO || step == "open" { throw File.failure(step, path, ENOSPC) }
    guard code > 0 || code == MDB_MAP_FULL else { throw StateFault.storeLost }
    throw File.failure(step, path, code > 0 ? code : EFBIG)
  }

  /// Throws if the file was deleted or replaced: a restart wouldn't find what is written to it.
  private func checkName(of environment: Environment) throws {
    var (descriptor, own, named) = (Int32(-1), stat(), stat())
    mdb_env_get_fd(environment.handle, &descriptor)
    guard fstat(descriptor, &own) == 0, stat(path, &named) != 0 || own.st_ino != named.st_ino else {
      return
    }
    // The folder may have been renamed, with the file in it.
    if access(folder, F_OK) == 0 { throw StateFault.storeLost }
  }

  public func page(_ digest: Digest) -> Page? {
    guard let environment = environment.withLock(\.self) else { return nil }
    var (value, size): (UnsafeMutableRawPointer?, Int) = (nil, 0)
    defer { withExtendedLifetime(environment) { free(value) } }
    let code = digest.withBytes {
      witan_lmdb_get(environment.handle, $0.baseAddress, Page.byteLimit, &value, &size)
    }
    return code == 0 ? Page([UInt8](UnsafeRawBufferPointer(start: value, count: size))) : nil
  }

  public func digests(after digest: Digest, limit: Int) -> [Digest] {
    guard let environment = environment.withLock(\.self) else { return [] }
    defer { withExtendedLifetime(environment) {} }
    return [Digest](unsafeUninitializedCapacity: limit) { digests, count in
      count = limit
      _ = digest.withBytes {
        witan_lmdb_keys(environment.handle, $0.baseAddress, digests.baseAddress, &count)
      }
    }
  }

  public func write(_ pages: [Page], deleting deleted: [Digest]) throws {
    let environment = try opened()
    defer { withExtendedLifetime(environment) {} }
    var transaction: OpaquePointer?
    do {
      try checkName(of: environment)
      try check(witan_lmdb_begin(environment.handle, &transaction), "write")
      for digest in deleted {
        try check(digest.withBytes { witan_lmdb_set(transaction, $0.baseAddress, nil, 0) }, "write")
      }
      for page in pages {
        let code = page.digest.withBytes {
          witan_lmdb_set(transaction, $0.baseAddress, page.bytes, page.bytes.count)
        }
        try check(code, "write")
      }
      try check(witan_lmdb_commit(transaction), "write")
    } catch StateFault.storeLost {
      // LMDB may have stopped in the middle of a change, and can't even close the file then.
      _ = Unmanaged.passRetained(environment)
      try moveAside()
      throw StateFault.storeLost
    }
  }
}
