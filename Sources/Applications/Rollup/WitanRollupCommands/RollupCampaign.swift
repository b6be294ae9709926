import WitanLaboratory
import WitanProgram
import WitanRollupSimulation

/// `witan campaign rollup`
package struct RollupCampaign: Sendable {
  var count: UInt64 = 1_000
  var seed: UInt64 = 1
  var jobs: Int?

  package static let command = Command(
    "rollup", .study, "attack a rollup's validators and provers",
    discussion: ["Stops at the first violation, and exits with 3 (safety) or 4 (liveness)."],
    options: Self(),
    parameters: [
      .option("count", \.count, .integer(1...1_000_000_000), "number of scenarios"),
      .option("seed", \.seed, .seed, "seed of the first scenario"), .jobs(\.jobs),
    ],
    examples: [
      Example("witan campaign rollup", "runs a thousand scenarios"),
      Example("witan campaign rollup --seed 17 --count 1", "repeats the scenario with seed 17"),
    ]
  ) { options, output in
    var numbers = (0..<options.count).makeIterator()
    var done = 0
    var code = ExitCode.success
    try OrderedWork(size: options.jobs).run("scenarios", WorkRange(total: options.count), output) {
      numbers.next().map { options.seed &+ $0 }
    } by: { seed in
      Result { try ValidatorNetwork.attack(seed: seed) }
    } deliver: { seed, result in
      done += 1
      guard case .failure(let error) = result else { return true }
      output.warning("seed \(seed): \(error)")
      code = (error as? ValidatorNetwork.ViolationError)?.isSafety == false ? .liveness : .safety
      return false
    }
    output.show([
      Fact("scenarios", .count(done), "scenarios"), Fact("safe", .bool(code != .safety), "safe"),
      Fact("live", .bool(code != .liveness), "live"),
    ])
    return code
  }
}
