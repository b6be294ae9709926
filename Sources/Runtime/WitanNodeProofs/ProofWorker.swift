import CWitanProofWorker
import CWitanSystem
import Witan
import WitanNode
import WitanProofs

/// Called before `main` in a worker process.
@_cdecl("witan_serve_claims")
@usableFromInline func serveClaims() { ProofWorker.serve() }

/// A process that checks untrusted claims: it reads claims from a socket and writes rulings to it,
/// and can do nothing else.
enum ProofWorker {
  /// The variable of the environment that asks for the self-test. It names the library, or is empty
  /// for any.
  static let solverVariable = "WITAN_WORKER_SOLVER"

  /// A claim that every working solver proves.
  static let trial = try? Claim("trial", script: Array("(assert false)".utf8))

  /// Limits for each claim, regardless of its budget.
  enum Limit {
    /// Memory for the solver.
    static let solverMegabytes: UInt32 = 1_024
    /// Address space of the process, for the solver, the program and its libraries.
    static let addressBytes: UInt = 3 << 30
    /// The stack of a thread that runs the solver, which is recursive.
    static let stackBytes = 64 << 20
    /// Processor time to prepare for the next claim, in seconds.
    static let preparationSeconds: UInt = 3
  }

  /// Serves the socket on standard input until it is closed.
  static func serve() -> Never {
    let socket = witan_take_standard_input()
    // Each solver context begins by filling two tables of 8 MiB. If their memory were returned to
    // the kernel, mapping and zeroing it again would take several times as long.
    witan_keep_freed_memory(true)
    SolverContext.limitMemory(megabytes: Limit.solverMegabytes)
    // Load and initialise everything before the restrictions apply.
    if let trial { _ = Z3Solver().ruling(on: trial) }
    let mismatch = prepareForNode()
    // The size of the main thread's stack depends on `ulimit -s`, and rulings must not.
    let isConfined = ConditionLock(false)
    let thread = try? SystemThread(stackBytes: Limit.stackBytes) {
      isConfined.wait { $0 ? () : nil }
      answer(on: socket, unless: mismatch)
    }
    witan_confine(Limit.addressBytes)
    isConfined.enter { $0 = true }
    thread?.join()
    witan_exit(1)
  }

  /// Returns the reason why a node must not rely on this worker's solver, or nil.
  private static func prepareForNode() -> String? {
    guard let needed = witan_getenv(solverVariable).map({ String(cString: $0) }) else { return nil }
    // The loader ignores a file that it can't use, and takes the system's library.
    guard needed.isEmpty || witan_solver_library().map({ String(cString: $0) }) == needed else {
      return "\(needed) can't be loaded as Z3"
    }
    return SolverSelfTest.findProblem()
  }

  private static func answer(on socket: Int32, unless mismatch: String?) -> Never {
    // A filter of system calls applies to one thread.
    witan_confine(Limit.addressBytes)
    var solver = PreparedSolver()
    while let bytes = try? WorkerFrame.receive(from: socket),
      let command = try? WorkerCommand(decoding: bytes)
    {
      switch command {
      case .answer(let question):
        witan_limit_processor(UInt(question.claim.timeLimit.rawValue / 1_000_000))
        // That limit counts whole seconds.
        if question.isShort { witan_set_processor_timer(UInt(SolverJob.shortTime.rawValue)) }
        let measuredRuling =
          mismatch.map { MeasuredRuling(Ruling(.rejected(.unavailable($0)))) }
          ?? question.answer(by: &solver)
        if question.isShort { witan_set_processor_timer(0) }
        guard (try? WorkerFrame.send(measuredRuling, to: socket)) != nil else { witan_exit(0) }
        // The solver's state is undefined after it ran out of memory.
        if measuredRuling.ruling.outcome == .rejected(.outOfMemory) { witan_exit(0) }
      case .prepare:
        // Preparation doesn't count towards the next claim.
        witan_limit_processor(Limit.preparationSeconds)
        solver.prepare()
      case .rest:
        solver.rest()
        FreedMemory.giveBack()
      }
    }
    witan_exit(0)
  }
}
