import CWitanSystem
import Witan
import WitanNode
import WitanProofs

/// Has a pool of workers check a node's claims.
final class WorkerSolver: NodeSolver {
  private let pool: ProofPool

  /// Throws if the configuration names a library that fails the self-test.
  init(for configuration: NodeConfiguration) throws(WitanError) {
    pool = ProofPool(
      .workers(library: configuration.solverLibrary, isTested: true),
      lanes: max(SolverJob.fewestWorkers, witan_processors()))
    if let library = configuration.solverLibrary, let problem = pool.findProblem() {
      throw WitanError(
        "a trial claim fails: \(problem)", remedy: "give the absolute path of a libz3.so",
        in: library
      )
    }
    let version = configuration.solverLibrary == nil ? .loaded : pool.findVersion()
    if let warning = version.warning { configuration.log(.warning, warning) }
    if !witan_can_filter_calls() {
      configuration.log(
        .warning,
        "the sandbox for claims is weaker on this system: the solver has resource limits, but no filter of system calls"
      )
    }
  }

  var width: Int { pool.width }

  func begin(_ job: SolverJob, report: @escaping @Sendable (HostEvent) -> Void) {
    pool.perform(job, report: report)
  }
}

extension Claim: SolvedByWorkers {
  package static func makeSolver(
    for configuration: NodeConfiguration
  ) throws(WitanError) -> any NodeSolver {
    try WorkerSolver(for: configuration)
  }
}
