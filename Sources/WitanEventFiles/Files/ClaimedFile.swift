import Glibc
import WitanEvents
import WitanText

/// An empty file that no other writer of events can claim while this object exists.
final class ClaimedFile {
  let path: String
  let descriptor: Int32

  /// Creates a file. An existing one is replaced if `check` doesn't throw; its readers keep it.
  init(_ path: String, replacingIf check: () throws(Diagnostic) -> Void) throws(Diagnostic) {
    self.path = path
    var (descriptor, size) = try Self.claim(path)
    if size > 0 {
      let old = descriptor
      defer { close(old) }
      try check()
      let target = realpath(path, nil)
      defer { free(target) }
      guard let target, unlink(target) == 0 else {
        throw Diagnostic(path, cannot: "replace", code: errno)
      }
      (descriptor, size) = try Self.claim(path)
    }
    self.descriptor = descriptor
  }

  deinit {
    Descriptor.release(descriptor)
    close(descriptor)
  }

  /// Devices and pipes aren't locked.
  private static func claim(_ path: String) throws(Diagnostic) -> (descriptor: Int32, size: Int) {
    var (named, own) = (stat(), stat())
    let isFile = stat(path, &named) != 0 || named.st_mode & S_IFMT == S_IFREG
    let descriptor = open(path, (isFile ? O_RDWR : O_WRONLY) | O_CREAT | O_CLOEXEC, 0o666)
    guard descriptor >= 0 else { throw Diagnostic(path, cannot: "create", code: errno) }
    guard isFile else { return (descriptor, 0) }
    // Another writer may have replaced the file before it was locked.
    guard Descriptor.claim(descriptor), fstat(descriptor, &own) == 0, stat(path, &named) == 0,
      own.st_ino == named.st_ino
    else {
      close(descriptor)
      throw Diagnostic(busy: path)
    }
    return (descriptor, own.st_size)
  }
}
