import CWitanSystem
import Witan

/// A monotonic clock.
package enum Stopwatch: Sendable {
  case wall
  /// The processor time of the calling thread, which other load doesn't affect.
  case thread

  package var nanoseconds: UInt64 { self == .wall ? witan_uptime() : witan_thread_time() }

  /// The duration of `body` in seconds.
  package func seconds(of body: () throws -> Void) rethrows -> Double {
    let start = nanoseconds
    try body()
    return Double(nanoseconds - start) / 1e9
  }
}
