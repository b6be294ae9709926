import Witan
import WitanCampaigns
import WitanProgram
import WitanSimulation
import WitanText

/// `witan campaign`
package enum CampaignCommand {
  struct Options: Hashable, Sendable {
    var count: UInt64?
    var span: Micros?
    var seed: UInt64 = 1
    var jobs: Int?
    var shard = Shard()
    var profile = Profile.default
    var out: String?
    /// The folder for failing scenarios.
    var folder: String?
    /// The budget for shrinking a failure, in runs.
    var shrinking = 2_000
    var processorTime = TrialPool.defaultLimit
    var hasDetails = false
    var isDry = false
    var isFree = false
    var kind: Violation.Kind?
    /// The goal of a search.
    var goal: StrategySearch.Goal?
    var replicas: Int?
    var faulty: Int?
    var loss: ClosedRange<Double>?
    /// The file of the cluster that a search attacks.
    var cluster: String?
  }

  static let defaultCount: UInt64 = 1_000

  /// The options of both campaigns and searches.
  private static let shared: [Parameter<Options>] = [
    .option(
      "count", \.count, .integer(1...1_000_000_000_000),
      "number of scenarios; default: \(defaultCount), or unlimited with --for"),
    .option("for", \.span, .duration(), "time after which no more scenarios are started, like 10m"),
    .option("seed", \.seed, .seed, "seed of the first scenario"),
    .jobs(\.jobs),
    .flag("free", \.isFree, "let signatures, execution and syncs take no virtual time"),
    .option(
      "save", \.folder, .text("DIR", .files),
      "folder in which to save failing scenarios; default: the current folder"),
    .option(
      "shrink", \.shrinking, .integer(0...1_000_000),
      "maximum number of runs spent on shrinking a failing scenario"),
  ]

  private static let own: [Parameter<Options>] = [
    .option("replicas", \.replicas, .integer(4...100), "number of replicas; default: random"),
    .option("faulty", \.faulty, .integer(0...33), "number of Byzantine replicas; default: random"),
    .option(
      "loss", \.loss, .probabilities,
      "range of the probability that a message is lost, like 0..0.2; default: random"),
    .option(
      "shard", \.shard, .shard,
      "run only one part of the scenarios: 2/4 is the second of four parts"),
    .option(
      "profile", \.profile, .oneOf(placeholder: "NAME"),
      "focus of the scenarios: \(Profile.allCases.map(\.rawValue).listed(by: "or"))"),
    .option(
      "kind", \.kind, .oneOf(placeholder: "KIND"),
      "violation to look for, like fork or liveness, running on after deviations from the design"),
    .option(
      "out", \.out, .file, "file that records the results; repeat the command to resume from it"),
    .processorTime(\.processorTime),
    .flag(
      "details", \.hasDetails,
      "also print coverage: the share of scenarios that reached each protocol situation, and that drew each feature and adversary"
    ),
    .flag("dry-run", \.isDry, "print the scenarios without running them"),
  ]

  package static func command(in laboratory: Laboratory, adding others: [Command]) -> Command {
    Command(
      "campaign", .study, "run many random scenarios in parallel",
      discussion: [
        "Each scenario draws a cluster, a network, faults and adversaries from its seed. Seeds are "
          + "consecutive: --seed 17 --count 1 repeats a single scenario.",
        "The first violation of each kind is shrunk and saved as a scenario for witan dashboard and replay. Exits "
          + "with 3 if safety was violated, with 4 if only liveness was. Two profiles exceed "
          + "the fault bound on purpose: canary exits with 0 only if the checkers find forks, and forks "
          + "only if an audit convicts the culprits of each fork.",
      ],
      options: Options(), parameters: shared + own,
      examples: [
        Example(
          "witan campaign --count 10000 --details",
          "runs 10,000 scenarios and prints their coverage"),
        Example(
          "witan campaign --replicas 10 --faulty 3 --loss 0..0.2 --count 100",
          "runs 100 scenarios with 10 replicas, of which 3 are Byzantine"),
        Example(
          "witan campaign --profile byzantine --for 60m --out night.jsonl",
          "runs Byzantine scenarios for an hour; repeat the command to resume"),
        Example(
          "witan campaign --kind fork --count 500",
          "tests whether a change to the protocol lets correct replicas disagree"),
        Example(
          "witan campaign --profile canary --count 200",
          "tests that the checkers find violations beyond the fault bound"),
      ],
      subcommands: [
        search(in: laboratory), TwinsCommand.command, ShrinkCommand.command(in: laboratory), merge,
      ] + others
    ) { options, output in
      guard options.isDry else {
        return try CampaignRun(options, output, in: laboratory.catalogue).complete()
      }
      try CampaignRun(options, output, in: laboratory.catalogue).printScenarios()
      return .success
    }
  }

  private static let target: [Parameter<Options>] = [
    .operand(
      \.goal, .oneOf(placeholder: "GOAL"), isRequired: true,
      "what to attack: liveness, safety or throughput"),
    .option(
      "replicas", \.replicas, .integer(4...100),
      "number of replicas; default: 4 and 7, or 4 for throughput"),
    .option(
      "scenario", \.cluster, .file,
      "scenario to attack; the search starts from its adversaries; default: random clusters"),
  ]

  private static func search(in laboratory: Laboratory) -> Command {
    Command(
      "search", .study, "search for the worst attack within the fault bound",
      discussion: [
        "The search mutates scenarios that reach new situations or do more harm. It ends at the "
          + "first violation, and prints the worst scenario that it found."
      ],
      options: Options(), parameters: target + shared,
      examples: [
        Example(
          "witan campaign search liveness --replicas 7 --for 10m",
          "finds how long two of seven members can delay a request"),
        Example(
          "witan campaign search throughput --scenario run.scenario --count 500",
          "finds the share of the throughput that faulty members can cost"),
      ]
    ) { options, output in
      guard let goal = options.goal else { return .usage }
      return try SearchRun(goal, options, output, in: laboratory).complete()
    }
  }

  private static let merge: Command = Command(
    "merge", .study, "merge the results of a campaign's shards",
    discussion: ["Prints the same report as a campaign without --shard."],
    options: [String](),
    parameters: [
      .operands(\.self, .file, atLeastOne: true, "results of witan campaign --shard … --out …")
    ],
    examples: [
      Example("witan campaign merge night-*.jsonl", "merges the results of several machines"),
      Example(
        "witan campaign merge night-*.jsonl --json | jq .reached",
        "prints how many scenarios reached each protocol situation"),
    ]
  ) { files, output in
    let parts = try ResultJournal<CampaignSummary>.readParts(files)
    guard let first = parts.first else { return .usage }
    var plan = first.plan
    plan.shard = Shard()
    var whole = CampaignSummary(plan)
    for part in parts { whole.merge(part) }
    warn(ofMissing: first.shard.count, among: Set(parts.map(\.shard.index)), output)
    let report = CampaignReport(summary: whole)
    report.print(to: output)
    return report.exitCode
  }

  private static func warn(ofMissing count: UInt64, among indices: Set<UInt64>, _ output: Output) {
    let missing = count - UInt64(indices.count)
    guard missing > 0 else { return }
    // Lazy: a file may name any number of shards.
    let names = (1...count).lazy.filter { !indices.contains($0) }.prefix(8).map { "\($0)/\(count)" }
    let others = missing - UInt64(names.count)
    output.warning(
      "shards are missing: \(names.joined(separator: ", "))"
        + (others > 0 ? " and \(Human.count(others)) more" : ""))
  }
}

