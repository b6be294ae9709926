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

  /// Marks a file as being written; false if another descriptor has the mark. File systems without
  /// locks always succeed.
  package static func claim(_ descriptor: Int32) -> Bool {
    witan_lock_first_byte(descriptor, true)
      || (witan_errno() != WITAN_EAGAIN && witan_errno() != WITAN_EACCES)
  }

  /// Removes the mark. Closing does that too, unless a child process has a copy of the descriptor.
  package static func release(_ descriptor: Int32) { witan_lock_first_byte(descriptor, false) }
}
