import CWitanSystem
import Synchronization
import Witan
import WitanNode
import WitanProofs

/// Has a pool of workers judge a node's claims, with the version of Z3 that the network uses.
final class WorkerSolver: NodeSolver {
  /// The library of each version that can be used; nil for the one that this process has loaded.
  private let libraries: [SolverVersion: String?]
  private let present = Mutex<(solver: SolverVersion, pool: ProofPool)?>(nil)
  let width = witan_processors()

  /// Throws if a library of the configuration isn't what it says.
  init(for configuration: NodeConfiguration) throws(Diagnostic) {
    var libraries: [SolverVersion: String?] =
      SolverVersion.supported.contains(.linked) ? [.linked: nil] : [:]
    for (solver, library) in configuration.solvers {
      if let fault = ProofPool(.workers(solver, library: library), lanes: 1).findFault() {
        throw Diagnostic(
          "a trial claim fails: \(fault)", remedy: "give the libz3.so of Z3 \(solver)", in: library)
      }
      libraries[solver] = library
    }
    if !witan_can_filter_calls() {
      configuration.log(
        .warning,
        "the sandbox for claims is weaker on this system: the solver has resource limits, but no filter of system calls"
      )
    }
    self.libraries = libraries
  }

  var versions: [SolverVersion] { Array(libraries.keys) }

  func begin(_ run: SolverRun, report: @escaping @Sendable (HostEvent) -> Void) {
    guard let claim = run.claim as? Claim, run.solver != .none else {
      let reason =
        "the network names no solver; claims need witan network set solver=\(SolverVersion.linked)"
      return report(run.finished(with: Ruling(.rejected(.unavailable(reason)))))
    }
    pool(for: run.solver).judge([claim], isOffer: !run.isUrgent) {
      report(run.finished(with: $0[0].ruling, wasQuick: $0[0].wasQuick(for: claim)))
    }
  }

  private func pool(for solver: SolverVersion) -> ProofPool {
    present.withLock { present in
      if let present, present.solver == solver { return present.pool }
      let pool = ProofPool(.workers(solver, library: libraries[solver, default: nil]), lanes: width)
      present = (solver, pool)
      return pool
    }
  }
}

extension Claim: JudgedByWorkers {
  package static func makeSolver(for configuration: NodeConfiguration) throws(Diagnostic)
    -> any NodeSolver
  {
    try WorkerSolver(for: configuration)
  }
}
