import CTransport
import Glibc
import Synchronization
import Witan
import WitanText

/// A thread that waits for sockets, timers, and work from other threads.
///
/// Other threads may call only ``submit(_:)``, ``performIfIdle(_:)`` and ``stop()``.
package final class EventLoop: @unchecked Sendable {
  // Unchecked: everything but the submissions is only used with `turn` held.

  struct Readiness: OptionSet {
    let rawValue: UInt32

    static let readable = Readiness(rawValue: EPOLLIN.rawValue)
    static let writable = Readiness(rawValue: EPOLLOUT.rawValue)
  }

  private struct Submissions {
    var work: [@Sendable () -> Void] = []
    var isStopping = false
  }

  private let poll: Int32
  /// Wakes the thread.
  private let bell: Int32
  private let submissions = Mutex(Submissions())
  /// Held by the loop's thread unless it waits. The value is whether the loop runs.
  private let turn = Mutex(false)
  private var watchers: [Int32: (Readiness) -> Void] = [:]
  private var timers: [UInt64: (due: Micros, body: () -> Void)] = [:]
  private var lastTimer: UInt64 = 0
  /// No timer is due before this time.
  private var earliest: Micros?
  /// Called at the end of each turn.
  package var turnEnded: () -> Void = {}

  package init() throws(Diagnostic) {
    poll = epoll_create1(Int32(EPOLL_CLOEXEC))
    bell = eventfd(0, Int32(EFD_NONBLOCK | EFD_CLOEXEC))
    guard poll >= 0, bell >= 0 else {
      throw Diagnostic.environment(
        "can't wait for connections: \(String(cString: strerror(errno)))",
        remedy: "raise the number of open files with ulimit -n")
    }
    // Edge-triggered, so that it needn't be read.
    control(EPOLL_CTL_ADD, bell, Readiness(rawValue: EPOLLIN.rawValue | EPOLLET.rawValue))
  }

  deinit {
    close(poll)
    close(bell)
  }

  // MARK: Other threads

  /// Runs work on the loop's thread.
  package func submit(_ work: @escaping @Sendable () -> Void) {
    let isFirst = submissions.withLock { submissions in
      submissions.work.append(work)
      return submissions.work.count == 1
    }
    if isFirst { eventfd_write(bell, 1) }
  }

  /// Runs work on the calling thread if the loop has nothing to do, which saves waking its thread. Returns
  /// whether it did.
  package func performIfIdle(_ work: () -> Void) -> Bool {
    turn.withLockIfAvailable { isRunning in
      guard isRunning, submissions.withLock(\.work.isEmpty) else { return false }
      let before = earliest
      work()
      if earliest != before { eventfd_write(bell, 1) }
      return true
    } ?? false
  }

  /// Ends `run` after the submitted work.
  package func stop() {
    submissions.withLock { $0.isStopping = true }
    eventfd_write(bell, 1)
  }

  // MARK: Sockets

  private func control(_ operation: Int32, _ descriptor: Int32, _ interest: Readiness) {
    var event = epoll_event(events: interest.rawValue, data: epoll_data_t(fd: descriptor))
    epoll_ctl(poll, operation, descriptor, &event)
  }

  func watch(
    _ descriptor: Int32, for interest: Readiness, _ watcher: @escaping (Readiness) -> Void
  ) {
    watchers[descriptor] = watcher
    control(EPOLL_CTL_ADD, descriptor, interest)
  }

  func change(_ descriptor: Int32, to interest: Readiness) {
    control(EPOLL_CTL_MOD, descriptor, interest)
  }

  /// Call this before the socket is closed.
  func forget(_ descriptor: Int32) {
    watchers[descriptor] = nil
    control(EPOLL_CTL_DEL, descriptor, [])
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

  func cancel(_ timer: UInt64) { timers[timer] = nil }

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
    var events = [epoll_event](repeating: epoll_event(), count: 256)
    var wait: Int32? = 0
    while let limit = wait {
      let count = epoll_wait(poll, &events, Int32(events.count), limit)
      wait = turn.withLock { isRunning in
        isRunning = serve(events.prefix(Int(max(0, count))))
        return isRunning ? timeout : nil
      }
    }
  }

  /// One turn. Returns false after the last one.
  private func serve(_ events: ArraySlice<epoll_event>) -> Bool {
    // An earlier event of this turn may have closed the socket.
    for event in events { watchers[event.data.fd]?(Readiness(rawValue: event.events)) }
    let (work, isStopping) = submissions.withLock { (exchange(&$0.work, with: []), $0.isStopping) }
    for body in work { body() }
    fireTimers()
    turnEnded()
    return !isStopping
  }
}
