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
    var rows = RowSelection()
  }

  let applications: [any NodeApplication.Type]

  var command: Command {
    Command(
      "history", .run, "verify, list and replay the blocks that nodes have kept",
      discussion: [
        "Nodes keep a history if they run with --history. These commands need no network, and trust no folder."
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

  private var row: String { applications[0].isPlainText ? "colour" : "TABLE KEY" }

  // MARK: Commands

  private var verify: Command {
    Command(
      "verify", .run, "check the signatures, and replay the blocks",
      discussion: [
        "Exits with 1 if a block is missing, altered or foreign, and with 3 if the network has forked."
      ],
      options: Options(),
      parameters: Self.sources + [
        .option(
          "archives", \.archives, Self.folders,
          "nodes' data folders, which may name more members after a fork")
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
        "Alarms, migrations and changes of the network are listed too. The table shortens keys; --json has them in full.",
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
      ],
      examples: [
        Example(
          "witan history list --cluster net --since 2027-01-31", "prints all from that day on"),
        Example(
          "witan history list --cluster net \(row)", "prints each command that changed one row"),
      ]
    ) { options, output in
      try run(options, output) { history, application in
        let rows = options.rows.words.isEmpty ? nil : try options.rows.resolve(in: application)
        let sender = try options.sender.map(Self.digits)
        var printer = HistoryPrinter(application: application, rows: rows?.range, output: output)
        let report = try history.read(listing: true) { entry in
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
        let verifier = try history.read(listing: false) { _ in }
        let code = try conclude(verifier.report, options, output, say: output.note)
        guard code == .success else { return code }
        guard let state = verifier.state else {
          throw WitanError(
            "this program can't compute that state", remedy: "use one with the missing revision")
        }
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
        "It migrates the last state, and executes the recorded commands under both revisions. A --backup alone is enough for the migration.",
        "Exits with 1 if the migration fails, or a command has another effect.",
      ],
      options: Options(),
      parameters: Self.sources + [
        .option(
          "from-block", \.firstBlock, .integer(0...UInt64.max),
          "compare the commands from this block on")
      ],
      examples: [
        Example("witan history rehearse --cluster net", "compares all recorded commands"),
        Example(
          "witan history rehearse --cluster net --from-block 100", "leaves out the older ones"),
      ]
    ) { options, output in
      try run(options, output) { history, application in
        let rehearsal = try history.rehearse(from: SequenceNumber(options.firstBlock ?? 0))
        HistoryPrinter(application: application, rows: nil, output: output).print(rehearsal)
        return rehearsal.isSame ? .success : .bad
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

  /// Prints the problems, any guilty members, and the report's sentence.
  private func conclude(
    _ report: HistoryReport, _ options: Options, _ output: Output, say: (String) -> Void
  ) throws -> ExitCode {
    for problem in report.problems { say("\(problem)".harmless) }
    if let fork = report.fork {
      _ = try AuditCommand.reportFork(
        of: fork.certificates, fork.verifier, archives: options.archives ?? [], output)
    }
    say("\(report)")
    return report.fork != nil ? .safety : report.problems.isEmpty ? .success : .bad
  }
}

extension HistoryReport {
  fileprivate var json: JSON {
    [
      "valid": .bool(problems.isEmpty), "firstBlock": .unsigned(firstBlock.rawValue),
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
      "summary": .string(description),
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
