import CWitanSystem
import Synchronization
import Witan
import WitanNode
import WitanProofs

/// A thread's place in the pool: checks one claim at a time, in this process or by a worker process
/// that is replaced when it dies.
final class Lane: Sendable {
  /// The part that other threads access.
  private struct State {
    var worker: Int32?
    var isClosed = false
  }

  private let isolation: ProofPool.Isolation
  private let state = Mutex(State())

  /// The number of attempts for a claim whose worker crashes or stalls.
  private static let attempts = 2
  /// The number of attempts for a claim whose worker is killed. A claim can't cause that, except
  /// when the machine runs out of memory.
  private static let attemptsAfterKills = 6

  init(_ isolation: ProofPool.Isolation) { self.isolation = isolation }

  /// The current worker process.
  var worker: Int32? { state.withLock { $0.worker } }

  /// Checks claims until the queue is closed.
  func serve(_ queue: JobQueue) {
    switch isolation {
    case .none: solveJobs(from: queue)
    case .processes(let executable, let arguments, let environment):
      serve(
        queue,
        by: WorkerProcess.Launch(
          executable: executable, arguments: arguments, environment: environment))
    }
  }

  /// Checks claims on this thread. The solver needs 17 MiB for each claim; the memory is kept for
  /// the next one, and released when the lane is idle.
  private func solveJobs(from queue: JobQueue) {
    var solver = PreparedSolver()
    func rest() {
      solver.rest()
      FreedMemory.giveBack()
    }
    while let job = queue.next(whenEmpty: { solver.prepare() }, whenIdle: rest) {
      job.completion(job.question.answer(by: &solver))
    }
    rest()
  }

  private func serve(_ queue: JobQueue, by launch: WorkerProcess.Launch) {
    var worker: WorkerProcess?
    while let job = queue.next(
      whenEmpty: { worker?.send(.prepare) }, whenIdle: { worker?.send(.rest) })
    {
      job.completion(measuredRuling(of: job.question, by: &worker, launch))
    }
    dismiss(&worker)
  }

  /// Aborts the current claim.
  func close() {
    state.withLock { state in
      state.isClosed = true
      if let worker = state.worker { witan_kill(worker, WITAN_SIGKILL) }
    }
  }

  private func measuredRuling(
    of question: WorkerQuestion, by worker: inout WorkerProcess?, _ launch: WorkerProcess.Launch
  ) -> MeasuredRuling {
    var last = Ruling.Rejection.unavailable("no worker process could be started")
    var own = 0
    var foreign = 0
    while own < Self.attempts, foreign < Self.attemptsAfterKills {
      if let count = worker?.count, count >= ProofPool.claimsPerWorker { dismiss(&worker) }
      if worker == nil, !employ(&worker, launch) { break }
      switch worker?.ask(question) {
      case .measuredRuling(let measuredRuling)?:
        // The next worker may find the right library.
        if case .rejected(.unavailable) = measuredRuling.ruling.outcome { dismiss(&worker) }
        guard measuredRuling.ruling.outcome == .rejected(.outOfMemory) else {
          return measuredRuling
        }
        // The worker's memory from earlier claims may have caused this: try a new worker.
        let wasFirst = worker?.count == 1
        dismiss(&worker)
        if wasFirst { return measuredRuling }
      case .lost(let reason)?:
        dismiss(&worker)
        last = reason
        guard reason != .timedOut else {
          // Another attempt would take as much time again. Start the next worker now, so that the
          // next claim needn't wait for it.
          _ = employ(&worker, launch)
          return MeasuredRuling(Ruling(.rejected(reason)))
        }
        if reason == .crashed(signal: WITAN_SIGKILL) { foreign += 1 } else { own += 1 }
      case nil: own += 1
      }
    }
    // The claim isn't to blame if workers die on any other, too.
    if case .crashed = last, own == Self.attempts, let claim = ProofWorker.trial,
      employ(&worker, launch),
      case .lost? = worker?.ask(.init(claim: claim))
    {
      dismiss(&worker)
      last = .unavailable("workers crash at once; Z3's library may be damaged")
    }
    return MeasuredRuling(Ruling(.rejected(last)))
  }

  /// Starts a worker. Returns false once the lane is closed.
  private func employ(_ worker: inout WorkerProcess?, _ launch: WorkerProcess.Launch) -> Bool {
    guard !state.withLock({ $0.isClosed }) else { return false }
    worker = WorkerProcess(launch)
    let id = worker?.id
    return state.withLock { state in
      state.worker = id
      if state.isClosed, let id { witan_kill(id, WITAN_SIGKILL) }
      return !state.isClosed
    }
  }

  /// Ends a worker. Its process ID is cleared first, because it may be reused.
  private func dismiss(_ worker: inout WorkerProcess?) {
    state.withLock { $0.worker = nil }
    worker = nil
  }
}
