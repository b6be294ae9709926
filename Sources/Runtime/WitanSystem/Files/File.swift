import CWitanSystem
import Witan
import WitanText

/// An open file. Errors name its path.
package final class File {
  package private(set) var path: String
  package private(set) var descriptor: Int32

  package init(_ path: String, _ flags: Int32) throws {
    self.path = path
    descriptor = witan_open(path, flags, 0o600)
    guard descriptor >= 0 else { throw Self.failure("open", path) }
  }

  deinit { if descriptor >= 0 { witan_close(descriptor) } }

  /// Closing a deleted file frees its space, which can take longer than a view time-out.
  package func closeInBackground() {
    guard let thread = try? SystemThread({ [descriptor] in witan_close(descriptor) }) else {
      return
    }
    thread.detach()
    descriptor = -1
  }

  /// The error of the last system call.
  package static func failure(
    _ step: String, _ path: String, _ code: Int32 = witan_errno()
  ) -> any Error {
    let text = "can't \(step) \(path.quotedPath): \(String(cString: witan_strerror(code)))"
    // A full disk is waited for, but a failed sync is never repeated.
    if code == WITAN_ENOSPC || code == WITAN_EDQUOT, step != "sync" { return DiskFull(text) }
    return Diagnostic.environment(text, remedy: "check the disk and its permissions")
  }

  package func write(_ bytes: [UInt8], at offset: Int) throws {
    let count = transfer(bytes.count) { done in
      bytes[done...].withUnsafeBytes {
        witan_pwrite(descriptor, $0.baseAddress, $0.count, offset + done)
      }
    }
    guard count == bytes.count else { throw Self.failure("write", path) }
  }

  package func contents() throws -> [UInt8] {
    let status = witan_fstat(descriptor)
    let size = status.size
    guard status.exists else { throw Self.failure("read", path) }
    guard size > 0 else { return [] }
    var isWhole = false
    let bytes = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      count =
        transfer(size) {
          witan_pread(descriptor, buffer.baseAddress?.advanced(by: $0), size - $0, $0)
        } ?? 0
      isWhole = count == size
    }
    guard isWhole else { throw Self.failure("read", path) }
    return bytes
  }

  /// Waits until everything is on stable storage. Don't try again after an error.
  package func sync() throws {
    guard witan_fdatasync(descriptor) == 0 else { throw Self.failure("sync", path) }
  }

  /// Writes a new file, and gives it its name only when it is complete.
  package static func replace(
    _ path: String, in folder: String, _ write: (File) throws -> Void
  ) throws {
    let unfinished = path + ".new"
    let file = try File(unfinished, WITAN_O_RDWR | WITAN_O_CREAT | WITAN_O_TRUNC)
    do {
      try write(file)
      try file.sync()
    } catch {
      witan_unlink(unfinished)
      throw error
    }
    guard witan_rename(unfinished, path) == 0 else { throw failure("rename", unfinished) }
    file.path = path
    try syncFolder(folder)
  }

  /// Renames a file, if it exists, to `PATH.REASON-1` or the next number that is free.
  package static func moveAside(_ path: String, as reason: String) throws {
    let free = (1...).lazy.map { "\(path).\(reason)-\($0)" }.first { !witan_exists($0) } ?? path
    guard witan_rename(path, free) == 0 || witan_errno() == WITAN_ENOENT else {
      throw failure("rename", path)
    }
  }

  /// New names survive a power failure only after this.
  package static func syncFolder(_ path: String) throws {
    let folder = try File(path, WITAN_O_RDONLY | WITAN_O_DIRECTORY)
    guard witan_fsync(folder.descriptor) == 0 else { throw failure("sync", path) }
  }

  /// The names in a folder, sorted.
  package static func names(in path: String) throws -> [String] {
    guard let folder = witan_opendir(path) else { throw failure("read", path) }
    defer { witan_closedir(folder) }
    var names: [String] = []
    while let name = witan_readdir(folder) { names.append(String(cString: name)) }
    return names.sorted()
  }
}
