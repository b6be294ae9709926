import Witan
import WitanNode
import WitanProofs

/// Claims that wait for a lane. Urgent ones come first, otherwise in order of arrival.
final class JobQueue: Sendable {
  /// A claim, and the callback for its result.
  struct Job: Sendable {
    let question: WorkerQuestion
    /// A result that makes judging unnecessary: a ruling that is known by now, or a cancellation.
    let settled: @Sendable () -> MeasuredRuling?
    let completion: @Sendable (MeasuredRuling) -> Void
  }

  /// A first-in, first-out queue with amortised constant time.
  private struct Queue {
    private var jobs: [Job] = []
    private var served = 0

    mutating func append(contentsOf more: [Job]) { jobs += more }

    mutating func next() -> Job? {
      guard served < jobs.count else { return nil }
      let job = jobs[served]
      served += 1
      if 2 * served > jobs.count {
        jobs.removeFirst(served)
        served = 0
      }
      return job
    }
  }

  private struct Queues {
    var urgent = Queue()
    var others = Queue()
    var isClosed = false
  }

  private let queues = ConditionLock(Queues())

  func append(_ jobs: [Job], isUrgent: Bool) {
    queues.enter { queues in
      if isUrgent {
        queues.urgent.append(contentsOf: jobs)
      } else {
        queues.others.append(contentsOf: jobs)
      }
    }
  }

  /// The time after which an idle lane releases its memory.
  private static let timeout: Micros = .seconds(1)

  /// Waits for the next claim; nil once the queue is closed. Calls `prepare` if the queue is empty,
  /// and `rest` if it stays empty.
  func next(whenEmpty prepare: () -> Void, whenIdle rest: () -> Void) -> Job? {
    if let job = queues.wait(until: 0, for: Self.next) { return job }
    prepare()
    if let job = queues.wait(until: SystemClock.uptime + Self.timeout, for: Self.next) {
      return job
    }
    rest()
    return queues.wait(for: Self.next)
  }

  private static func next(in queues: inout Queues) -> Job?? {
    if queues.isClosed { return .some(nil) }
    guard let job = queues.urgent.next() ?? queues.others.next() else { return nil }
    return .some(job)
  }

  /// Discards the remaining claims.
  func close() { queues.enter { $0.isClosed = true } }
}
