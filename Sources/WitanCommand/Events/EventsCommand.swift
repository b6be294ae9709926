import WitanEventFiles
import WitanText
import Witan
import WitanEvents

/// `witan events`: queries on a file of events.
enum EventsCommand {
  static let command: Command = Command(
    "events", .rollUp, "query a recording of events",
    discussion: [
      "key: the result of each slot, or the steps of one. timeline: events in order with the number of "
        + "attestations, for all validators or one. summary: totals, or the attestations that a validator "
        + "saw and missed. view: a validator's state at a time. monitor: latency, mempools, earnings and "
        + "faults of a PBFT cluster. export: events in another format, or a selection of them.",
      "witan rollup and witan simulate record events with --events FILE. A .sqlite file is fastest to query.",
    ],
    options: EventsOptions(),
    parameters: EventsOptions.parameters,
    examples: [
      Example("witan rollup --events run.sqlite", "record a run"),
      Example(
        "witan events run.sqlite key --slot 5", "the steps of slot 5, from its proposer to L1"),
      Example(
        "witan events run.sqlite timeline --slot 5 --validator 12",
        "the same as validator 12 saw it"),
      Example(
        "witan events run.sqlite view --validator 12 --at 100s", "its state after 100 s"),
      Example(
        "witan events run.sqlite summary --validator 12 --against all",
        "attestations that never reached it"),
      Example(
        "witan events run.sqlite export --format csv --kind block_proposed",
        "prints all proposals as CSV"),
      Example(
        "witan events cluster.sqlite monitor",
        "commit latencies and proved faults of a run of witan simulate"),
    ]
  ) { options, output in
    guard let file = options.file, let question = options.question else { return .usage }
    try options.check()
    try checkSubjects(options, in: file)
    switch question {
    case .key where try isOfReplicas(file):
      try RoundPage(file: file, options: options).print(to: output)
    case .view where try isOfReplicas(file): try options.replay(file, output).show()
    case .key: try KeyPage(file: file, options: options).print(to: output)
    case .timeline: try TimelinePage(file: file, options: options).print(to: output)
    case .summary: try SummaryPage(file: file, options: options).print(to: output)
    case .view: try ViewPage(file: file, options: options).print(to: output)
    case .monitor: try MonitorPage(file: file, options: options).print(to: output)
    case .export: try Export(file: file, options: options).run(output)
    }
    return .success
  }

  /// Refuses validators and epochs that a network of validators doesn't have.
  private static func checkSubjects(_ options: EventsOptions, in file: String) throws {
    let named = [options.node, options.comparison].compactMap(\.self).filter { $0 != .noNode }
    guard !named.isEmpty, TextFile.hasContent(file),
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

  /// Passes matching events to `body` until it returns false. Warns if the file was cut short.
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
