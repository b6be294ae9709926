import Testing
import WitanEvents

@testable import WitanRollupSimulation

/// A finished run of the economic model with its phases.
private struct Economy {
  var run: FernetRun
  var steps: [FernetRun.Step] = []

  /// By default, agents always act.
  init(_ change: (inout FernetScenario) -> Void = { _ in }) throws {
    var scenario = FernetScenario()
    scenario.timesteps = 100
    (scenario.proposing, scenario.bonding) = (.always, .always)
    (scenario.revealing, scenario.proving) = (.always, .always)
    change(&scenario)
    run = try FernetRun(scenario)
    while let step = run.step() { steps.append(step) }
  }

  subscript(key: String) -> Double {
    run.figures.values.first { $0.figure.key == key }?.number ?? .nan
  }

  func phases(of round: Int) -> String {
    steps.filter { $0.round == round }.dropFirst(2)
      .map { $0.phase.rawValue + ($0.isSuccess ? "" : "!") }.joined(separator: " ")
  }
}

struct FernetTests {
  @Test func `B5 the best score leads, and the next ones stay as uncles`() throws {
    var scenario = FernetScenario()
    scenario.proposing = .always
    scenario.uncles = 2
    var run = try FernetRun(scenario)
    while run.phase != .bond { _ = run.step() }
    let ranked = run.round.available.sorted { $0.score > $1.score }.map(\.agent)
    #expect(ranked.count == 10 && run.round.candidates == Array(ranked.prefix(3)))
  }

  @Test func `B6 a prover's bond is held until its proof, and then returned`() throws {
    let round = try Economy { $0.market = 1 }.steps.prefix(7)
    let prover = FernetLedger.Account.balance(try #require(round.last?.prover))
    let posted = round[3].transfers.filter { $0.from == prover && $0.to == .bond }
    let returned = round[6].transfers.filter { $0.from == .bond && $0.to == prover }
    #expect((posted + returned).map(\.units) == [16_000_000, 16_000_000])
  }

  @Test func `B12 an uncle makes the block of a leader that fails`() throws {
    let economy = try Economy { ($0.revealing, $0.uncles) = (.probability(0.5), 1) }
    let rescue = "proposal bond reveal! bond reveal proof settlement"
    let round = try #require(economy.steps.map(\.round).first { economy.phases(of: $0) == rescue })
    let leaders = economy.steps.filter { $0.round == round && $0.phase == .reveal }.map(\.leader)
    #expect(Set(leaders).count == 2)
  }

  @Test func `B10 a round pays its leader, its prover, the relay and the uncles`() throws {
    let economy = try Economy { ($0.uncles, $0.market, $0.fee) = (2, 1, 0) }
    #expect(economy.phases(of: 1) == "proposal bond reveal proof settlement")
    #expect(economy["blocks"] == 25 && economy["failedBlocks"] == 0)
    let settlement = economy.steps[6]
    let paid = settlement.transfers.filter { $0.from == .issuer }
    // Four of 7,152 blocks of a day with 32 tokens are 17,897 millionths.
    #expect(paid.map(\.units) == [5_369, 178, 447, 447, 11_456])
    #expect(paid.first?.to == settlement.prover.map { .balance($0) })
    #expect(paid.last?.to == settlement.leader.map { .balance($0) })
    #expect(settlement.leader != settlement.prover)
  }

  @Test func `B7 B8 B9 B11 a missed deadline is slashed, and an uncle or a race follows`() throws {
    let unbonded = try Economy { ($0.bonding, $0.uncles) = (.probability(0), 1) }
    #expect(unbonded.phases(of: 1) == "proposal bond! bond! race settlement")
    #expect(unbonded["noBondSlashes"] == 4 * unbonded["blocks"] && unbonded["races"] == 1)
    #expect(unbonded["racerRewards"] == unbonded["issued"])
    let silent = try Economy { ($0.revealing, $0.race) = (.probability(0), false) }
    #expect(silent.phases(of: 1) == "proposal bond reveal! settlement!")
    #expect(silent["noRevealSlashes"] == 20 && silent["burnt"] == 20 && silent["issued"] == 0)
    #expect(silent.run.ledger[.bond] == 0 && silent["gapLength"] == 20)
    let late = try Economy { ($0.proving, $0.timesteps) = (.probability(0), 12) }
    #expect(late.phases(of: 1) == "proposal bond reveal proof! settlement!")
    #expect(late["noProofSlashes"] == 32 && late.run.height == 0)
    #expect(try Economy { $0.bonds = false }.phases(of: 1) == "proposal reveal proof settlement")
  }

  @Test(arguments: 1...6)
  func `B13 B22 phases account for every token`(seed: UInt64) throws {
    var scenario = FernetScenario()
    (scenario.seed, scenario.timesteps, scenario.uncles) = (seed, 300, Int(seed % 3))
    (scenario.balance, scenario.stake, scenario.outside, scenario.feeBurn) = (20, 31, 3, 0.2)
    (scenario.staking, scenario.revealing) = (.probability(0.9), .probability(0.7))
    (scenario.proving, scenario.censorship, scenario.bonds) = (.probability(0.8), 0.2, seed != 4)
    var run = try FernetRun(scenario)
    var changes: [FernetLedger.Account: Int64] = [:]
    let start = run.ledger
    while let step = run.step() {
      let supply = run.ledger.supply
      try #require(
        supply.circulating + supply.staked + supply.burnt - supply.issued == 1_023_000_000)
      for transfer in step.transfers {
        changes[transfer.from, default: 0] -= transfer.units
        changes[transfer.to, default: 0] += transfer.units
        try #require(transfer.from == .issuer || run.ledger[transfer.from] >= 0)
      }
    }
    #expect(changes.allSatisfy { run.ledger[$0] == start[$0] + $1 })
    #expect(run.ledger.supply.burnt > 0 && run.height > 0)
    #expect(run.ledger.supply.issued.tokens <= 32 * Double(run.l1.height) / 7_152)
  }

