import CWitanSystem
import Synchronization
import Witan
import WitanText

/// A thread that waits for sockets, timers, and work from other threads.
///
/// Other threads may call only ``submit(_:)``, ``performIfIdle(_:)`` and ``stop()``.
package final class EventLoop: @unchecked Sendable {
  // Unchecked: everything but the submissions is only used with `lock` held.

  struct Readiness: OptionSet {
    let rawValue: Int32

    static let readable = Readiness(rawValue: WITAN_READABLE)
    static let writable = Readiness(rawValue: WITAN_WRITABLE)
  }

  private struct Submissions {
    var work: [@Sendable () -> Void] = []
    var isStopping = false
  }

  private let poller: OpaquePointer
  private let submissions = Mutex(Submissions())
  /// Held by the loop's thread unless it waits. The value is whether the loop runs.
  private let lock = Mutex(false)
  private var watchers: [Int32: (Readiness) -> Void] = [:]
  private var timers: [UInt64: (due: Micros, body: () -> Void)] = [:]
  private var lastTimer: UInt64 = 0
  /// No timer is due before this time.
  private var earliest: Micros?
  /// Called at the end of each iteration.
  package var iterationEnded: () -> Void = {}

  package init() throws(WitanError) {
    guard let poller = witan_poller_create() else {
      throw WitanError.environment(
        "can't wait for connections: \(String(cString: witan_strerror(witan_errno())))",
        remedy: "raise the number of open files with ulimit -n")
    }
    self.poller = poller
  }

  deinit { witan_poller_destroy(poller) }

  // MARK: Other threads

  /// Runs work on the loop's thread.
  package func submit(_ work: @escaping @Sendable () -> Void) {
    let isFirst = submissions.withLock { submissions in
      submissions.work.append(work)
      return submissions.work.count == 1
    }
    if isFirst { witan_poller_wake(poller) }
  }

  /// Runs work on the calling thread if the loop has nothing to do, which saves waking its thread.
  /// Returns whether it did.
  package func performIfIdle(_ work: () -> Void) -> Bool {
    lock.withLockIfAvailable { isRunning in
      guard isRunning, submissions.withLock(\.work.isEmpty) else { return false }
      let before = earliest
      work()
      if earliest != before { witan_poller_wake(poller) }
      return true
    } ?? false
  }

  /// Ends `run` after the submitted work.
  package func stop() {
    submissions.withLock { $0.isStopping = true }
    witan_poller_wake(poller)
  }

  // MARK: Sockets

  func watch(
    _ descriptor: Int32, for interest: Readiness, _ watcher: @escaping (Readiness) -> Void
  ) {
    watchers[descriptor] = watcher
    change(descriptor, to: interest)
  }

  func change(_ descriptor: Int32, to interest: Readiness) {
    witan_poller_watch(poller, descriptor, interest.rawValue)
  }

  /// Call this before the socket is closed.
  func forget(_ descriptor: Int32) {
    watchers[descriptor] = nil
    witan_poller_forget(poller, descriptor)
  }

  // MARK: Timers

  @discardableResult
  package func after(_ delay: Micros, _ body: @escaping () -> Void) -> UInt64 {
    lastTimer += 1
    let due = SystemClock.uptime + delay
    timers[lastTimer] = (due, body)
    earliest = min(earliest ?? due, due)
    return lastTimer
  }

  package func cancel(_ timer: UInt64) { timers[timer] = nil }

  private func fireTimers() {
    let now = SystemClock.uptime
    guard let due = earliest, due <= now else { return }
    defer { earliest = timers.values.lazy.map(\.due).min() }
    // In the order of their creation.
    for timer in timers.filter({ $0.value.due <= now }).keys.sorted() {
      timers.removeValue(forKey: timer)?.body()
    }
  }

  /// The time to wait in milliseconds, or -1 without timers.
  private var timeout: Int32 {
    guard let due = earliest else { return -1 }
    return Int32(clamping: ((due - SystemClock.uptime).rawValue + 999) / 1_000)
  }

  /// Serves everything until ``stop()`` is called.
  package func run() {
    var events = [witan_event](repeating: witan_event(), count: 256)
    var wait: Int32? = 0
    while let limit = wait {
      let count = witan_poller_wait(poller, &events, events.count, limit)
      wait = lock.withLock { isRunning in
        isRunning = serve(events.prefix(count))
        return isRunning ? timeout : nil
      }
    }
  }

  /// One iteration. Returns false after the last one.
  private func serve(_ events: ArraySlice<witan_event>) -> Bool {
    // An earlier event of this iteration may have closed the socket.
    for event in events { watchers[event.socket]?(Readiness(rawValue: event.readiness)) }
    let (work, isStopping) = submissions.withLock { (exchange(&$0.work, with: []), $0.isStopping) }
    for body in work { body() }
    fireTimers()
    iterationEnded()
    return !isStopping
  }
}
