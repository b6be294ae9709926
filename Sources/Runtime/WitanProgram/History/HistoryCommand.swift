import Witan
import WitanNode
import WitanText

/// `witan history`: verifies, lists and replays what nodes have kept, without a network.
struct HistoryCommand: Sendable {
  private struct Options: Sendable {
    var network = ClientOptions()
    var folders: [String]?
    var backup: String?
    var lastBlock: UInt64?
    var scratch: String?
    var archives: [String]?
    var firstBlock: UInt64?
    var sender: String?
    var since: String?
    var before: String?
    var listsUnrun = false
    var checksOnlyOrder = false
    var triesOnlyMigration = false
    var expectedDifferences: [String]?
    var rows = RowSelection()
  }

  let applications: [any NodeApplication.Type]

  var command: Command {
    Command(
      "history", .run, "verify, list and replay the blocks that nodes have kept",
      discussion: [
        "Nodes keep a history if they run with --history. These commands need no network, and trust no folder.",
        "They exit with 0 only if the question is answered, with each option that was given. They exit with 1 if the history is altered, with 3 if the network has forked, and with 6 if the folders or this program don't suffice.",
      ],
      examples: [
        Example(
          "witan history verify --cluster net", "checks all blocks of a cluster on this machine"),
        Example("witan history list --cluster net", "prints who sent which command"),
      ], subcommands: [verify, list, read, rehearse])
  }

  private static let folders = ValueKind<[String]>.list(
    of: .text("DIR", .files), count: 1...4_096, example: "a,b")

  private static let sources: [Parameter<Options>] = [
    .option("folders", \.folders, folders, "folders with files of history, from any nodes"),
    .option("genesis", \.network.genesis, .file, "the network's genesis file"),
    .option(
      "cluster", \.network.cluster, .text("DIR", .files),
      "folder of a local cluster, instead of --folders and --genesis"),
    .option(
      "backup", \.backup, .text("DIR", .files),
      "begin with this backup's state, instead of the genesis"),
    .option(
      "trust", \.network.checkpoint, .file, "a trusted checkpoint that the history must contain"),
    .option(
      "to-block", \.lastBlock, .integer(0...UInt64.max), "stop after this block (default: the last)"
    ),
    .option(
      "scratch", \.scratch, .text("DIR", .files),
      "folder with room for the state (default: that of temporary files)"),
  ]

  private static let words = Parameter<Options>.operands(
    \.rows.words, .text("WORD"), atLeastOne: false, "a table's name, followed by the parts of a key"
  )

  private static let orderOnly = Parameter<Options>.flag(
    "order-only", \.checksOnlyOrder,
    "check only the order and the signatures, and execute nothing")

  private var row: String { applications[0].isPlainText ? "colour" : "TABLE KEY" }

  // MARK: Commands

  private var verify: Command {
    Command(
      "verify", .run, "check the signatures, and replay the blocks",
      discussion: [
        "Exits with 1 if a block is altered or foreign, with 3 if the network has forked, and with 6 if blocks are lacking or can't be executed."
      ],
      options: Options(),
      parameters: Self.sources + [
        Self.orderOnly,
        .option(
          "archives", \.archives, Self.folders,
          "nodes' data folders, which may name more members after a fork"),
      ],
      examples: [
        Example("witan history verify --cluster net", "verifies from the genesis"),
        Example("witan history verify --cluster net --to-block 1", "verifies only the first block"),
      ]
    ) { options, output in
      try run(options, output) { history, _ in
        let report = try history.verify()
        output.record(report.json)
        if let time = report.lastTime {
          output.line("The last verified block is from \(Micros(time).date).")
        }
        return try conclude(report, options, output) { output.line($0) }
      }
    }
  }

  private var list: Command {
    Command(
      "list", .run, "print who sent which command, and what it did",
      discussion: [
        "It verifies the history meanwhile. With the words of a row, or the first parts of a key, it prints only what has changed those rows.",
        "Alarms, migrations and changes of the network are listed too. The table shortens keys; --json has them in full, and the rows that each entry has changed.",
      ],
      options: Options(),
      parameters: [Self.words] + Self.sources + [
        .option(
          "sender", \.sender, .text("KEY"),
          "only what this key has sent: its file, or at least 20 digits of the public key"),
        .option(
          "from-block", \.firstBlock, .integer(0...UInt64.max), "only this block and later ones"),
        .option("since", \.since, .date, "only blocks from this time on, in UTC"),
        .option("before", \.before, .date, "only blocks before this time"),
        .flag(
          "not-run", \.listsUnrun,
          "print the commands that blocks held without running them, instead"),
        Self.orderOnly,
      ],
      examples: [
        Example(
          "witan history list --cluster net --since 2027-01-31", "prints all from that day on"),
        Example(
          "witan history list --cluster net \(row)", "prints each command that changed one row"),
      ]
    ) { options, output in
      guard !options.checksOnlyOrder || options.rows.words.isEmpty && !options.listsUnrun else {
        throw WitanError(
          "--order-only can't tell which commands have run, or what they have changed",
          remedy: "leave it out, or list all commands")
      }
      return try run(options, output) { history, application in
        let rows = options.rows.words.isEmpty ? nil : try options.rows.resolve(in: application)
        let sender = try options.sender.map(Self.digits)
        var printer = HistoryPrinter(application: application, rows: rows?.range, output: output)
        var report = try history.read(listing: true) { entry in
          guard sender.map({ entry.sender?.hex.hasPrefix($0) == true }) != false,
            entry.block.rawValue >= options.firstBlock ?? 0,
            case let date = Micros(entry.time).date, date >= options.since ?? "",
            date < options.before ?? "~"
          else { return }
          if case .notRun = entry.kind {
            guard options.listsUnrun else { return }
          } else if options.listsUnrun {
            return
          }
          printer.print(entry)
        }.report
        Self.requireRange(of: options, in: &report)
        return try conclude(report, options, output, say: output.note)
      }
    }
  }

