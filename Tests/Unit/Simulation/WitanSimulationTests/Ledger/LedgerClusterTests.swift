import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanLedgerSimulation
import WitanSimulation
import WitanTestSupport

/// The replicated ledger under load, observed by all checkers.
struct LedgerClusterTests {
  private func run(
    _ blocks: UInt64 = 60, _ change: (inout Scenario) -> Void = { _ in }
  ) throws -> Run {
    var scenario = Scenario()
    scenario.application = .ledger
    scenario.solver = .simulated
    scenario.operations = 1
    scenario.clients = 3
    scenario.blocks = blocks
    scenario.checkpoint = 8
    scenario.window = 16
    scenario.limit = .seconds(300)
    change(&scenario)
    var run = try Run(scenario, keepsHistory: true)
    let outcome = run.complete(scenario)
    #expect(run.isSafe, "\(run.violations)")
    #expect(outcome.isComplete)
    return run
  }

  @Test
  func `a key's concurrent transfers keep the order of their nonces, although messages are lost`()
    throws
  {
    let scenario = try Scenario(
      parsing: "application ledger\nloss 0.2\nlatency uniform:5ms..60ms\n")
    var load = Run.Load()
    load.calls = 0
    var run = try Run(scenario.configuration, blocks: 1 << 40, load: load)
    run.stopAsking()
    let own = run.cluster.clients[0].signer.publicKey
    for nonce in UInt64(0)..<40 {
      let transfer = LedgerOperation.transfer(to: own, amount: Amount(1), nonce: nonce)
      run.cluster.ask(0, .call(ClientCall(.commands([transfer.encoded])), tag: nonce))
    }
    run.pass(until: .minutes(3))
    #expect(run.isSafe, "\(run.violations)")
    #expect(try run.bestLedger?.account(of: own).nonce == 40)
  }

  @Test func `all ledgers are balanced, and follow from the genesis by their transitions`() throws {
    let run = try run()
    let ledger = try #require(run.bestLedger)
    #expect(try ledger.audit().holdings == 0)
    let earned = try ledger.validators().map(\.earned)
    #expect(earned.allSatisfy { $0 > 0 })
    #expect(
      earned.reduce(UInt64(0)) { $0 + $1.units } == (try ledger.supply().rewarded.units))
    let supply = try ledger.supply()
    #expect(supply.rewarded <= ledger.economy.allowance(at: supply.rewardedAt))
    let (latest, height, first, transitions) = try #require(run.ledgerHistory)
    var history = LedgerHistory(
      chain: run.cluster.genesis.digest, height: 0, root: first.root, economy: first.economy)
    for transition in transitions { try history.append(transition) }
    #expect(history.root == latest.root)
    #expect(history.height == height)
    #expect(first.root == run.cluster.genesis.applicationRoot)
  }

  @Test func `only a double voter is slashed`() throws {
    let run = try run(100) { $0.adversaries = [AdversaryRole("double-voter", machines: [1])] }
    let validators = try #require(run.bestLedger).validators()
    #expect(validators[1].slashed > 0)
    #expect(validators[1].stake < .tokens(10_000))
    #expect([0, 2, 3].allSatisfy { validators[$0].slashed == 0 })
  }

  @Test func `false verdicts cost rewards`() throws {
    let run = try run(100) { $0.adversaries = [AdversaryRole("wrong-verdicts", machines: [3])] }
    let validators = try #require(run.bestLedger).validators()
    #expect(validators[3].earned < validators[0].earned)
    #expect(validators[3].accuracy.permille < 950)
    #expect(validators[..<3].allSatisfy { $0.slashed == 0 && $0.accuracy.permille == 1_000 })
  }

  @Test func `a silent validator earns and loses nothing`() throws {
    let run = try run(60) { $0.adversaries = [AdversaryRole("silent", machines: [3])] }
    let validator = try #require(try run.bestLedger?.validator(3))
    #expect(validator.slashed == 0)
    #expect(validator.earned == 0)
    #expect(validator.stake == .tokens(10_000))
  }

  @Test(arguments: [UInt64(1), 2].sweep(every: 2))
  func `a returning replica fetches the state despite false chunks`(
    seed: UInt64
  ) throws {
    let run = try run(150) {
      $0.seed = seed
      $0.solver = .none
      $0.adversaries = [AdversaryRole(.forge([.manifest, .chunk]), machines: [1])]
      $0.faults = [
        Fault(.crash([3]), from: .milliseconds(300), until: .seconds(4))
      ]
    }
    let roots = Set(run.cluster.ledgers.map(\.root))
    #expect(run.cluster.replicas.map(\.executed).min() ?? 0 >= 150)
    #expect(roots.count <= 2, "only the last block may be under way")
  }

  @Test(.sweep) func `voting power follows stake from the next epoch on`() throws {
    let run = try run(100) {
      $0.epoch = 16
      $0.replicas = 5
      $0.weights = [1, 1, 2, 2, 3]
      $0.adversaries = [AdversaryRole("double-voter", machines: [1])]
    }
    let ledger = try #require(run.bestLedger)
    let epochMembers = try #require(try ledger.epochMembers())
    #expect(epochMembers.epoch > 0)
    let attacker = try #require(try ledger.validator(1))
    #expect(attacker.slashed > 0)
    let power = epochMembers.seats.first { $0.id == 1 }?.power ?? 0
    #expect(power.rawValue < Amount.tokens(10_000).units)
    #expect(epochMembers.seats.first { $0.id == 4 }?.power.rawValue == Amount.tokens(30_000).units)
  }
}
