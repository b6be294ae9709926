import Witan
import WitanCampaigns
import WitanClient
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

/// `witan campaign twins`
struct TwinsCommand: Sendable {
  var replicas = 4
  var rounds = 4
  var twins = 1
  var count: UInt64?
  var jobs: Int?
  var budget = 300
  var out: String?

  static let command: Command = Command(
    "twins", .study, "enumerate all partitions of a cluster with twins",
    discussion: [
      "A twin is a second copy of a replica with the same key, which makes the pair Byzantine. In "
        + "each round the network is whole or split in two; every combination is run once.",
      "Stops at the first violation, and exits with 3 (safety) or 4 (liveness). Expect a violation "
        + "if there are more twins than the fault bound allows.",
    ],
    options: Self(),
    parameters: [
      .option("replicas", \.replicas, .integer(1...16), "number of replicas"),
      .option(
        "rounds", \.rounds, .integer(1...16),
        "number of rounds; each has its own partition, and is long enough for a view change"),
      .option("twins", \.twins, .integer(1...8), "number of replicas with a twin"),
      .option(
        "count", \.count, .integer(1...UInt64.max),
        "maximum number of scenarios, sampled evenly; default: all"),
      .jobs(\.jobs),
      .option(
        "shrink", \.budget, .integer(1...10_000_000),
        "maximum number of runs spent on shrinking a failing scenario"),
      .option("out", \.out, .file, "file for a failing scenario, which is also printed"),
    ],
    examples: [
      Example(
        "witan campaign twins --rounds 4", "runs all scenarios of four replicas and four rounds"),
      Example(
        "witan campaign twins --twins 2 --out fork.scenario", "finds a fork beyond the fault bound"),
    ]
  ) { options, output in
    guard
      let space = TwinsSpace(
        replicas: options.replicas, rounds: options.rounds, twins: options.twins)
    else {
      throw options.twins > options.replicas
        ? WitanError(
          "--twins \(options.twins) is more than the \(options.replicas) replicas",
          remedy: "give --twins \(options.replicas) or less")
        : WitanError(
          "--rounds \(options.rounds) with \(options.replicas) replicas has too many combinations",
          remedy: "give fewer rounds or replicas")
    }
    return try options.run(space, output)
  }

  private typealias Finding = (scenario: Scenario, violation: Violation)

  private func run(_ space: TwinsSpace, _ output: Output) throws -> ExitCode {
    let start = Stopwatch.wall.nanoseconds
    let total = min(space.count, count ?? .max)
    var indices = (0..<space.indexCount).makeIterator()
    var begun: UInt64 = 0
    var done: UInt64 = 0
    var found: Finding?
    let pool = TrialPool(executable: output.executable, limit: TrialPool.defaultLimit)
    try OrderedWork(size: jobs).run("scenarios", WorkRange(total: total), output) {
      () -> Scenario? in
      while begun < total, let index = indices.next() {
        guard let scenario = space.scenario(at: index) else { continue }
        begun += 1
        return scenario
      }
      return nil
    } by: { scenario in
      Result { try pool.run(scenario).verdict }
    } deliver: { scenario, result in
      let violation = try result.get()
      done += 1
      if let violation { found = (scenario, violation) }
      return violation == nil
    }
    let wall = Double(Stopwatch.wall.nanoseconds - start) / 1e9
    if let (scenario, violation) = found {
      let (shrinker, shrunk) = try pool.shrink(scenario, kind: violation.kind, budget: budget)
      if let shrunk { found = (shrinker.best, shrunk) }
    }
    return try report(found, of: space, done: done, wall: wall, output)
  }

  private func report(
    _ found: Finding?, of space: TwinsSpace, done: UInt64, wall: Double, _ output: Output
  ) throws -> ExitCode {
    var violations: [JSON] = []
    var code = ExitCode.success
    var smallest = String?.none
    if let found {
      let kind = found.violation.kind
      code = ExitCode(isSafe: !kind.isSafety, isLive: kind.guarantee != .liveness, isBounded: false)
      var best = found.scenario
      best.story = ["\(found.violation)"]
      smallest = best.description
      violations.append([
        "kind": .string(kind.rawValue), "detail": .string("\(found.violation)"),
        "story": .optional(found.violation.story, \.json), "scenario": .string(best.description),
      ])
      for line in best.description.split(separator: "\n") { output.line("\(line)") }
      output.line()
      output.explain(found.violation)
    }
    output.line(
      "\(Human.count(done)) of \(Human.count(space.count)) scenarios in \(Human.time(nanoseconds: wall * 1e9)): "
        + (found == nil ? output.paint("no violation", .good) : output.paint("a violation", .bad)))
    output.record([
      "replicas": .count(space.replicas), "rounds": .count(space.rounds),
      "twins": .count(space.twins), "scenarios": .unsigned(done), "of": .unsigned(space.count),
      "places": .unsigned(space.indexCount), "violations": .array(violations),
      "wallSeconds": .number(wall),
    ])
    if let smallest, let path = out {
      try output.save(despite: code) { try TextFile.write(smallest, to: path) }
    }
    return code
  }
}
