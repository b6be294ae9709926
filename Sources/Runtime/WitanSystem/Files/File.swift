import CWitanSystem
import Witan
import WitanText

/// An open file. Errors name its path.
package final class File: @unchecked Sendable {
  // Unchecked: each call gives its own offset, and only the thread that writes a file renames or
  // closes it.
  package var path: String
  package private(set) var descriptor: Int32

  package init(_ path: String, _ flags: Int32) throws {
    self.path = path
    descriptor = witan_open(path, flags, 0o600)
    guard descriptor >= 0 else { throw Self.failure("open", path) }
  }

  deinit { if descriptor >= 0 { witan_close(descriptor) } }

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
    if code == WITAN_ENOSPC || code == WITAN_EDQUOT, step != "sync" { return DiskFullError(text) }
    return WitanError.environment(text, remedy: "check the disk and its permissions")
  }

  package func write(_ bytes: [UInt8], at offset: Int) throws {
    let count = transfer(bytes.count) { done in
      bytes[done...].withUnsafeBytes {
        witan_pwrite(descriptor, $0.baseAddress, $0.count, offset + done)
      }
    }
    guard count == bytes.count else { throw Self.failure("write", path) }
  }

  package var size: Int { witan_fstat(descriptor).size }
  package var isDeleted: Bool { witan_fstat(descriptor).links == 0 }

  package func reserve(_ range: Range<Int>) throws {
    let code = witan_reserve(descriptor, range.lowerBound, range.count)
    guard code == 0 else { throw Self.failure("extend", path, code) }
  }

  /// Nil unless all bytes can be read.
  package func read(_ count: Int, at offset: Int) -> [UInt8]? {
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { bytes, filled in
      filled = max(0, witan_pread(descriptor, bytes.baseAddress, count, offset))
    }
    return bytes.count == count ? bytes : nil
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

  /// The names in a folder, sorted.
  package static func names(in path: String) throws -> [String] {
    guard let folder = witan_opendir(path) else { throw failure("read", path) }
    defer { witan_closedir(folder) }
    var names: [String] = []
    while let name = witan_readdir(folder) { names.append(String(cString: name)) }
    return names.filter { $0 != "." && $0 != ".." }.sorted()
  }
}
