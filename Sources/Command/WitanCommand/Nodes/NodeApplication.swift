import Witan
import WitanLedger
import WitanNode
import WitanNodeProofs
import WitanProofs
import WitanRollup
import WitanText

/// The applications that `witan node` can run. The first state of each follows from the genesis.
enum NodeApplication: String, CaseIterable, Sendable {
  case store
  /// Each member stakes its voting power, and the owner has a million tokens.
  case ledger
  /// The L1 contracts of a rollup. The owner governs and slashes.
  case rollup

  /// The application data in the genesis of a ledger or a rollup.
  enum Founding: CanonicalAsCBOR {
    case ledger(owner: PublicKey, start: Micros)
    case rollup(RollupGenesis)

    var application: NodeApplication { if case .ledger = self { .ledger } else { .rollup } }
  }

  /// The voting power of each first member.
  var power: VotingPower { self == .ledger ? VotingPower(Amount.tokens(10_000).units) : 1 }

  init(of genesis: Genesis) throws(Diagnostic) {
    guard let known = Self(rawValue: genesis.applicationName) else {
      throw Diagnostic(
        "the network runs the application \(genesis.applicationName.quoted), which witan doesn't have",
        remedy: "run the program that created it")
    }
    self = known
  }

  static func root(_ members: [Member], _ founding: Founding?) throws -> Digest {
    switch founding {
    case nil: try Deployed(KeyValueStore()).root
    case .ledger: try ledger(members, founding).root
    case .rollup(let rollup): try rollup.contracts().root
    }
  }

  static func ledger(of genesis: Genesis) throws -> Ledger {
    try ledger(genesis.members.members, Founding(decoding: genesis.applicationData))
  }

  static func rollup(of genesis: Genesis) throws -> RollupGenesis {
    if case .rollup(let rollup) = try? Founding(decoding: genesis.applicationData) { return rollup }
    throw Diagnostic(
      "the network isn't the L1 of a rollup", remedy: "create one with --application rollup")
  }

  /// A ledger that can execute blocks without a node.
  static func judgingLedger(of genesis: Genesis) throws -> Ledger {
    var ledger = try ledger(of: genesis)
    ledger.network = Ledger.Network(genesis: genesis, adjudicator: ProofPool())
    return ledger
  }

  /// The contracts keep the solver of their genesis.
  static func contracts(of genesis: Genesis, solvers: [SolverVersion: String] = [:]) throws
    -> Contracts
  {
    let solver = genesis.parameters.solver
    let pool = ProofPool(.workers(solver, library: solvers[solver]))
    if let fault = pool.findFault() {
      throw Diagnostic.environment(
        "a trial claim fails: \(fault)", remedy: "give Z3 \(solver) with --solvers")
    }
    return try rollup(of: genesis).contracts(judgedBy: pool)
  }

  private static func ledger(_ members: [Member], _ founding: Founding?) throws -> Ledger {
    guard case .ledger(let owner, let start) = founding else { throw LedgerRefusal.malformed }
    var genesis = LedgerGenesis()
    genesis.economy.start = start
    // Nodes pay a deposit to report a vote for false claims.
    genesis.balances = [(owner, .tokens(1_000_000))] + members.map { ($0.key, .tokens(1_000)) }
    genesis.seats = members.map {
      LedgerGenesis.Seat(id: $0.id, key: $0.key, owner: $0.key, stake: Amount($0.power.rawValue))
    }
    return try Ledger(genesis)
  }
}
