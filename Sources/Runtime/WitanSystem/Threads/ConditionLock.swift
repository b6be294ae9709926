import CWitanSystem
import Witan

/// A value behind a lock, with threads that wait for a condition.
package final class ConditionLock<State>: @unchecked Sendable {
  // Unchecked: the value is only accessed with the lock held.
  private let monitor = witan_monitor_create()
  private var state: State

  package init(_ state: sending State) { self.state = state }

  deinit { witan_monitor_destroy(monitor) }

  /// Changes the value and wakes all waiting threads.
  package func enter<Result>(_ body: (inout State) -> Result) -> Result {
    witan_monitor_enter(monitor)
    defer { witan_monitor_leave(monitor) }
    return body(&state)
  }

  /// Waits until the closure returns a result. It may change the value then.
  package func wait<Result>(for body: (inout State) -> Result?) -> Result {
    witan_monitor_enter(monitor)
    defer { witan_monitor_leave(monitor) }
    while true {
      if let result = body(&state) { return result }
      witan_monitor_wait(monitor)
    }
  }

  /// Waits until the closure returns a result, or returns nil when the time has come.
  package func wait<Result>(until uptime: Micros, for body: (inout State) -> Result?) -> Result? {
    witan_monitor_enter(monitor)
    defer { witan_monitor_leave(monitor) }
    while true {
      if let result = body(&state) { return result }
      if !witan_monitor_wait_until(monitor, uptime.rawValue) { return body(&state) }
    }
  }
}
