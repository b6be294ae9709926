import Witan
import WitanEvents
import WitanProgram
import WitanRollupSimulation
import WitanSystem
import WitanText

/// `witan rollup stress`: stress tests over ranges of validators, provers and slot times.
enum StressCommand {
  struct Options: Sendable {
    var given: (sequencers: [Int]?, provers: [Int]?, slots: [Micros]?, tps: UInt64?)
    var sequencers: [Int] { given.sequencers ?? (cluster == nil ? [16, 48, 100, 300] : [8]) }
    var provers: [Int] { given.provers ?? (cluster == nil ? [1, 2] : [2]) }
    var slots: [Micros] { given.slots ?? (cluster == nil ? [12, 24] : [2]).map(Micros.seconds) }
    var tps: UInt64 { given.tps ?? (cluster == nil ? 10 : 150) }
    var epochs: UInt64 = 10
    var page: String?
    var cluster: String?
    var port: UInt16 = 17_600
    var seed: UInt64 = 1
  }

  /// A scenario of the stress tests.
  enum Strain: String, CaseIterable, Sendable {
    case sustained
    case burst
    case sequencerOffline = "sequencer offline"
    case proverOffline = "prover offline"
    case invalidBlocks = "invalid blocks"
    case withheldData = "withheld data"
    case equivocation
    case partition

    func apply(to scenario: inout RollupScenario) {
      switch self {
      case .sustained: break
      case .burst: scenario.burst = 5
      case .sequencerOffline: scenario.offlineSequencers = max(1, scenario.validators / 20)
      case .proverOffline: scenario.offlineProvers = min(1, scenario.provers)
      case .invalidBlocks: scenario.invalidBlocks = max(1, scenario.validators / 10)
      case .withheldData: scenario.withheldEffects = max(1, scenario.validators / 10)
      case .equivocation: scenario.equivocating = max(1, scenario.validators / 10)
      case .partition:
        // Neither side has two thirds, for a tenth of the time.
        let span = scenario.slot * scenario.slotsPerEpoch * scenario.epochs
        let cut = RollupScenario.Partition(from: span * 3 / 10, until: span * 4 / 10, share: 0.5)
        scenario.partitions = [cut]
      }
    }
  }

  /// The result of one network in one scenario.
  struct Outcome {
    let strain: Strain
    let report: RollupReport

    var facts: [Fact] {
      let own = [
        Fact("strain", .string(strain.rawValue)), Fact("provers", .count(report.scenario.provers)),
        Fact("slotMillis", .millis(report.scenario.slot)),
      ]
      return own + report.facts
    }
  }

  static let command: Command = Command(
    "stress", .rollUp, "run stress tests with many network sizes",
    discussion: [
      "Runs eight scenarios: sustained load; bursts; 5% of the sequencers offline; one prover "
        + "offline; 10% of the sequencers proposing invalid blocks, withholding data, or proposing two blocks in one "
        + "slot; and a partition into halves for a tenth of the time. Each runs on every combination of sequencers, "
        + "provers and slot lengths. Prints all metrics of each run.",
      "With --cluster, it starts a new cluster for each of the first five scenarios. The defaults then are 8 sequencers, 2 provers, slots of 2s and 150 transactions per second.",
    ],
    options: Options(),
    parameters: [
      .option(
        "sequencers", \.given.sequencers,
        .list(of: .integer(1...10_000), count: 1...20, example: "16,48"),
        "numbers of sequencers (default: 16,48,100,300)"),
      .option(
        "provers", \.given.provers, .list(of: .integer(1...1_000), count: 1...20, example: "1,2"),
        "numbers of provers (default: 1,2)"),
      .option(
        "slots", \.given.slots,
        .list(
          of: .duration(.milliseconds(100)...Micros.seconds(3_600)), count: 1...20,
          example: "12s,24s"), "lengths of slots (default: 12s,24s)"),
      .option("tps", \.given.tps, .integer(1...100_000), "transactions per second (default: 10)"),
      .option("epochs", \.epochs, .integer(1...10_000), "epochs per run"),
      .option("out", \.page, .file, "HTML file for the analysis with charts, like analysis.html"),
      .option("seed", \.seed, .seed, "seed of all random choices"),
      .option(
        "cluster", \.cluster, .text("DIR", .files),
        "run real processes instead of a simulation, with their files in this folder"),
      .option("port", \.port, .integer(1...64_000), "port of the first node, with --cluster"),
    ],
    examples: [
      Example(
        "witan rollup stress",
        "tests the default numbers of sequencers and provers, and slot lengths"),
      Example(
        "witan rollup stress --sequencers 16,100,1000 --out analysis.html",
        "performance by number of sequencers, with charts"),
    ]
  ) { options, output in
    if options.cluster != nil { return try ClusterStress.run(options, output) }
    let outcomes = try run(options, output)
    if let path = options.page {
      try TextFile.write(StressDocument(options: options, outcomes: outcomes).html, to: path)
    }
    return .success
  }

  private static func run(_ options: Options, _ output: Output) throws -> [Outcome] {
    var outcomes: [Outcome] = []
    for strain in Strain.allCases where !output.isInterrupted() {
      for slot in options.slots {
        for provers in options.provers {
          for sequencers in options.sequencers where !output.isInterrupted() {
            var scenario = RollupScenario()
            scenario.seed = options.seed
            scenario.validators = sequencers
            scenario.committee = min(scenario.committee, sequencers)
            scenario.provers = provers
            scenario.slot = slot
            scenario.tps = options.tps
            scenario.epochs = options.epochs
            strain.apply(to: &scenario)
            if let flaw = scenario.flaw { throw WitanError(flaw.problem, remedy: flaw.remedy) }
            let report = try RollupCommand.run(scenario, events: nil, output: output)
            outcomes.append(Outcome(strain: strain, report: report))
            output.record(outcomes[outcomes.count - 1].facts.json)
          }
        }
      }
      if strain != Strain.allCases.first { output.line() }
      output.line(strain.rawValue.capitalised, style: .strong)
      output.table(
        table(outcomes.filter { $0.strain == strain }), indent: 2, limit: TextTable.readableWidth)
    }
    return outcomes
  }

  private static func table(_ outcomes: [Outcome]) -> TextTable {
    let titles = outcomes.first?.report.table.map(\.figure.title) ?? []
    var table = TextTable(
      [.init("slot"), .init("provers", .right), .init("sequencers", .right)]
        + titles.map { .init($0, .right) })
    table.keys = 3
    for outcome in outcomes {
      let scenario = outcome.report.scenario
      table.append(
        [
          .init("\(scenario.slot)"), .init("\(scenario.provers)"), .init("\(scenario.validators)"),
        ] + outcome.report.table.map { .init($0.text) })
    }
    return table
  }
}
