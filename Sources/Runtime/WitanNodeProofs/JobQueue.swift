import Witan
import WitanNode
import WitanProofs

/// Claims that wait for a lane, in order of arrival.
final class JobQueue: Sendable {
  /// A claim, and the callback for its result.
  struct Job: Sendable {
    let question: WorkerQuestion
    let completion: @Sendable (MeasuredRuling) -> Void
  }

  private struct State {
    var jobs: ArraySlice<Job> = []
    var isClosed = false
  }

  private let state = ConditionLock(State())

  func append(_ jobs: [Job]) { state.enter { $0.jobs += jobs } }

  /// The time after which an idle lane releases its memory.
  private static let timeout: Micros = .seconds(1)

  /// Waits for the next claim; nil once the queue is closed. Calls `prepare` if the queue is empty,
  /// and `rest` if it stays empty.
  func next(whenEmpty prepare: () -> Void, whenIdle rest: () -> Void) -> Job? {
    if let job = state.wait(until: 0, for: Self.next) { return job }
    prepare()
    if let job = state.wait(until: SystemClock.uptime + Self.timeout, for: Self.next) {
      return job
    }
    rest()
    return state.wait(for: Self.next)
  }

  private static func next(in state: inout State) -> Job?? {
    if state.isClosed { return .some(nil) }
    guard let job = state.jobs.popFirst() else { return nil }
    return .some(job)
  }

  /// Rejects the remaining claims.
  func close() {
    let rest = state.enter { state in
      state.isClosed = true
      return exchange(&state.jobs, with: [])
    }
    for job in rest {
      job.completion(MeasuredRuling(Ruling(.rejected(.unavailable("the pool was closed")))))
    }
  }
}
