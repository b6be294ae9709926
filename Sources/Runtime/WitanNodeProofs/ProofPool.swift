import CWitanProofWorker
import CWitanSystem
import Synchronization
import Witan
import WitanNode
import WitanProofs

/// A worker pool that checks claims on all cores.
///
/// A claim that crashes the solver, exhausts its memory or hangs only affects its own worker: the
/// claim is rejected with that reason, and the worker is replaced. Since a process can be killed
/// for other reasons, the claim is first tried again on a new worker.
///
/// Use ``rulings(on:)`` where blocking is acceptable, and ``solve(_:then:)`` otherwise.
public final class ProofPool: ClaimSolver {
  /// The place where claims are checked.
  public enum Isolation: Sendable {
    /// Worker processes of any program that speaks their protocol.
    case processes(executable: String, arguments: [String], environment: [String] = [])
    /// Threads in this process. Only for trusted claims, since a claim may crash the solver.
    case none

    /// Worker processes of this executable, by default with its own Z3 library. If `isTested`, they
    /// give no ruling unless they have loaded that library, and it passes the `SolverSelfTest`.
    public static func workers(library: String? = nil, isTested: Bool = false) -> Self {
      let loaded = library ?? witan_solver_library().map { String(cString: $0) }
      let variables = [
        isTested ? "\(ProofWorker.solverVariable)=\(library ?? "")" : nil,
        loaded.map { "LD_PRELOAD=\($0)" },
      ]
      return .processes(
        executable: String(cString: witan_executable()), arguments: [WITAN_WORKER_ARGUMENT],
        environment: variables.compactMap(\.self))
    }
  }

  private let lanes: [Lane]
  private let queue = JobQueue()
  /// The threads of the lanes. They start with the first claim.
  private let threads = Mutex<[SystemThread]>([])

  /// The number of claims after which a worker is replaced: the solver never forgets a name.
  static let claimsPerWorker = 10_000

  /// A pool with one lane for each core by default.
  public init(_ isolation: Isolation = .workers(), lanes: Int? = nil) {
    let count = lanes ?? witan_processors()
    self.lanes = (0..<max(1, count)).map { _ in Lane(isolation) }
  }

  deinit {
    queue.close()
    for lane in lanes { lane.close() }
    // The last callback may release the pool on one of these threads.
    for thread in threads.withLock({ $0 }) { thread.join() }
  }

  /// The reason why a trivial claim isn't proved, or nil. Blocks until it is checked.
  public func findProblem() -> String? {
    ProofWorker.trial.flatMap { rulings(on: [$0])[0].outcome.reason }
  }

  /// The version of Z3 that checks this pool's claims. Blocks like ``findProblem()``.
  package func findVersion() -> SolverVersion {
    ProofWorker.trial.map { measuredRulings(on: [$0])[0].solver } ?? .loaded
  }

  /// The number of claims that are checked at the same time.
  public var width: Int { lanes.count }

  /// The rulings on claims, in order. Blocks until all are checked.
  public func rulings(on claims: [Claim]) -> [Ruling] {
    measuredRulings(on: claims).map(\.ruling)
  }

  /// The rulings with their duration. Blocks until all are checked.
  public func measuredRulings(on claims: [Claim]) -> [MeasuredRuling] {
    let outcome = ConditionLock<[MeasuredRuling]?>(nil)
    solve(claims) { measuredRulings in outcome.enter { $0 = measuredRulings }
    }
    return outcome.wait { $0 }
  }

  /// The current worker processes.
  var workers: [Int32] { lanes.compactMap(\.worker) }

  /// Checks claims in the background, and calls `completion` on a thread of the pool. When the pool
  /// is released, unfinished claims are rejected.
  public func solve(
    _ claims: [Claim], then completion: @escaping @Sendable ([MeasuredRuling]) -> Void
  ) {
    solve(claims, isShort: false, then: completion)
  }

  /// Does a host's job in the background, within the job's time limit, and calls `report` with the
  /// event for the host on a thread of the pool.
  public func perform(_ job: SolverJob, report: @escaping @Sendable (HostEvent) -> Void) {
    guard let claim = job.claim as? Claim else {
      return report(job.finished(with: Ruling(.rejected(.unavailable("it isn't a claim for Z3")))))
    }
    solve([claim], isShort: job.isShort) { report(job.finished(with: $0[0].ruling)) }
  }

  func solve(
    _ claims: [Claim], isShort: Bool,
    then completion: @escaping @Sendable ([MeasuredRuling]) -> Void
  ) {
    let none = MeasuredRuling(Ruling(.rejected(.unavailable("no thread could be started"))))
    let blank = [MeasuredRuling](repeating: none, count: claims.count)
    guard !claims.isEmpty, startThreads() else { return completion(blank) }
    let collected = Collected(blank)
    queue.append(
      claims.enumerated().map { index, claim in
        JobQueue.Job(
          question: WorkerQuestion(claim: claim, isShort: isShort)
        ) {
          if let all = collected.add($0, at: index) { completion(all) }
        }
      })
  }

  /// Returns false if no thread could be started.
  private func startThreads() -> Bool {
    threads.withLock { threads in
      guard threads.isEmpty else { return true }
      threads = lanes.compactMap { [queue] lane in
        try? SystemThread(stackBytes: ProofWorker.Limit.stackBytes) { lane.serve(queue) }
      }
      return !threads.isEmpty
    }
  }

  /// The results of a batch, which arrive in any order.
  private final class Collected: Sendable {
    private let made: Mutex<(measuredRulings: [MeasuredRuling], open: Int)>

    init(_ blank: [MeasuredRuling]) { made = Mutex((blank, blank.count)) }

    /// Adds a result. Returns all of them after the last.
    func add(_ measuredRuling: MeasuredRuling, at index: Int) -> [MeasuredRuling]? {
      made.withLock { made in
        made.measuredRulings[index] = measuredRuling
        made.open -= 1
        return made.open == 0 ? made.measuredRulings : nil
      }
    }
  }
}
