import CWitanSystem
import Witan
import WitanNode
import WitanText

/// `witan node inspect`, `backup`, `repair` and `recover`: the commands that read data folders.
enum RecoveryCommands {
  private struct Options: Sendable {
    var folders: [String] = []
    var folder: String?
    var other: String?
    var genesis: String?
    var checkpoint: String?
    var keys: [String]?
    var settings: [Parameters.Setting] = []
    var out: String?
    var data: String?
    var isCertifiedOnly = false
  }

  private static let folder: Parameter<Options> = .operand(
    \.folder, .text("DATA", .files), isRequired: true,
    "a node's data folder; the node may be running")

  static let inspect: Command = Command(
    "inspect", .run, "show a data folder, or find where two states differ",
    discussion: ["With two folders, exits with 1 if their states differ."], options: Options(),
    parameters: [
      folder, .operand(\.other, .text("OTHER", .files), isRequired: false, "folder to compare"),
    ],
    examples: [
      Example("witan node inspect net/r0/data", "prints its checkpoint and last block"),
      Example(
        "witan node inspect net/r0/data net/r1/data", "names the first block and row that differ"),
    ]
  ) { options, output in
    let source = try DataFolder(options.folder ?? "").readSource(includingDistrusted: false)
    guard let other = options.other else {
      let journal = Journal.Recovery(source.records)
      let state = journal.foundation?.summary
      output.show([
        Fact("checkpoint", .unsigned(state?.sequence.rawValue ?? 0), "certified state"),
        Fact("epoch", .unsigned(state?.epoch.rawValue ?? 0), "epoch"),
        Fact("root", .optional(state) { .string($0.applicationRoot.hex) }, "root"),
        Fact("block", .unsigned(journal.lastDecided.rawValue), "last block"),
      ])
      return .success
    }
    let networks = [options.folder ?? "", other].compactMap { DataFolder($0).genesis }
    let isOneNetwork = networks.first == networks.last
    if !isOneNetwork {
      output.warning(
        "the folders belong to different networks, so their latest certified states are compared")
    }
    guard options.folder != other,
      let difference = try StateDifference(
        source, DataFolder(other).readSource(includingDistrusted: false),
        ofOneNetwork: isOneNetwork)
    else {
      guard isOneNetwork else {
        throw WitanError("one folder has no certified state", remedy: "give another one")
      }
      output.show([
        Fact("differ", .bool(false), "states differ", "not at any checkpoint that both have")
      ])
      return .success
    }
    if difference.key.isEmpty, isOneNetwork {
      output.warning("the rows are equal, but one program has made writes that the other hasn't")
    }
    let range = RowRange(start: difference.key, end: difference.key)
    let isRow = difference.isApplications && !range.table.isEmpty
    func fact(_ key: String, _ title: String, _ bytes: [UInt8]?) -> Fact {
      guard let bytes else { return Fact(key, .null, title, "absent") }
      let shown = Array(bytes.prefix(64))
      let text = String(decoding: shown.map { (32..<127).contains($0) ? $0 : 46 }, as: UTF8.self)
      return Fact(key, .string(Hex.encode(bytes)), title, "\(Hex.encode(shown)) (\(text))")
    }
    output.show([
      Fact("differ", .bool(true), "states differ"),
      Fact("checkpoint", .unsigned(difference.checkpoint.rawValue), "at checkpoint"),
      Fact("block", .optional(difference.block) { .unsigned($0.rawValue) }, "first block"),
      Fact(
        "table",
        .string(
          isRow ? range.table : difference.isApplications ? "(events or alarms)" : "(replies)"),
        "table"),
      fact(
        "key", "key", isRow ? Array(difference.key.dropFirst(range.prefix.count)) : difference.key),
      fact("first", "first value", difference.values[0]),
      fact("second", "second value", difference.values[1]),
    ])
    return .bad
  }

