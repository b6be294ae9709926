import WitanText

/// `witan bench`
enum BenchCommand {
  struct Options: Hashable, Sendable {
    /// The names of benchmarks or groups; all if empty.
    var names: [String] = []
    var rounds = 101
    var list = false
    var like: PublishedBenchmark?
  }

  static let command: Command = Command(
    "bench", .measure, "measure speed and memory",
    discussion: [
      "Each benchmark is compared with a yardstick in the same run, so that the ratio is the same on "
        + "a slow or busy machine. Exits with 1 if a goal is missed."
    ],
    options: Options(),
    parameters: [
      .operands(\.names, .text("NAME"), atLeastOne: false, "a benchmark or a group, like core"),
      .option("rounds", \.rounds, .integer(1...100_000), "number of measurements"),
      .option(
        "like", \.like, .oneOf(placeholder: "SYSTEM"),
        "switch off the duties of nodes that this system's published benchmark leaves out"),
      .flag("list", \.list, "list the benchmarks without running them"),
    ],
    examples: [
      Example("swift run -c release witan bench", "runs all benchmarks, optimised"),
      Example("witan bench core --json", "runs a group, and prints JSON Lines"),
    ]
  ) { options, output in
    guard let like = options.like else { return try run(options, of: .all, output: output) }
    guard options.names.allSatisfy({ $0.hasPrefix("node") }) else {
      throw Diagnostic(
        "--like applies only to nodes", remedy: "run witan bench node --like \(like.rawValue)")
    }
    like.show(output)
    return try run(options, of: NodeBenchmarks.like(like), output: output)
  }

  static func run(
    _ options: Options, of benchmarks: [Benchmark], output: Output
  ) throws -> ExitCode {
    let benchmarks = try benchmarks.select(options.names)
    guard !options.list else {
      output.show(benchmarks.map(description))
      return .success
    }
    #if DEBUG
      output.warning("this is a debug build, which is much slower; use swift run -c release")
    #endif
    let progress = output.progress("measuring")
    var results: [BenchmarkResult] = []
    for (index, benchmark) in benchmarks.enumerated() {
      progress.update(index, of: benchmarks.count, detail: benchmark.name)
      let reading = try benchmark.read(options.rounds)
      results.append(BenchmarkResult(benchmark: benchmark, reading: reading))
      output.record(results[index].facts.json)
    }
    progress.finish()
    output.table(Table(records: results.map(\.facts)))
    output.line()
    output.line("peak memory \(Human.bytes(MemoryGauge.peak))")
    let peak = Benchmark.once("process.peak", "", in: .bytes) { 0 }
    let reading = Benchmark.Reading(value: Double(MemoryGauge.peak))
    output.record(BenchmarkResult(benchmark: peak, reading: reading).facts.json)
    return results.contains { $0.isMet == false } ? .bad : .success
  }

  private static func description(_ benchmark: Benchmark) -> [Fact] {
    [
      Fact("name", .string(benchmark.name), "benchmark", nil, .strong),
      Fact("unit", .string(benchmark.measure.rawValue)),
      Fact("yardstick", .optional(benchmark.yardstick, JSON.string)),
      Fact(
        "goal", .optional(benchmark.goal?.text, JSON.string), "goal",
        benchmark.goal?.text(in: benchmark.measure)),
      Fact("summary", .string(benchmark.summary), "measures"),
    ]
  }
}
