import CWitanSystem
import WitanEvents
import WitanSystem
import WitanText

/// An empty file that no other writer of events can claim while this object exists.
final class ClaimedFile {
  let path: String
  let descriptor: Int32

  /// Creates a file. An existing one is replaced if `check` doesn't throw; its readers keep it.
  init(_ path: String, replacingIf check: () throws(WitanError) -> Void) throws(WitanError) {
    self.path = path
    var (descriptor, size) = try Self.claim(path)
    if size > 0 {
      let old = descriptor
      defer { witan_close(old) }
      try check()
      let target = witan_realpath(path)
      defer { witan_free(target) }
      guard let target, witan_unlink(target) == 0 else {
        throw WitanError(path, cannot: "replace", code: witan_errno())
      }
      (descriptor, size) = try Self.claim(path)
    }
    self.descriptor = descriptor
  }

  deinit {
    Descriptor.release(descriptor)
    witan_close(descriptor)
  }

  /// Devices and pipes aren't locked.
  private static func claim(_ path: String) throws(WitanError) -> (descriptor: Int32, size: Int) {
    let isFile = witan_stat(path).isRegular || !witan_exists(path)
    let descriptor = witan_open(
      path, (isFile ? WITAN_O_RDWR : WITAN_O_WRONLY) | WITAN_O_CREAT, 0o666)
    guard descriptor >= 0 else { throw WitanError(path, cannot: "create", code: witan_errno()) }
    guard isFile else { return (descriptor, 0) }
    // Another writer may have replaced the file before it was locked.
    guard Descriptor.claim(descriptor), witan_fstat(descriptor).inode == witan_stat(path).inode
    else {
      witan_close(descriptor)
      throw WitanError(busy: path)
    }
    return (descriptor, witan_fstat(descriptor).size)
  }
}
