import Witan
import WitanNodeProofs
import WitanProgram
import WitanRollup
import WitanRollupNode
import WitanService

/// The L1 contracts of a rollup on the nodes of `witan`. The owner governs and slashes.
package enum RollupApplication: NodeApplication {
  package static let name = L1.name
  package static let hooks = ServiceHooks<Contracts>.rollup

  package static func firstState(for configuration: inout NodeConfiguration) throws -> Contracts {
    try contracts(of: configuration.genesis, solvers: configuration.solvers)
  }

  package static func firstState(of genesis: Genesis) throws -> Contracts {
    try contracts(of: genesis)
  }

  /// The contracts keep the solver of their genesis.
  private static func contracts(of genesis: Genesis, solvers: [SolverVersion: String] = [:]) throws
    -> Contracts
  {
    let solver = genesis.parameters.solver
    let pool = ProofPool(.workers(solver, library: solvers[solver]))
    if let fault = pool.findFault() {
      throw Diagnostic.environment(
        "a trial claim fails: \(fault)", remedy: "give Z3 \(solver) with --solvers")
    }
    return try RollupGenesis(in: genesis).contracts(judgedBy: pool)
  }
}

extension RollupGenesis {
  /// The rollup whose L1 has this genesis.
  package init(in genesis: Genesis) throws {
    guard genesis.applicationName == L1.name else {
      throw Diagnostic(
        "the network isn't the L1 of a rollup", remedy: "create one with --application rollup")
    }
    self = try CBOR.decode(Self.self, from: genesis.applicationData)
  }
}

extension ContractRefusal: ApplicationRefusal {}