extension Parameter {
  /// `--jobs`
  package static func jobs(_ field: WritableKeyPath<Root, Int?> & Sendable) -> Parameter {
    .option("jobs", field, .integer(1...1_024), "number of workers; default: one per processor")
  }
}

extension ValueKind where Value == Shard {
  /// `2/4`
  static let shard = ValueKind(
    placeholder: "I/N",
    parse: { (text) throws(WitanError) in
      let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
      guard parts.count == 2 else {
        throw WitanError("is not a shard", remedy: "give its number and their count, like 2/4")
      }
      let count = try UInt64(parsing: parts[1], in: 1...1_000_000)
      return Shard(index: try UInt64(parsing: parts[0], in: 1...count), count: count)
    },
    format: { "\($0.index)/\($0.count)" })
}

extension ValueKind where Value == ClosedRange<Double> {
  /// `0.1`, or `0..0.2`
  static let probabilities = ValueKind(
    placeholder: "P..Q",
    parse: { (text) throws(WitanError) in
      let ends = text.split(separator: "..", maxSplits: 1, omittingEmptySubsequences: false)
      let low = try ValueKind<Double>.probability.parse(String(ends.first ?? ""))
      let high = try ValueKind<Double>.probability.parse(String(ends.last ?? ""))
      guard low <= high else {
        throw WitanError("is empty", remedy: "give the lower end first, like 0..0.2")
      }
      return low...high
    },
    format: { "\($0.lowerBound)..\($0.upperBound)" })
}
