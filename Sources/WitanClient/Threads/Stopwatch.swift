import Glibc
import Witan

/// A monotonic clock.
package enum Stopwatch: Sendable {
  case wall
  /// The processor time of the calling thread, which other load doesn't affect.
  case thread

  package var nanoseconds: UInt64 {
    var time = timespec()
    clock_gettime(self == .wall ? CLOCK_MONOTONIC : CLOCK_THREAD_CPUTIME_ID, &time)
    return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
  }

  /// The duration of `body` in seconds.
  package func seconds(of body: () throws -> Void) rethrows -> Double {
    let start = nanoseconds
    try body()
    return Double(nanoseconds - start) / 1e9
  }
}