  private var read: Command {
    Command(
      "read", .run, "print rows as they were after a block",
      options: Options(),
      parameters: [Self.words] + Self.sources
        + RowSelection.parameters.map { $0.lifted(into: \.rows) },
      examples: [
        Example("witan history read --cluster net \(row)", "prints the last recorded value"),
        Example(
          "witan history read --cluster net --to-block 1 \(row)",
          "prints it as it was after block 1"),
      ]
    ) { options, output in
      try run(options, output) { history, application in
        let (table, range) = try options.rows.resolve(in: application)
        let (state, report) = try history.verifiedState()
        for line in report.lines { output.note(line.harmless) }
        var cursor: RowCursor?
        var left = options.rows.count ?? .max
        repeat {
          let list = try RowList(cursor.map(range.after) ?? range, limit: left, in: state.map)
          for (key, value) in table.rows(in: list) {
            output.show(json: ["key": key, "value": value])
          }
          left -= list.keys.count
          cursor = list.nextPageCursor(in: range)
        } while left > 0 && cursor != nil
        return .success
      }
    }
  }

  private var rehearse: Command {
    Command(
      "rehearse", .run, "try the next revision on the real state and commands",
      discussion: [
        "It migrates the last state, and executes the recorded commands under both revisions. Their results and events must be equal, and the next revision must end with the rows that the migration gives.",
        "Exits with 1 if the migration fails or something differs, and with 6 if the history doesn't suffice for the comparison.",
      ],
      options: Options(),
      parameters: Self.sources + [
        .option(
          "from-block", \.firstBlock, .integer(0...UInt64.max),
          "compare the commands from this block on"),
        .option(
          "may-differ", \.expectedDifferences,
          .list(of: .text("NAME"), count: 1...4_096, example: "log,items.since"),
          "tables, or fields like items.since, that the next revision is meant to fill differently"),
        .flag(
          "migration-only", \.triesOnlyMigration,
          "compare nothing, so that a --backup alone is enough"),
      ],
      examples: [
        Example("witan history rehearse --cluster net", "compares all recorded commands"),
        Example(
          "witan history rehearse --cluster net --from-block 100", "leaves out the older ones"),
      ]
    ) { options, output in
      guard
        !options.triesOnlyMigration
          || options.firstBlock == nil && options.expectedDifferences == nil
      else {
        throw WitanError(
          "--migration-only compares nothing", remedy: "leave out --from-block and --may-differ")
      }
      return try run(options, output) { history, application in
        let rehearsal =
          try options.triesOnlyMigration
          ? history.rehearseMigration()
          : history.rehearse(
            from: options.firstBlock.map { SequenceNumber($0) },
            expectingDifferencesIn: options.expectedDifferences ?? [])
        for line in rehearsal.history.findings { output.note(line) }
        HistoryPrinter(application: application, rows: nil, output: output).print(rehearsal)
        switch rehearsal.verdict {
        case .passed: return .success
        case .unanswered: return .unanswered
        case .failed: return .bad
        }
      }
    }
  }

  /// A list is complete only if the verified blocks cover the range that was asked for.
  private static func requireRange(of options: Options, in report: inout HistoryReport) {
    report.requireBlocks()
    let earlier = "begin with an earlier backup, or with the genesis"
    if let first = options.firstBlock.map({ SequenceNumber(max($0, 1)) }) {
      if first < report.firstBlock {
        report.leaveUnanswered(
          "--from-block is before block \(report.firstBlock), with which the history begins",
          remedy: earlier)
      } else if first > report.lastBlock {
        report.leaveUnanswered("--from-block is after the last block", remedy: "add newer files")
      }
    }
    let start = report.backupTime.map { Micros($0).date }
    let last = report.lastTime.map { Micros($0).date } ?? ""
    for case (let option, let time?) in [("--since", options.since), ("--before", options.before)] {
      if let start, start >= time {
        report.leaveUnanswered("\(option) isn't after the backup's time, \(start)", remedy: earlier)
      }
      // A block that the folders lack could still be in the range, unless --to-block excludes it.
      if last < time, options.lastBlock == nil, report.lastTime != nil {
        report.leaveUnanswered(
          "\(option) is after the last block's time, \(last)",
          remedy: "add newer files, or accept that end with --to-block \(report.lastBlock)")
      }
    }
  }

