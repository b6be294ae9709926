import Glibc
import Witan

/// A value behind a lock, with threads that wait for a condition.
package final class ConditionLock<State>: @unchecked Sendable {
  // Unchecked: the value is only accessed with the lock held.
  private let lock = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let change = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private var state: State

  package init(_ state: sending State) {
    self.state = state
    pthread_mutex_init(lock, nil)
    // Timeouts use a clock that can't be set.
    var attributes = pthread_condattr_t()
    pthread_condattr_init(&attributes)
    defer { pthread_condattr_destroy(&attributes) }
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
    pthread_cond_init(change, &attributes)
  }

  deinit {
    pthread_cond_destroy(change)
    pthread_mutex_destroy(lock)
    change.deallocate()
    lock.deallocate()
  }

  /// Changes the value and wakes all waiting threads.
  package func enter<Result>(_ body: (inout State) -> Result) -> Result {
    pthread_mutex_lock(lock)
    defer {
      // In this order, no woken thread has to wait for the lock.
      pthread_mutex_unlock(lock)
      pthread_cond_broadcast(change)
    }
    return body(&state)
  }

  /// Waits until the closure returns a result. It may change the value then.
  package func wait<Result>(for body: (inout State) -> Result?) -> Result {
    pthread_mutex_lock(lock)
    defer {
      // In this order, no woken thread has to wait for the lock.
      pthread_mutex_unlock(lock)
      pthread_cond_broadcast(change)
    }
    while true {
      if let result = body(&state) { return result }
      pthread_cond_wait(change, lock)
    }
  }

  /// Waits until the closure returns a result, or returns nil when the time has come.
  package func wait<Result>(until uptime: Micros, for body: (inout State) -> Result?) -> Result? {
    var deadline = timespec(
      tv_sec: Int(clamping: uptime.rawValue / 1_000_000),
      tv_nsec: Int(uptime.rawValue % 1_000_000) * 1_000)
    pthread_mutex_lock(lock)
    defer {
      // In this order, no woken thread has to wait for the lock.
      pthread_mutex_unlock(lock)
      pthread_cond_broadcast(change)
    }
    while true {
      if let result = body(&state) { return result }
      if pthread_cond_timedwait(change, lock, &deadline) == ETIMEDOUT { return body(&state) }
    }
  }
}
