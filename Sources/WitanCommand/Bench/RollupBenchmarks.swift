import Witan
import WitanCrypto
import WitanEvents
import WitanLedger
import WitanRollup
import WitanRollupSimulation

/// Benchmarks of a simulated rollup.
///
/// The goals for 100 and 1,000 validators are 1/500 of the time and 1/20 of the memory of a
/// published simulation in Python on two cores: 14.0 s and 925 MB, 134 s and 8.5 GB.
enum RollupBenchmarks {
  static let all: [Benchmark] =
    Benchmark.cost(
      "rollup.n100", "100 validators, 10 epochs of 4 slots", runs: 5, seconds: 0.028, bytes: 46e6,
      run: { try run(100) })
    + Benchmark.cost(
      "rollup.n1000", "1,000 validators, 10 epochs of 4 slots", runs: 5, seconds: 0.27,
      bytes: 425e6, run: { try run(1_000) })
    + Benchmark.cost(
      "rollup.n10000", "10,000 validators, 100 epochs of 4 slots, events not kept", seconds: 180,
      bytes: 425e6
    ) {
      var scenario = Self.scenario(10_000)
      scenario.epochs = 100
      return try seconds(of: scenario)
    } + [
      .once(
        "rollup.draw", "selecting a committee of 48 by stake from 10,000 validators", in: .seconds,
        goal: .value(atMost: 0.1), read: selection),
      .once(
        "rollup.replicated", "100 validators, 10 epochs of 4 slots, replicated L1, Z3",
        in: .seconds,
        goal: .value(atMost: 4)
      ) {
        var scenario = Self.scenario(100)
        (scenario.l1, scenario.proving) = (.replicated, .on)
        return try seconds(of: scenario)
      },
    ]

  /// The published configuration: slots of 36 s, 100 transactions per block.
  static func scenario(_ validators: Int) -> RollupScenario {
    var scenario = RollupScenario()
    scenario.validators = validators
    scenario.slot = .seconds(36)
    scenario.tps = 0
    scenario.proving = .modelled
    return scenario
  }

  private static func run(_ validators: Int) throws -> Double {
    var log = EventLog()
    let seconds = try seconds(of: scenario(validators)) { log.append(contentsOf: $0) }
    try require(log.count > 1_000 * validators, "there are too few events")
    return seconds
  }

  private static func seconds(
    of scenario: RollupScenario, _ take: (ArraySlice<Event>) -> Void = { _ in }
  ) throws -> Double {
    try Clock.thread.seconds {
      var run = try RollupRun(scenario)
      try run.complete(into: take)
    }
  }

  private static let selection: @Sendable () throws -> Double = {
    let authority = SimulatedAuthority(seed: 1)
    let owner = authority.signer(0).publicKey
    guard let table = Timetable(slotLength: .seconds(12), slotsPerEpoch: 4) else { return 0 }
    var rules = RollupRules(timetable: table, owners: [owner], approvals: 1, slasher: owner)
    rules.committeeSize = 48
    var genesis = Contracts.Genesis()
    genesis.validators = (UInt64(0)..<10_000).map {
      (authority.signer($0 + 1).publicKey, .tokens(100 + $0 % 900))
    }
    let contracts = try Contracts(
      rules, genesis: genesis, network: .init(chain: .zero, scheme: .simulated(authority)))
    return try (UInt64(1)...5).map { epoch in
      try Clock.thread.seconds {
        let committee = contracts.committeeToBe(of: Epoch(epoch))
        try require(committee?.members.count == 48, "the committee is incomplete")
      }
    }.median
  }
}