  /// The table shows only the start of each key.
  private static func digits(ofSender text: String) throws -> String {
    if text.wholeMatch(of: /[0-9a-f]{20,64}/) != nil { return text }
    return try PublicKey(argument: text, of: "--sender").hex
  }

  // MARK: Shared steps

  private func run(
    _ options: Options, _ output: Output,
    _ body: (History, any NodeApplication.Type) throws -> ExitCode
  ) throws -> ExitCode {
    guard options.firstBlock ?? 0 <= options.lastBlock ?? .max else {
      throw WitanError("--from-block is after --to-block", remedy: "swap them")
    }
    let genesis = try options.network.genesisAlone()
    let system = RealFileSystem()
    let ofCluster = try options.network.cluster.map { path in
      try system.names(in: path).map { "\(path)/\($0)/history" }.filter {
        system.status(of: $0) != nil
      }
    }
    let folders = options.folders ?? ofCluster ?? []
    guard !folders.isEmpty || options.backup != nil else {
      throw ofCluster == nil
        ? WitanError("--folders is missing", remedy: "give the folders of some nodes' --history")
        : WitanError("the cluster keeps no history", remedy: "run witan cluster with --history")
    }
    let application = try applications.find(for: genesis)
    var history = History(
      from: try application.firstState(of: genesis), genesis: genesis, folders: folders)
    history.backup = options.backup
    history.trusted = try options.network.checkpoint.map { try TrustedCheckpoint(file: $0) }
    history.lastBlock = options.lastBlock.map { SequenceNumber($0) }
    history.checksOnlyOrder = options.checksOnlyOrder
    history.scratchFolder = options.scratch ?? history.scratchFolder
    if case let skipped = try history.skippedFiles(), let first = skipped.first {
      let others = skipped.count == 1 ? "" : ", like \(skipped.count - 1) more"
      output.note(
        "\(first) is skipped\(others): its name isn't that of a file of this network".harmless)
    }
    // The history calls it only on this thread.
    nonisolated(unsafe) let bar = output.progress("block")
    defer { bar.finish() }
    let isInterrupted = output.isInterrupted
    history.progress = { (block: SequenceNumber) in
      bar.update(Int(clamping: block.rawValue))
      guard isInterrupted() else { return }
      throw WitanError.environment(
        "interrupted at block \(block)", remedy: "no later block was read")
    }
    do { return try body(history, application) } catch let error as HistoryError {
      return try conclude(error.report, options, output, say: output.note)
    }
  }

  /// Prints any guilty members, and the report.
  private func conclude(
    _ report: HistoryReport, _ options: Options, _ output: Output, say: (String) -> Void
  ) throws -> ExitCode {
    if let fork = report.fork {
      _ = try AuditCommand.reportFork(
        of: fork.certificates, fork.verifier, archives: options.archives ?? [], output)
    }
    for line in report.lines { say(line.harmless) }
    switch report.verdict {
    case .verified: return .success
    case .unanswered: return .unanswered
    case .altered: return .bad
    case .forked: return .safety
    }
  }
}

extension HistoryReport {
  fileprivate var json: JSON {
    [
      "verdict": .string(verdict.rawValue), "firstBlock": .unsigned(firstBlock.rawValue),
      "lastBlock": .unsigned(lastBlock.rawValue),
      "lastTime": .optional(lastTime) { .string(Micros($0).date) },
      "lastExecuted": .unsigned(lastExecuted.rawValue),
      "lastCertified": .unsigned(lastCertified.rawValue),
      "missingRevision": .optional(missingRevision) { .count($0) },
      "trustedBlock": .optional(trustedBlock) { .unsigned($0.rawValue) },
      "problems": .array(
        problems.map {
          [
            "file": .optional($0.file, JSON.string), "block": .unsigned($0.block.rawValue),
            "text": .string("\($0)"),
          ]
        }),
      "unanswered": .strings(unanswered),
      "folders": .array(
        folders.map {
          [
            "path": .string($0.path), "verdict": .string($0.verdict.rawValue),
            "blocks": .count($0.blocks),
          ]
        }),
      "findings": .strings(findings),
    ]
  }
}

extension ValueKind where Value == String {
  /// The beginning of a text of `Micros.date`. Such texts sort like their times.
  fileprivate static var date: ValueKind {
    ValueKind(
      placeholder: "TIME",
      parse: { (text) throws(WitanError) in
        let pattern =
          /\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])(T([01]\d|2[0-3])(:[0-5]\d){1,2}Z?)?/
        guard text.wholeMatch(of: pattern) != nil, text.allSatisfy(\.isASCII) else {
          throw WitanError(
            "isn't a time", remedy: "give one in UTC, like 2027-01-31 or 2027-01-31T14:30:00Z")
        }
        return text.hasSuffix("Z") ? String(text.dropLast()) : text
      }, format: { $0 })
  }
}
