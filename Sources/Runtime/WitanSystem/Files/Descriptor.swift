import CWitanSystem

package enum Descriptor {
  /// Writes all bytes; returns the error number of a failure.
  package static func write(_ bytes: UnsafeRawBufferPointer, to descriptor: Int32) -> Int32? {
    var start = 0
    while start < bytes.count {
      let rest = UnsafeRawBufferPointer(rebasing: bytes[start...])
      let count = witan_write(descriptor, rest.baseAddress, rest.count)
      if count >= 0 {
        start += count
      } else if witan_errno() != WITAN_EINTR {
        return witan_errno()
      }
    }
    return nil
  }

  /// Syncs the folder that has this name, without which a new name may not survive a power failure.
  /// Returns the error number of a failure.
  static func syncFolder(containing path: String) -> Int32? {
    let name = path.utf8.reversed().drop { $0 == UInt8(ascii: "/") }
    let folder = name.drop { $0 != UInt8(ascii: "/") }.reversed() + [UInt8(ascii: ".")]
    let file = witan_open(
      String(decoding: folder, as: UTF8.self), WITAN_O_RDONLY | WITAN_O_DIRECTORY, 0)
    guard file >= 0 else { return witan_errno() }
    defer { witan_close(file) }
    return witan_fsync(file) == 0 ? nil : witan_errno()
  }

  /// Marks a file as being written; false if another descriptor has the mark. File systems without
  /// locks always succeed.
  package static func claim(_ descriptor: Int32) -> Bool {
    witan_lock_first_byte(descriptor, true)
      || (witan_errno() != WITAN_EAGAIN && witan_errno() != WITAN_EACCES)
  }

  /// Removes the mark. Closing does that too, unless a child process has a copy of the descriptor.
  package static func release(_ descriptor: Int32) { witan_lock_first_byte(descriptor, false) }
}
