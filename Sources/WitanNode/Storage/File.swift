import Glibc
import Witan
import WitanText

/// An open file. Errors name its path.
final class File {
  private(set) var path: String
  private(set) var descriptor: Int32

  init(_ path: String, _ flags: Int32) throws {
    self.path = path
    descriptor = open(path, flags | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw Self.failure("open", path) }
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  /// Closing a deleted file frees its space, which can take longer than a view time-out.
  func closeInBackground() {
    guard let thread = try? SystemThread({ [descriptor] in close(descriptor) }) else { return }
    thread.detach()
    descriptor = -1
  }

  /// The error of the last system call.
  static func failure(_ step: String, _ path: String, _ code: Int32 = errno) -> any Error {
    let text = "can't \(step) \(path.quotedPath): \(String(cString: strerror(code)))"
    // A full disk is waited for, but a failed sync is never repeated.
    if code == ENOSPC || code == EDQUOT, step != "sync" { return DiskFull(text) }
    return Diagnostic.environment(text, remedy: "check the disk and its permissions")
  }

  func write(_ bytes: [UInt8], at offset: Int) throws {
    let count = transfer(bytes.count) { done in
      bytes[done...].withUnsafeBytes {
        pwrite(descriptor, $0.baseAddress, $0.count, offset + done)
      }
    }
    guard count == bytes.count else { throw Self.failure("write", path) }
  }

  func contents() throws -> [UInt8] {
    let size = lseek(descriptor, 0, SEEK_END)
    guard size >= 0 else { throw Self.failure("read", path) }
    guard size > 0 else { return [] }
    var isWhole = false
    let bytes = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      count =
        transfer(size) {
          pread(descriptor, buffer.baseAddress?.advanced(by: $0), size - $0, $0)
        } ?? 0
      isWhole = count == size
    }
    guard isWhole else { throw Self.failure("read", path) }
    return bytes
  }

  /// Waits until everything is on stable storage. Don't try again after an error.
  func sync() throws {
    guard fdatasync(descriptor) == 0 else { throw Self.failure("sync", path) }
  }

  /// Writes a new file, and gives it its name only when it is complete.
  static func replace(_ path: String, in folder: String, _ write: (File) throws -> Void) throws {
    let unfinished = path + ".new"
    let file = try File(unfinished, O_RDWR | O_CREAT | O_TRUNC)
    do {
      try write(file)
      try file.sync()
    } catch {
      unlink(unfinished)
      throw error
    }
    guard rename(unfinished, path) == 0 else { throw failure("rename", unfinished) }
    file.path = path
    try syncFolder(folder)
  }

  /// Renames a file, if it exists, to `PATH.REASON-1` or the next number that is free.
  static func moveAside(_ path: String, as reason: String) throws {
    let free = (1...).lazy.map { "\(path).\(reason)-\($0)" }.first { access($0, F_OK) != 0 } ?? path
    guard rename(path, free) == 0 || errno == ENOENT else { throw failure("rename", path) }
  }

  /// New names survive a power failure only after this.
  static func syncFolder(_ path: String) throws {
    let folder = try File(path, O_RDONLY | O_DIRECTORY)
    guard fsync(folder.descriptor) == 0 else { throw failure("sync", path) }
  }

  /// The names in a folder, sorted.
  static func names(in path: String) throws -> [String] {
    guard let folder = opendir(path) else { throw failure("read", path) }
    defer { closedir(folder) }
    var names: [String] = []
    while let entry = readdir(folder) {
      names.append(
        withUnsafeBytes(of: entry.pointee.d_name) {
          String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
        })
    }
    return names.sorted()
  }
}
