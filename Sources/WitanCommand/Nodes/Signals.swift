import Glibc
import Witan
import WitanNode

/// SIGINT, SIGTERM, SIGHUP and the end of child processes, received one after the other.
///
/// Create this before any thread starts: threads inherit that the signals are blocked.
struct Signals {
  private var set = sigset_t()

  init() {
    sigemptyset(&set)
    for signal in [SIGINT, SIGTERM, SIGCHLD] { sigaddset(&set, signal) }
    // A blocked signal would arrive although nohup has had it ignored.
    var action = sigaction()
    sigaction(SIGHUP, nil, &action)
    if action.__sigaction_handler.sa_handler == nil { sigaddset(&set, SIGHUP) }
    pthread_sigmask(SIG_BLOCK, &set, nil)
  }

  /// Waits for the next signal.
  mutating func next() -> Int32 {
    var signal: Int32 = 0
    while sigwait(&set, &signal) != 0 {}
    return signal
  }

  /// Runs an operation until it ends, or until a signal cancels it. A second signal ends the process
  /// at once.
  mutating func run<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
  ) throws -> Value {
    let waiter = pthread_self()
    let outcome = ConditionLock<Result<Value, any Error>?>(nil)
    let task = Task {
      let result: Result<Value, any Error>
      do { result = .success(try await body()) } catch { result = .failure(error) }
      outcome.enter { $0 = result }
      pthread_kill(waiter, SIGCHLD)
    }
    while true {
      let signal = next()
      if let result = outcome.enter({ $0 }) { return try result.get() }
      guard signal != SIGCHLD else { continue }
      guard !task.isCancelled else { exit(128 + signal) }
      task.cancel()
    }
  }
}
