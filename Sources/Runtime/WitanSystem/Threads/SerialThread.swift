import Synchronization
import Witan

/// Runs the tasks that prefer it one after the other, outside the cooperative pool. It has a thread
/// only while it is in use.
package final class SerialThread: TaskExecutor {
  /// A second thread exists only for the moment in which the first becomes idle.
  private let threads = ThreadCache(limit: 2)
  private let state = Mutex<(jobs: [UnownedJob], isRunning: Bool)>(([], false))

  package init() {}

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    let wasRunning = state.withLock { state in
      state.jobs.append(job)
      return exchange(&state.isRunning, with: true)
    }
    guard !wasRunning, !threads.start({ self.runJobs() }) else { return }
    // There is no thread to be had, and a job must never be dropped.
    Task { runJobs() }
  }

  private func runJobs() {
    while true {
      let jobs = state.withLock { state in
        state.isRunning = !state.jobs.isEmpty
        return exchange(&state.jobs, with: [])
      }
      guard !jobs.isEmpty else { return }
      for job in jobs { job.runSynchronously(on: asUnownedTaskExecutor()) }
    }
  }
}
