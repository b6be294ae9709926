import CWitanSystem
import Witan
import WitanSystem

extension File: OpenFile {}

package struct RealFileSystem: FileSystem {
  private final class Lock {
    private let file: File

    init?(_ file: File) {
      guard witan_lock_file(file.descriptor, true) else { return nil }
      self.file = file
    }

    // A child process that is just starting has a copy of the descriptor, and would keep the lock.
    deinit { witan_unlock_file(file.descriptor) }
  }

  package init() {}

  package func makeFolder(_ path: String) throws {
    guard witan_mkdir(path, 0o700) == 0 || witan_errno() == WITAN_EEXIST, witan_exists(path) else {
      throw File.failure("create", path)
    }
  }

  package func syncFolder(_ path: String) throws {
    let folder = try File(path, WITAN_O_RDONLY | WITAN_O_DIRECTORY)
    guard witan_fsync(folder.descriptor) == 0 else { throw File.failure("sync", path) }
  }

  package func names(in path: String) throws -> [String] { try File.names(in: path) }

  package func status(of path: String) -> FileStatus? {
    let target = witan_stat(path)
    guard target.exists else { return nil }
    var status = FileStatus(size: target.size)
    status.isLink = witan_lstat(path).isLink
    status.isWritableByOthers = !target.isOwn || target.mode & 0o022 != 0
    return status
  }

  package func create(_ path: String) throws -> any OpenFile {
    try File(path, WITAN_O_RDWR | WITAN_O_CREAT | WITAN_O_EXCL)
  }

  package func open(_ path: String, for access: FileAccess) throws -> (any OpenFile)? {
    try openPlainFile(path, access == .writing ? WITAN_O_RDWR : WITAN_O_RDONLY)
  }

  package func openUncached(_ path: String) throws -> (any ReadableFile)? {
    try openPlainFile(path, WITAN_O_RDONLY).map(UncachedFile.init)
  }

  private func openPlainFile(_ path: String, _ flags: Int32) throws -> File? {
    guard witan_stat(path).isRegular else { return nil }
    do { return try File(path, flags | WITAN_O_NONBLOCK) } catch {
      // A running node may have deleted it just now.
      guard witan_exists(path) else { return nil }
      throw error
    }
  }

  package func rename(_ path: String, to target: String) throws {
    guard witan_rename(path, target) == 0 else { throw File.failure("rename", path) }
  }

  package func delete(_ path: String) { witan_remove(path) }

  package func lock(_ path: String) throws -> AnyObject? {
    Lock(try File(path, WITAN_O_RDWR | WITAN_O_CREAT))
  }

  package func isLocked(_ path: String) -> Bool {
    guard witan_lstat(path).isRegular, let file = try? File(path, WITAN_O_RDONLY) else {
      return false
    }
    return withExtendedLifetime(file) { !witan_lock_file(file.descriptor, false) }
  }
}
