import Foundation

/// Controls the library in the folder `Scheduler`, if the tests run under it.
enum Scheduler {
  /// Stalls threads and breaks connections, at this many of a million opportunities.
  static func setFaults(stalls: Int, longestStall milliseconds: Int, brokenConnections: Int) {
    typealias Function = @convention(c) (Int, Int, Int) -> Void
    guard let symbol = dlsym(nil, "witan_schedule_faults") else { return }
    unsafeBitCast(symbol, to: Function.self)(stalls, milliseconds, brokenConnections)
  }

  static var threadCount: Int? {
    typealias Function = @convention(c) () -> Int
    return dlsym(nil, "witan_schedule_thread_count").map { unsafeBitCast($0, to: Function.self)() }
  }
}

/// Waits for a random time. Under the scheduler, the system's random numbers come from its seed.
func pause(milliseconds: ClosedRange<Int>) async throws {
  try await Task.sleep(for: .milliseconds(Int.random(in: milliseconds)))
}
