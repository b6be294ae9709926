import CWitanSystem
import Witan
import WitanText

/// SIGINT, SIGTERM, SIGHUP and the end of child processes, received one after the other.
///
/// Create this before any thread starts: threads inherit that the signals are blocked.
package struct Signals {
  package init() { witan_block_signals() }

  /// Waits for the next signal.
  package mutating func next() -> Int32 { witan_next_signal() }

  /// Runs an operation until it ends, or until a signal cancels it. A second signal ends the
  /// process at once.
  package mutating func run<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
  ) throws -> Value {
    let waiter = witan_thread_self()
    let outcome = ConditionLock<Result<Value, any Error>?>(nil)
    let task = Task {
      let result: Result<Value, any Error>
      do { result = .success(try await body()) } catch { result = .failure(error) }
      outcome.enter { $0 = result }
      witan_signal_thread(waiter, WITAN_SIGCHLD)
    }
    while true {
      let signal = next()
      if let result = outcome.enter({ $0 }) { return try result.get() }
      guard signal != WITAN_SIGCHLD else { continue }
      guard !task.isCancelled else { witan_exit(128 + signal) }
      task.cancel()
    }
  }
}
