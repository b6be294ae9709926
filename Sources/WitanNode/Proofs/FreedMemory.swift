import Glibc

/// Settings of the allocator for freed memory. Glibc's module doesn't contain malloc.h, so its
/// functions are looked up by name.
public enum FreedMemory {
  /// Returns all freed memory to the kernel.
  public static func giveBack() {
    guard let symbol = dlsym(nil, "malloc_trim") else { return }
    _ = unsafeBitCast(symbol, to: (@convention(c) (Int) -> Int32).self)(0)
  }

  /// Keeps freed memory in the process until ``giveBack()``.
  static func keep() {
    guard let symbol = dlsym(nil, "mallopt") else { return }
    let mallopt = unsafeBitCast(symbol, to: (@convention(c) (Int32, Int32) -> Int32).self)
    // M_TRIM_THRESHOLD, M_TOP_PAD and M_MMAP_THRESHOLD, the last one at its maximum.
    for (option, bytes) in [(-1, 256 << 20), (-2, 16 << 20), (-3, 32 << 20)] as [(Int32, Int32)] {
      _ = mallopt(option, bytes)
    }
    // M_ARENA_MAX: the arenas of further threads return memory regardless of these settings.
    _ = mallopt(-8, 1)
  }
}
