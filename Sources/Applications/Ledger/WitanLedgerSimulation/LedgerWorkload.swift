import Witan
import WitanLedger
import WitanProofs
import WitanSimulation

/// The ledger with its clients.
struct LedgerWorkload: Workload {
  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, any Replicated) {
    var ledgerGenesis = Self.ledgerGenesis(of: members, clients: clients)
    ledgerGenesis.balances += (0..<configuration.entries).compactMap { number in
      let name = SHA256.hash(Array("account \(number)".utf8))
      return PublicKey(bytes: name.bytes).map { ($0, .tokens(1)) }
    }
    var ledger = try Ledger(ledgerGenesis)
    var parameters = configuration.parameters
    // The same on every machine, so that runs don't depend on the installed one.
    if configuration.judging != .none { parameters.solver = SolverVersion.supported[0] }
    let genesis = try Genesis(
      name: "simulation", members: ledgerGenesis.members, parameters: parameters,
      applicationName: ledger.applicationName, applicationRoot: ledger.root,
      administrators: configuration.administrators)
    ledger.network = Ledger.Network(genesis: genesis, scheme: scheme)
    ledger.leavesTransitions = configuration.leavesTransitions
    return (genesis, ledger.judging(configuration.judging))
  }

  func ask(_ client: Int, in run: inout Run) {
    guard let ledger = run.latestLedger(among: run.cluster.machines.indices) else { return }
    run.askLedger(ledger, client)
  }

  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    let own = run.cluster.key(of: client)
    let nonce = (try? run.bestLedger?.account(of: own).nonce) ?? 0
    return [LedgerOperation.transfer(to: own, amount: Amount(1), nonce: nonce).encoded]
  }

  func question(by client: Int, in run: Run) -> [UInt8]? {
    StateKey.account(run.cluster.key(of: client)).row.question
  }

  var hasClaims: Bool { true }

  func claimCount(of requests: [Request]) -> Int {
    requests.reduce(0) { $0 + $1.operations.count(where: LedgerOperation.carriesClaim) }
  }

  func hasPaidClaim(in run: Run) throws -> Bool { try run.bestLedger?.supply().rewarded ?? 0 > 0 }

  /// Each member stakes ten thousand tokens for each unit of voting power, or less if the total
  /// would exceed the limit. Each client has a thousand tokens.
  private static func ledgerGenesis(of members: [Member], clients: [PublicKey]) -> LedgerGenesis {
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy.fees = .free
    let power = members.reduce(UInt64(1)) { $0 &+ $1.power.rawValue }
    let unit = min(Amount.tokens(10_000).units, Amount.limit.units / 4 / max(1, power))
    ledgerGenesis.economy.minimumStake = Amount(
      max(1, min(ledgerGenesis.economy.minimumStake.units, unit)))
    ledgerGenesis.seats = members.map { member in
      LedgerGenesis.Seat(
        id: member.id, key: member.key, owner: member.key,
        stake: Amount(member.power.rawValue &* unit))
    }
    ledgerGenesis.balances = clients.map { ($0, .tokens(1_000)) }
    return ledgerGenesis
  }
}
