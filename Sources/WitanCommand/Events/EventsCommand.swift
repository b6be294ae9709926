import WitanEventFiles
import WitanText
import Witan
import WitanEvents

/// `witan events`: queries on a file of events.
enum EventsCommand {
  static let command: Command = Command(
    "events", .study, "query a recording of events",
    discussion: [
      "witan rollup and witan simulate record events with --events FILE.sqlite. The file may come "
        + "before or after the command."
    ],
    examples: [
      Example("witan rollup --events run.sqlite", "records a run"),
      Example("witan events run.sqlite summary", "prints its totals"),
    ],
    subcommands: [
      key, timeline, summary, view, export, InactivityCommand.command,
      SlashingCommand.command,
    ])

  private static let key = query(
    "key", "print the result of each slot, or the steps of one", "slot count offset",
    [("", "prints a line for each slot"), (" --slot 5", "follows slot 5 from its proposer to L1")]
  ) { file, options, output in
    try isOfReplicas(file)
      ? RoundPage(file: file, options: options).print(to: output)
      : KeyPage(file: file, options: options).print(to: output)
  }

  private static let timeline = query(
    "timeline", "print events in order, with the number of attestations",
    "slot validator from until kind count offset follow",
    [(" --slot 5", "prints slot 5"), (" --slot 5 --validator 12", "prints what validator 12 saw")]
  ) { try TimelinePage(file: $0, options: $1).print(to: $2) }

  private static let summary = query(
    "summary", "print totals, or a validator's attestations",
    "slot validator from until kind epoch against count offset",
    [("", "prints totals"), (" --validator 12 --against all", "prints what never reached it")]
  ) { file, options, output in
    guard options.kinds.isEmpty || options.validator == nil else {
      throw Diagnostic("--kind doesn't go with --validator", remedy: "leave one of them out")
    }
    try SummaryPage(file: file, options: options).print(to: output)
  }

  private static let view = query(
    "view", "print a validator's state at a time", "validator at count",
    [(" --validator 12", "prints it at the end"), (" --validator 12 --at 100s", "after 100 s")]
  ) { file, options, output in
    try isOfReplicas(file)
      ? EventReplay(
        path: file, output: output, machine: options.validator.map(Int.init),
        instant: options.instant
      ).show()
      : ViewPage(file: file, options: options).print(to: output)
  }

  private static let export = query(
    "export", "write events in another format, or a selection of them",
    "slot validator from until kind count offset follow format out",
    [(" --out run.csv", "converts the file"), (" --kind block_proposed", "prints all proposals")]
  ) { try Export(file: $0, options: $1).run($2) }

  /// A subcommand with the named options. Each example is the end of a line, and its meaning.
  private static func query(
    _ name: String, _ summary: String, _ names: String, _ examples: [(String, String)],
    _ run: @escaping @Sendable (String, EventsOptions, Output) throws -> Void
  ) -> Command {
    let names = names.split(separator: " ").map(String.init)
    var initial = EventsOptions()
    initial.isExport = name == "export"
    return Command(
      name, .study, summary, options: initial,
      parameters: EventsOptions.parameters.filter {
        $0.syntax.isOperand || names.contains($0.syntax.name)
      }, examples: examples.map { Example("witan events run.sqlite \(name)\($0)", $1) }
    ) { options, output in
      guard let file = options.file else { return .usage }
      try options.check()
      try checkSubjects(options, in: file)
      try run(file, options, output)
      return .success
    }
  }

  /// Refuses validators and epochs that a network of validators doesn't have.
  private static func checkSubjects(_ options: EventsOptions, in file: String) throws {
    let named = [options.node, options.comparison].compactMap(\.self).filter { $0 != .noNode }
    guard !named.isEmpty,
      let start = try EventReader(path: file).next().first(where: { $0.kind == .simulationStart })
    else { return }
    for node in named where node.rawValue >= start.value {
      throw Diagnostic(
        "it has no validator \(node)", remedy: "give one from 0 to \(max(1, start.value) - 1)",
        in: file)
    }
    guard let epoch = options.epoch else { return }
    let reader = try EventReader(path: file, matching: [EventFilter([.epochStart])])
    while case let events = try reader.next(), !events.isEmpty {
      if events.contains(where: { $0.value == epoch }) { return }
    }
    throw Diagnostic("it has no epoch \(epoch)", remedy: "leave out --epoch to see all", in: file)
  }

  /// Whether the file is of a PBFT cluster, and not of a network of validators.
  static func isOfReplicas(_ file: String) throws -> Bool {
    try EventReader(path: file).next().contains { $0.kind.isOfReplicas }
  }

  /// Passes matching events to `body` until it returns false. Warns if some are missing.
  static func read(
    _ file: String, _ filters: [EventFilter], output: Output,
    _ body: (Event) throws -> Bool
  ) throws {
    let reader = try EventReader(path: file, matching: filters)
    while case let events = try reader.next(), !events.isEmpty {
      for event in events { guard try body(event) else { return } }
    }
    if let shortfall = reader.shortfall { output.warning(shortfall) }
  }
}
