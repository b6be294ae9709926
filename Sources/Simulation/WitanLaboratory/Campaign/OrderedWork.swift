import Witan
import WitanNode
import WitanProgram
import WitanText

/// Runs tasks in a worker pool. Results are delivered in the order of the tasks, so that
/// nothing depends on the speed of a thread.
package struct OrderedWork: Sendable {
  let size: Int

  /// Uses one thread per processor by default.
  package init(size: Int? = nil) { self.size = size ?? SystemThread.processors }

  /// Runs tasks until none is left or `deliver` returns false. One thread at a time calls `tasks`;
  /// `deliver` is called on the caller's thread. So is `observe`, with the tasks that are running, at
  /// least ten times a second.
  package func run<Task: Sendable, Result: Sendable>(
    _ tasks: @escaping () -> Task?, by body: @escaping @Sendable (Task) -> Result,
    deliver: (Task, Result) throws -> Bool, observe: ([Task]) -> Void = { _ in }
  ) throws {
    let queue = TaskQueue(tasks: tasks, lead: 64 * size, body: body)
    let pool = try WorkerPool(threads: size)
    defer {
      queue.stop()
      pool.finish()
    }
    for _ in 0..<max(1, size) { pool.submit { queue.work() } }
    while true {
      observe(queue.running)
      guard let next = queue.next(until: SystemClock.uptime + .milliseconds(100)) else { continue }
      guard let (task, result) = next, try deliver(task, result) else { return }
    }
  }
}

/// The part of a command's progress that a pool works on.
package struct WorkRange {
  var done: UInt64 = 0
  /// Nil if only the deadline ends the work.
  var total: UInt64?
  /// On the wall clock, in nanoseconds.
  var deadline: UInt64?

  package init(done: UInt64 = 0, total: UInt64? = nil, deadline: UInt64? = nil) {
    self.done = done
    self.total = total
    self.deadline = deadline
  }
}

extension OrderedWork {
  /// Runs tasks like ``run(_:by:deliver:observe:)``, with a progress bar that shows the speed and the
  /// remaining time. After ctrl-C or the deadline, tasks that have begun are still delivered, and
  /// `unfinished` is first called for each of those that are still running.
  package func run<Task: Sendable, Result: Sendable>(
    _ title: String, _ range: WorkRange, _ output: Output, _ tasks: @escaping () -> Task?,
    by body: @escaping @Sendable (Task) -> Result, deliver: (Task, Result) throws -> Bool,
    unfinished: (Task) -> Void = { _ in }
  ) throws {
    let start = Stopwatch.wall.nanoseconds
    let progress = output.progress(title)
    var done = range.done
    let deadline = range.deadline ?? .max
    let isInterrupted = output.isInterrupted
    let isOver = { Stopwatch.wall.nanoseconds >= deadline || isInterrupted() }
    var hasEnded = false
    try run({ isOver() ? nil : tasks() }, by: body) { task, result in
      done += 1
      let now = Stopwatch.wall.nanoseconds
      let speed = Double(done - range.done) / max(1e-9, Double(now - start) / 1e9)
      let left = [
        range.total.map { Double($0 - min($0, done)) / speed },
        range.deadline.map { now < $0 ? Double($0 - now) / 1e9 : 0 },
      ].compactMap(\.self).min()
      progress.update(
        Int(clamping: done), of: range.total.map { Int(clamping: $0) },
        detail: "\(Human.number(speed)) per second"
          + (left.map { ", \(Human.time(nanoseconds: $0 * 1e9)) left" } ?? ""))
      return try deliver(task, result)
    } observe: { running in
      guard !hasEnded, isOver() else { return }
      hasEnded = true
      for task in running { unfinished(task) }
    }
    progress.finish()
  }
}

/// Hands out tasks to threads, and collects their results.
private final class TaskQueue<Task: Sendable, Result: Sendable>: Sendable {
  private struct State {
    let tasks: () -> Task?
    var taken = 0
    var delivered = 0
    var hasMore = true
    var running: [(number: Int, task: Task)] = []
    var results: [Int: (Task, Result)] = [:]
  }

  private let state: ConditionLock<State>
  private let body: @Sendable (Task) -> Result
  /// The maximum number of tasks that aren't delivered.
  private let lead: Int

  init(tasks: @escaping () -> Task?, lead: Int, body: @escaping @Sendable (Task) -> Result) {
    // Only called with the lock held.
    nonisolated(unsafe) let start = State(tasks: tasks)
    state = ConditionLock(start)
    self.body = body
    self.lead = lead
  }

  /// Runs tasks on the calling thread until none is left.
  func work() {
    while let (number, task) = take() {
      let result = body(task)
      state.enter { state in
        state.running.removeAll { $0.number == number }
        state.results[number] = (task, result)
      }
    }
  }

  private func take() -> (Int, Task)? {
    state.wait { state in
      if state.hasMore, state.taken - state.delivered >= lead { return nil }
      guard state.hasMore, let task = state.tasks() else {
        state.hasMore = false
        return .some(nil)
      }
      state.running.append((state.taken, task))
      state.taken += 1
      return (state.taken - 1, task)
    }
  }

  var running: [Task] { state.enter { $0.running.map(\.task) } }

  /// The next result in the order of the tasks. The inner value is nil after the last one, and the
  /// outer one if the time has come first.
  func next(until uptime: Micros) -> (Task, Result)?? {
    state.wait(until: uptime) { state -> (Task, Result)?? in
      if let next = state.results.removeValue(forKey: state.delivered) {
        state.delivered += 1
        return .some(next)
      }
      return state.hasMore || state.delivered < state.taken ? nil : .some(nil)
    }
  }

  func stop() { state.enter { $0.hasMore = false } }
}
