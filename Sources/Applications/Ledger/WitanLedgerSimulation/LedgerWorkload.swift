import Witan
import WitanEvents
import WitanLedger
import WitanProofs
import WitanSimulation

/// The ledger with its clients.
struct LedgerWorkload: Workload {
  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, Deployment) {
    var ledgerGenesis = Self.ledgerGenesis(of: members, clients: clients)
    ledgerGenesis.balances += (0..<configuration.entries).compactMap { number in
      let name = SHA256.hash(Array("account \(number)".utf8))
      return PublicKey(bytes: name.bytes).map { ($0, .tokens(1)) }
    }
    let first = try Deployment(Ledger.Rules(ledgerGenesis))
    let genesis = try configuration.genesis(of: first, members: ledgerGenesis.members)
    let network = Ledger.Network(genesis: genesis, scheme: scheme)
    let rules = Ledger.Rules(ledgerGenesis, network: network)
    return (genesis, Deployment(rules, state: first.state))
  }

  func nextCall(of client: Int, in run: inout Run) -> ClientCall? {
    // The detectors of false votes need the messages that arrive.
    if run.cluster.configuration.solverKind != .none { run.cluster.watch.insert(.deliveries) }
    return run.latestLedger(among: run.cluster.machines.indices).map {
      run.nextCall(of: client, to: $0)
    }
  }

  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    let own = run.cluster.clients[client].signer.publicKey
    let nonce = (try? run.bestLedger?.account(of: own).nonce) ?? 0
    return [LedgerOperation.transfer(to: own, amount: Amount(1), nonce: nonce).encoded]
  }

  func publicRows(of client: Int, in run: Run) -> RowRange? {
    StateKey.account(run.cluster.clients[client].signer.publicKey).row.range
  }

  func ruling(on claim: any Provable, by solver: SolverKind) -> Ruling {
    (claim as? Claim).map { solver.instance.rulings(on: [$0])[0] } ?? .missing
  }

  func record(
    _ host: Host, after execution: Execution, by node: NodeID, in recorder: inout ReplicaRecorder
  ) {
    Ledger.record(host, after: execution, by: node, in: &recorder)
  }

  func claimCount(of requests: [Request]) -> Int {
    requests.reduce(0) { $0 + $1.operations.count(where: LedgerOperation.carriesClaim) }
  }

  func milestones(in run: Run) throws -> [Milestone] {
    try run.bestLedger?.supply().rewarded ?? 0 > 0 ? [.claimPaid] : []
  }

  /// Each member stakes ten thousand tokens for each unit of voting power, or less if the total
  /// would exceed the limit. Each client has a thousand tokens.
  private static func ledgerGenesis(of members: [Member], clients: [PublicKey]) -> LedgerGenesis {
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy.fees = .free
    ledgerGenesis.economy.term = .seconds(1)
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