  static let backup: Command = Command(
    "backup", .run, "copy a node's state and latest blocks, also while it runs",
    discussion: [
      "witan node recover resumes a network from a backup. It doesn't contain the node's key."
    ],
    options: Options(),
    parameters: [
      folder, .operand(\.out, .text("BACKUP", .files), isRequired: true, "folder to create"),
    ],
    examples: [
      Example("witan node backup net/r0/data backup", "backs up a node of a cluster"),
      Example("witan node backup net/r1/data monday", "backs up another node"),
    ]
  ) { options, output in
    let sequence = try DataFolder(options.folder ?? "").backUp(to: options.out ?? "")
    output.show([
      Fact("backup", .string(options.out ?? ""), "backup"),
      Fact("checkpoint", .unsigned(sequence.rawValue), "certified state"),
    ])
    return .success
  }

  static let repair: Command = Command(
    "repair", .run, "add pages from a backup that all members have lost",
    discussion: [
      "A node repairs its state by itself as long as another node has the pages. If none has them, stop one member, "
        + "run this on its data folder, and start it again. The others then fetch the pages from it.",
      "It only adds files, and checks each page against the certified state. Exits with 5 if pages are still missing.",
    ],
    options: Options(),
    parameters: [
      .operand(\.folder, .text("DATA", .files), isRequired: true, "a stopped node's data folder"),
      .operands(
        \.folders, .text("SOURCE", .files), atLeastOne: true, "backups and other data folders"),
    ],
    examples: [
      Example("witan node repair data backup", "adds the missing pages from a backup"),
      Example("witan node repair data backup net/r1/data", "looks in two sources"),
    ]
  ) { options, output in
    let (added, check) = try DataFolder(options.folder ?? "").repairState(
      from: options.folders.map { DataFolder($0) })
    output.show([
      Fact("checkpoint", .unsigned(check.sequence.rawValue), "certified state"),
      Fact("added", .count(added), "added pages"),
      Fact("missing", .count(check.lostPages), "missing pages"),
    ])
    guard let problem = check.problem else { return .success }
    throw WitanError.environment(
      problem, remedy: "give further sources, or resume from a backup with witan node recover")
  }

  static func recover(of applications: [any NodeApplication.Type]) -> Command {
    Command(
      "recover", .run, "resume a network that has lost its quorum",
      discussion: [
        "Stop all nodes first, and give every data folder and backup that is left. They aren't changed. Without "
          + "--out and --data, it only prints which blocks it would keep, and which are lost.",
        "The result is a successor: a new network that continues the old state. The same sources and options give the same successor, so each operator runs this once, and all compare its digest. "
          + "All nodes and clients need the new genesis. Never start the old network again.",
      ], options: Options(),
      parameters: [
        .operands(
          \.folders, .text("SOURCE", .files), atLeastOne: true,
          "the remaining data folders and backups"),
        .option("genesis", \.genesis, .file, "the network's genesis; required"),
        .option(
          "trust", \.checkpoint, .file,
          "the trusted checkpoint from which the sources' nodes started, if any"),
        .option(
          "keys", \.keys, .keys,
          "keys of the successor's members, numbered from 0; a ledger's members keep their numbers (default: the latest members)"
        ),
        .repeatable("set", \.settings, .setting, "set a network parameter of the successor"),
        .flag(
          "certified-only", \.isCertifiedOnly, "drop the blocks after the last certified state"),
        .option("out", \.out, .file, "new file for the successor's genesis"),
        .option("data", \.data, .text("DIR", .files), "new data folder for your node"),
      ],
      examples: [
        Example(
          "witan node recover --genesis net/genesis net/r1/data backup", "prints what can be kept"),
        Example(
          "witan node recover --genesis net/genesis backup --out genesis2 --data data2",
          "creates the successor"),
      ]
    ) { options, output in
      guard let path = options.genesis, (options.out == nil) == (options.data == nil) else {
        throw WitanError(
          "an option is missing", remedy: "give --genesis, and both or none of --out and --data")
      }
      let genesis = try Genesis(file: path)
      let folders = Set(options.folders).sorted()
      var succession = try readSuccession(of: genesis, from: folders, options)
      for folder in folders where (try? DataFolder(folder).journal("journal"))?.isWhole == false {
        output.warning(
          "the journal in \(folder.quotedPath) is damaged, and may lack its last blocks")
      }
      guard succession.lastKept > 0 else {
        throw WitanError(
          "these folders have no complete state of this network",
          remedy: "check --genesis and --trust, or add a backup")
      }
      if options.isCertifiedOnly { succession.blocks = [] }
      var facts = blockFacts(of: succession)
      var members = succession.members
      if let out = options.out, let data = options.data {
        if let running = folders.first(where: { DataFolder($0).isInUse }) {
          throw WitanError("its node is running", remedy: "stop all nodes first", in: running)
        }
        let kind = applications.first { $0.name == genesis.applicationName }
        let successor = try perform(
          succession, of: genesis, with: kind, in: DataFolder(data), out: out, options)
        facts +=
          [
            Fact("network", .string(successor.digest.hex), "successor"),
            Fact("file", .string(out), "genesis"),
          ]
        members = successor.members.members
      }
      output.show(facts + members.map { .text("member \($0.id)", $0.key.hex) })
      return .success
    }
  }

