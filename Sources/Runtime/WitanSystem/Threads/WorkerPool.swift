import Witan
import WitanText

/// Threads that perform work in the order of submission.
package final class WorkerPool: Sendable {
  private struct State {
    var work: [@Sendable () -> Void] = []
    var isClosed = false
  }

  private let state: ConditionLock<State>
  private let threads: [SystemThread]

  package init(named name: String? = nil, threads count: Int, stackBytes: Int = 16 << 20)
    throws(WitanError)
  {
    let state = ConditionLock(State())
    var threads: [SystemThread] = []
    for _ in 0..<max(1, count) {
      threads.append(
        try SystemThread(named: name, stackBytes: stackBytes) {
          while let work = state.wait(for: { state -> (@Sendable () -> Void)?? in
            if !state.work.isEmpty { return state.work.removeFirst() }
            return state.isClosed ? .some(nil) : nil
          }) { work() }
        })
    }
    self.state = state
    self.threads = threads
  }

  package func submit(_ work: @escaping @Sendable () -> Void) {
    state.enter { $0.work.append(work) }
  }

  /// Waits until all submitted work is done, and ends the threads.
  package func finish() {
    state.enter { $0.isClosed = true }
    for thread in threads { thread.join() }
  }
}
