import Harness
import WitanNode
import WitanRollupSimulation

/// Benchmarks of a simulated rollup.
enum RollupBenchmarks {
  static let all: [Benchmark] = [
    Benchmark("rollup.n1000", "simulating 1,000 validators for 10 epochs of 4 slots") {
      var scenario = RollupScenario()
      scenario.validators = 1_000
      scenario.slot = .seconds(36)
      scenario.tps = 0
      var events = 0
      let seconds = try Stopwatch.thread.seconds {
        var run = try RollupRun(scenario)
        try run.complete { events += $0.count }
      }
      try require(events > 1_000 * scenario.validators, "there are too few events")
      return seconds
    }
  ]
}