  private static func readSuccession(
    of genesis: Genesis, from folders: [String], _ options: Options
  ) throws -> Succession {
    do {
      return try Succession(
        of: genesis, from: options.checkpoint.map { try TrustedCheckpoint(file: $0) },
        sources: folders.map { try DataFolder($0).readSource() })
    } catch Succession.SourceError.conflict(let first, let second) {
      throw WitanError(
        "it has another history than \(folders[first].quotedPath)",
        remedy: "leave out the one that you trust less", in: folders[second])
    } catch Succession.SourceError.unverifiable(let index) {
      throw WitanError(
        "its blocks can't be verified",
        remedy: "give the --genesis and --trust of its node, or leave it out", in: folders[index])
    }
  }

  /// The blocks that a succession keeps and loses.
  private static func blockFacts(of succession: Succession) -> [Fact] {
    let kept = succession.lastKept
    let known = succession.lastKnown
    return [
      Fact(
        "checkpoint", .unsigned(succession.checkpoint?.sequence.rawValue ?? 0), "certified state"),
      Fact("kept", .unsigned(kept.rawValue), "keeps", "all blocks up to \(kept)"),
      Fact(
        "lost", .unsigned(known.distance(after: kept)), "loses",
        (known > kept ? "blocks \(kept.next) to \(known), and " : "")
          + "any later block that only other nodes had",
        known > kept ? .bad : nil),
    ]
  }

  /// A key of `kept` keeps its number. The others take over those of the dropped members, and then
  /// further ones.
  private static func members(
    with keys: [PublicKey], power: VotingPower, keeping kept: [Member]
  ) -> [Member] {
    let staying = kept.filter { keys.contains($0.key) }
    let further = (0..<UInt32(keys.count + kept.count)).map { ReplicaID($0) }
    var free =
      kept.filter { !staying.contains($0) }.map(\.id)
      + further.filter { !kept.map(\.id).contains($0) }
    return keys.map { key in
      Member(id: staying.first { $0.key == key }?.id ?? free.removeFirst(), key: key, power: power)
    }
  }

  private static func perform(
    _ succession: Succession, of genesis: Genesis, with kind: (any NodeApplication.Type)?,
    in folder: DataFolder, out: String,
    _ options: Options
  ) throws -> Genesis {
    var succession = succession
    if kind == nil {
      guard succession.blocks.allSatisfy(\.requests.isEmpty) else {
        throw WitanError(
          "only the program of \(genesis.applicationName.quoted) can execute the blocks after the certified state",
          remedy: "run that program, or drop them with --certified-only")
      }
      succession.blocks = []
    }
    let application = try kind?.firstState(of: genesis) ?? Deployment(NoApplication())
    // An application that names the members knows them by their numbers, and may have tied stakes
    // to those.
    let kept = genesis.parameters.epochLength > 0 ? succession.members : []
    let members = try options.keys.map { texts in
      Self.members(
        with: try texts.map { try PublicKey(argument: $0) }, power: kind?.power ?? 1, keeping: kept)
    }
    try TextFile.create(out)
    var isWritten = false
    defer { if !isWritten { witan_unlink(out) } }
    let successor = try folder.recover(succession, with: application, members: members) {
      $0.apply(options.settings)
    }
    try TextFile.write(successor.encoded, to: out)
    isWritten = true
    return successor
  }
}
