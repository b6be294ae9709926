import Harness
import Witan
import WitanEvents
import WitanNode
import WitanRollupSimulation

/// Benchmarks of a simulated rollup.
///
/// The goals for 1,000 validators are 1/500 of the time and 1/20 of the memory of a published
/// simulation in Python on two cores: 134 s and 8.5 GB.
enum RollupBenchmarks {
  static let all: [Benchmark] = [
    Benchmark("rollup.n1000", "1,000 validators, 10 epochs of 4 slots", atMost: 0.27) {
      try (0..<5).map { _ in try run(1_000) }.median
    },
    Benchmark("rollup.memory", "the peak memory of that", in: .bytes, atMost: 425e6) {
      Double(try MemoryGauge.measure { _ = try run(1_000) }.peak)
    },
    Benchmark("rollup.n10000", "10,000 validators, 100 epochs of 4 slots", atMost: 180) {
      var scenario = Self.scenario(10_000)
      scenario.epochs = 100
      return try seconds(of: scenario)
    },
  ]

  /// The published configuration: slots of 36 s, 100 transactions per block.
  static func scenario(_ validators: Int) -> RollupScenario {
    var scenario = RollupScenario()
    scenario.validators = validators
    scenario.slot = .seconds(36)
    scenario.tps = 0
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
    try Stopwatch.thread.seconds {
      var run = try RollupRun(scenario)
      try run.complete(into: take)
    }
  }
}
