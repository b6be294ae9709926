import Witan
import WitanEventFiles
import WitanEvents
import WitanLaboratory
import WitanProgram
import WitanRollupCommands
import WitanRollupEvents
import WitanText

/// `witan events`: queries on a file of events.
enum EventsCommand {
  static let command: Command = Command(
    "events", .study, "query a recording of events",
    discussion: [
      "witan rollup and witan simulate record events with --events FILE.sqlite. The file may come "
        + "before or after the command."
    ],
    examples: [
      Example("witan events run.sqlite summary", "prints the totals of a run"),
      Example("witan events run.sqlite key", "prints a line for each slot"),
    ],
    subcommands: [
      key, timeline, summary, view, export, InactivityCommand.command,
      SlashingCommand.command,
    ])

  private static let key = query(
    "key", "print each slot's result, or one slot's key events", ["slot", "count", "offset"],
    [("", "prints a line for each slot"), (" --slot 5", "follows slot 5 from its proposer to L1")]
  ) { try EventsQuery.isOfReplicas($0.file) ? $0.printRounds() : $0.printKey() }

  private static let timeline = query(
    "timeline", "print events in order, with the number of attestations",
    ["slot", "validator", "from", "until", "kind", "count", "offset", "follow"],
    [(" --slot 5", "prints slot 5"), (" --slot 5 --validator 12", "prints what validator 12 saw")]
  ) { try $0.printTimeline() }

  private static let summary = query(
    "summary", "print totals, or a validator's attestations",
    ["slot", "validator", "from", "until", "kind", "epoch", "against", "count", "offset"],
    [
      ("", "prints totals"),
      (" --validator 12 --against all", "prints the attestations that validator 12 never saw"),
    ]
  ) { try $0.printSummary() }

  private static let view = query(
    "view", "print a validator's state at a time", ["validator", "at", "count"],
    [
      (" --validator 12", "prints the state of validator 12 at the end"),
      (" --validator 12 --at 100s", "prints the state of validator 12 after 100 s"),
    ]
  ) { try $0.printView() }

  private static let export = query(
    "export", "write all or some events as SQLite, JSON Lines or CSV",
    ["slot", "validator", "from", "until", "kind", "count", "offset", "follow", "format", "out"],
    [(" --out run.csv", "converts the file"), (" --kind block_proposed", "prints all proposals")],
    isExport: true
  ) { try $0.export() }

  /// A subcommand with the named options. Each example is the end of a line, and its meaning.
  private static func query(
    _ name: String, _ summary: String, _ names: [String], _ examples: [(String, String)],
    isExport: Bool = false,
    _ run: @escaping @Sendable (EventsQuery) throws -> Void
  ) -> Command {
    var initial = EventsOptions()
    initial.isExport = isExport
    return Command(
      name, .study, summary, options: initial,
      parameters: EventsOptions.parameters(for: .rollup).filter {
        $0.syntax.isOperand || names.contains($0.syntax.name)
      }, examples: examples.map { Example("witan events run.sqlite \(name)\($0)", $1) }
    ) { options, output in
      guard let file = options.file else { return .usage }
      try options.check()
      try checkSubjects(options, in: file)
      if !options.isExport { try EventsQuery.printVerdict(in: file, output) }
      try run(EventsQuery(file: file, options: options, output: output, study: RollupStudy()))
      return .success
    }
  }

  /// Refuses validators and epochs that a network of validators doesn't have.
  private static func checkSubjects(_ options: EventsOptions, in file: String) throws {
    let named = [options.node, options.comparison].compactMap(\.self).filter { $0 != .noNode }
    guard !named.isEmpty,
      let start = try EventReader(path: file).next().first(where: { $0.kind == .simulationStart })
    else { return }
    let count =
      if case .simulationStart(let machines) = start.content { machines } else { start.value }
    for node in named where node.rawValue >= count {
      throw WitanError(
        "it has no validator \(node)", remedy: "give one from 0 to \(max(1, count) - 1)",
        in: file)
    }
    guard let epoch = options.epoch else { return }
    let reader = try EventReader(path: file, matching: [EventFilter([.epochStart])])
    while case let events = try reader.next(), !events.isEmpty {
      if events.contains(where: { $0.value == epoch }) { return }
    }
    throw WitanError("it has no epoch \(epoch)", remedy: "leave out --epoch to see all", in: file)
  }
}
