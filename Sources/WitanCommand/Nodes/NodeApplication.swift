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
  /// Each member stakes its voting power, and the owner has all other tokens.
  case ledger
  /// The L1 contracts. The members are the first validators; the owner governs and slashes.
  case rollup

  /// The application data in the genesis of a ledger or a rollup.
  struct Founding: Canonical {

    let owner: PublicKey
    let isRollup: Bool

    init(owner: PublicKey, isRollup: Bool) { (self.owner, self.isRollup) = (owner, isRollup) }

    func encode(to writer: inout ByteWriter) {

      writer.write(owner)
      writer.write(isRollup)
    }

    init(from reader: inout ByteReader) throws(Malformed) {
      owner = try reader.readFixed()
      isRollup = try reader.readFlag("application")
    }
  }

  /// The voting power of each first member.
  var power: VotingPower { self == .ledger ? VotingPower(Amount.tokens(10_000).units) : 1 }

  init(of genesis: Genesis) throws(Diagnostic) {
    let founding = try? Founding(decoding: genesis.application)
    self = founding.map { $0.isRollup ? .rollup : .ledger } ?? .store
    guard founding != nil || (try? root([], nil)) == genesis.applicationRoot else {
      throw Diagnostic(
        "the genesis names an application that witan doesn't have",
        remedy: "run the program that created it")
    }
  }

  func root(_ members: [Member], _ founding: Founding?) throws -> Digest {
    guard self != .store, let owner = founding?.owner else {
      return try Deployed(KeyValueStore()).root
    }
    return self == .rollup
      ? try Self.contracts(members, owner, .init(chain: .zero, scheme: .ed25519)).root
      : try Self.ledger(members, owner).root
  }

  static func ledger(of genesis: Genesis) throws -> Ledger {
    try ledger(genesis.members.members, Founding(decoding: genesis.application).owner)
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
    return try contracts(
      genesis.members.members, Founding(decoding: genesis.application).owner,
      .init(chain: genesis.digest, scheme: .ed25519, adjudicator: pool))
  }

  private static func ledger(_ members: [Member], _ owner: PublicKey) throws -> Ledger {
    var genesis = LedgerGenesis()
    genesis.balances = [(owner, .tokens(1_000_000))]
    genesis.seats = members.map {
      LedgerGenesis.Seat(id: $0.id, key: $0.key, owner: $0.key, stake: Amount($0.power.rawValue))
    }
    return try Ledger(genesis)
  }

  private static func contracts(
    _ members: [Member], _ owner: PublicKey, _ network: Contracts.Network
  ) throws -> Contracts {
    guard let timetable = Timetable(slotLength: .seconds(12), slotsPerEpoch: 32) else {
      throw ContractRefusal.malformed
    }
    let rules = RollupRules(timetable: timetable, owners: [owner], approvals: 1, slasher: owner)
    var genesis = Contracts.Genesis()
    // With the minimum stake, one penalty removes a validator.
    genesis.validators = members.map { ($0.key, rules.minimumStake) }
    (genesis.treasury, genesis.rewards) = (.tokens(1_000_000), .tokens(1_000_000))
    return try Contracts(rules, genesis: genesis, network: network)
  }
}
