import Glibc

package enum Descriptor {
  /// Writes all bytes; returns the error number of a failure.
  package static func write(_ bytes: UnsafeRawBufferPointer, to descriptor: Int32) -> Int32? {
    var start = 0
    while start < bytes.count {
      let rest = UnsafeRawBufferPointer(rebasing: bytes[start...])
      let count = Glibc.write(descriptor, rest.baseAddress, rest.count)
      if count >= 0 {
        start += count
      } else if errno != EINTR {
        return errno
      }
    }
    return nil
  }

  /// Marks a file as being written; false if another descriptor has the mark. File systems without
  /// locks always succeed.
  package static func claim(_ descriptor: Int32) -> Bool {
    lock(descriptor, F_WRLCK) || (errno != EAGAIN && errno != EACCES)
  }

  /// Removes the mark. Closing does that too, unless a child process has a copy of the descriptor.
  package static func release(_ descriptor: Int32) { _ = lock(descriptor, F_UNLCK) }

  /// Locks a byte that SQLite doesn't use. On NFS, `flock` would collide with SQLite's locks.
  private static func lock(_ descriptor: Int32, _ type: Int32) -> Bool {
    var range = flock()
    (range.l_type, range.l_start, range.l_len) = (Int16(type), 0, 1)
    let setLockOfDescription: Int32 = 37
    return fcntl(descriptor, setLockOfDescription, &range) == 0
  }
}
