import Glibc
import Witan

/// Settings of the allocator for freed memory. Glibc's module doesn't contain malloc.h, so its
/// functions are looked up by name.
public enum FreedMemory {
  /// Returns all freed memory to the kernel.
  public static func giveBack() {
    guard let symbol = dlsym(nil, "malloc_trim") else { return }
    _ = unsafeBitCast(symbol, to: (@convention(c) (Int) -> Int32).self)(0)
  }

  /// Gives memory back soon after the process has grown, and otherwise once a minute, until the task is
  /// cancelled. All allocations wait meanwhile, for some milliseconds even if there is nothing to return.
  public static func giveBackRegularly() async throws {
    var (usage, faults, due) = (rusage(), 0, ContinuousClock.now)
    while true {
      // Members that started together shouldn't pause together.
      try await Task.sleep(for: .milliseconds(Int.random(in: 2_000...4_000)))
      getrusage(RUSAGE_SELF.rawValue, &usage)
      guard (usage.ru_minflt - faults) * Int(getpagesize()) > 64 << 20 || due < .now else {
        continue
      }
      giveBack()
      (faults, due) = (usage.ru_minflt, .now + .seconds(60))
    }
  }

  /// Keeps freed memory in the process until ``giveBack()``, so that the kernel doesn't map and zero
  /// each large buffer again.
  public static func keep() {
    // M_TRIM_THRESHOLD, M_TOP_PAD and M_MMAP_THRESHOLD, the last one at its maximum.
    set(-1, to: 256 << 20)
    set(-2, to: 16 << 20)
    set(-3, to: 32 << 20)
  }

  /// Lets all threads use one arena (M_ARENA_MAX). Further arenas return each 64 MiB that are free.
  package static func useOneArena() { set(-8, to: 1) }

  private static func set(_ option: Int32, to value: Int32) {
    guard let symbol = dlsym(nil, "mallopt") else { return }
    _ = unsafeBitCast(symbol, to: (@convention(c) (Int32, Int32) -> Int32).self)(option, value)
  }
}
