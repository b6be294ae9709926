import CWitanSystem
import Witan

/// Settings of the allocator for freed memory.
public enum FreedMemory {
  /// Returns all freed memory to the kernel.
  public static func giveBack() { witan_trim_memory() }

  /// Gives memory back soon after the process has grown, and otherwise once a minute, until the
  /// task is cancelled. All allocations wait meanwhile, for some milliseconds even if there is
  /// nothing to return.
  public static func giveBackRegularly() async throws {
    var mapped = 0
    var due = ContinuousClock.now
    while true {
      // Members that started together shouldn't pause together.
      try await Task.sleep(for: .milliseconds(Int.random(in: 2_000...4_000)))
      guard witan_faulted_bytes() - mapped > 64 << 20 || due < .now else { continue }
      giveBack()
      mapped = witan_faulted_bytes()
      due = .now + .seconds(60)
    }
  }

  /// Keeps freed memory in the process until ``giveBack()``, so that the kernel doesn't map and
  /// zero each large buffer again.
  public static func keep() { witan_keep_freed_memory(false) }
}