  @Test func `B14 stake counts after its activation and is free after its cooldown`() throws {
    let joining = try Economy { ($0.stake, $0.activation) = (0, 30) }
    #expect(joining.steps.first { $0.phase == .bond }?.start == 31)
    #expect(joining["staked"] == 20 * 32)
    let leaving = try Economy { ($0.staking, $0.cooldown) = (.probability(0), 30) }
    #expect(leaving.steps.first { !$0.transfers.isEmpty }?.start == 30)
    #expect(leaving["staked"] == 0 && leaving["blocks"] == 0)
    #expect(try Economy { ($0.stake, $0.balance) = (10, 10) }["sequencersAvailable"] == 0)
  }

  @Test func `B14 the chance to lead follows the tickets`() throws {
    var scenario = FernetScenario()
    (scenario.sequencers, scenario.provers, scenario.stake, scenario.timesteps) = (2, 1, 30, 2_000)
    var run = try FernetRun(scenario)
    run.ledger.move(60_000_000, from: .balance(0), to: .stake(0), .stake)
    var leaders: [Int?] = []
    while let step = run.step() { if step.phase == .proposal { leaders.append(step.leader) } }
    #expect((0.68...0.82).contains(Double(leaders.count { $0 == 0 }) / Double(leaders.count)))
  }

  @Test func `B15 censorship and expensive gas stop every phase`() throws {
    let censored = try Economy { ($0.censorship, $0.bonding) = (0.5, .probability(0)) }
    #expect((0.35...0.65).contains(censored["censored"]))
    #expect(censored.steps.contains { $0.phase == .race && !$0.isSuccess })
    let shock = try Economy { ($0.gasPattern, $0.gasLimit) = (.shock, 100) }
    let failures = shock.steps.filter { !$0.isSuccess }.map(\.end)
    #expect(!failures.isEmpty && failures.allSatisfy((26...95).contains))
  }

  @Test func `B16 a probability is that of acting within the phase`() throws {
    let economy = try Economy {
      ($0.timesteps, $0.sequencers, $0.provers) = (3_000, 1, 1)
      ($0.revealing, $0.revealSlash) = (.probability(0.6), 0)
    }
    #expect((0.33...0.47).contains(economy["races"]))
  }

  @Test func `B16 agents that seek profit avoid losses`() throws {
    func economy(_ decision: FernetScenario.Decision) throws -> Economy {
      try Economy { ($0.gasPrice, $0.proposing, $0.bonding) = (240, decision, decision) }
    }
    let (always, careful) = (try economy(.always), try economy(.profit))
    #expect(always["sequencerProfit"] < 0 && always["proverProfit"] < 0)
    #expect(careful["sequencerProfit"] > 0 && careful["blocks"] > 0)
    // 0.69 × 0.258 − 0.019 tokens a round pay for 31 proposals at 0.005.
    let crowd = try Economy { ($0.sequencers, $0.staking, $0.gasDeviation) = (60, .profit, 0) }
    #expect(crowd["sequencersAvailable"] == 31)
  }

  @Test func `B21 a phase lasts from its minimum to its maximum`() throws {
    let economy = try Economy {
      ($0.proofPhase, $0.proving, $0.bond) = (.init(minimum: 4, maximum: 7), .probability(0.7), 1)
      $0.timesteps = 400
    }
    let proofs = economy.steps.filter { $0.phase == .proof }
    #expect(Set(proofs.map { $0.end - $0.start }) == [4, 5, 6, 7])
    #expect(economy["failedDuration"] == 10 && economy["failedDurationDeviation"] == 0)
    #expect(economy["blockDurationDeviation"] > 0)
  }

  @Test func `the seed determines a run, and variants meet the same L1`() throws {
    let (first, again) = (try Economy(), try Economy())
    #expect(first.run.figures == again.run.figures)
    #expect(try first.run.figures != Economy { $0.seed = 2 }.run.figures)
    #expect(try first["gasPrice"] == Economy { $0.sequencers = 3 }["gasPrice"])
  }
}
