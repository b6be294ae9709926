import CWitanSystem
import Witan
import WitanNode
import WitanService
import WitanText

/// `witan client`: a client of the nodes that `witan node` runs.
enum ClientCommand {
  private struct Options: Sendable {
    var key: String?
    var value: String?
    var receipt: String?
    var isCertified = false
    var cursor: String?
    var folder: String?
    var file: String?

    func keyBytes() throws -> [UInt8] {
      // Invalid bytes of an argument have been replaced, so that different keys would be the same.
      guard key?.unicodeScalars.contains("\u{FFFD}") != true else {
        throw Diagnostic("the key isn't UTF-8", remedy: "use a client library for binary keys")
      }
      let bytes = Array((key ?? "").utf8)
      guard bytes.count > KeyValueStore.keyLimit else { return bytes }
      throw Diagnostic(
        "the key has \(bytes.count) bytes", remedy: "give at most \(KeyValueStore.keyLimit)")
    }
  }

  static let command: Command = Command(
    "client", .run, "use the nodes of a network",
    discussion: [
      "No single replica is trusted: a result needs equal answers of a quorum, or a proof. Options "
        + "may come before or after the command."
    ],
    examples: [
      Example("witan client --cluster net submit colour blue", "sets a value"),
      Example("witan client --cluster net read colour", "prints it"),
    ],
    subcommands: [
      submit, read, delete, list, watch, status, OfflineCheck.verify, OfflineCheck.audit,
      checkpoint,
      LoadTest.command,
    ])

  private static let key: Parameter<Options> = .operand(
    \.key, .text("KEY"), isRequired: true, "a key of the store")
  private static let receipt: Parameter<Options> = .option(
    "receipt", \.receipt, .file, "new file for the proof of the result")

  private static let submit: Command = .client(
    "submit", "set a value, and print the previous one", options: Options(),
    parameters: [
      key, .operand(\.value, .text("VALUE"), isRequired: true, "its new value"), receipt,
    ],
    examples: [
      Example("witan client --cluster net submit colour blue", "sets a value"),
      Example("witan client --cluster net submit a b --receipt a.receipt", "keeps a proof of it"),
    ]
  ) { own, options, output in
    try write(
      .swap(key: own.keyBytes(), value: Array((own.value ?? "").utf8)), own, options, output)
  }

  private static let delete: Command = .client(
    "delete", "remove a value, and print it", options: Options(), parameters: [key, receipt],
    examples: [
      Example("witan client --cluster net delete colour", "removes a value"),
      Example("witan client --cluster net delete a --receipt a.receipt", "keeps a proof of it"),
    ]
  ) { own, options, output in
    try write(.swap(key: own.keyBytes(), value: nil), own, options, output)
  }

  private static func write(
    _ command: KeyValueStore.Command, _ own: Options, _ options: ClientOptions, _ output: Output
  ) throws -> ExitCode {
    try options.expect(.store)
    let client = try options.client()
    // No node can create the receipt later.
    try own.receipt.map(TextFile.create)
    var isKept = false
    defer { if !isKept, let path = own.receipt { witan_unlink(path) } }
    let done = try options.wait { try await client.submit(command) }
    let previous = String(decoding: done.reply ?? [], as: UTF8.self)
    output.show([
      Fact("previous", .string(previous), "previous value", previous.isEmpty ? "-" : previous),
      Fact("block", .unsigned(done.block.rawValue), "block"),
    ])
    if let path = own.receipt {
      try TextFile.write(done.receipt.encoded, to: path)
      isKept = true
    }
    return .success
  }

  private static let list: Command = .client(
    "list", "print keys in order",
    discussion: ["A long list takes several reads, and includes writes between them."],
    options: Options(),
    parameters: [.operand(\.key, .text("PREFIX"), isRequired: false, "the beginning of the keys")],
    examples: [
      Example("witan client --cluster net list", "prints all keys"),
      Example("witan client --cluster net list user/", "prints those that begin with user/"),
    ]
  ) { own, options, output in
    try options.expect(.store)
    let (client, prefix) = try (options.client(), own.keyBytes())
    var next = Optional(KeyValueStore.values[prefix: prefix])
    while let rows = next {
      let batch = try options.wait { try await client.read(rows) }
      for key in batch.rows.map({ String(decoding: $0.key, as: UTF8.self) }) {
        output.line(key.harmless)
        output.record(["key": .string(key)])
      }
      next = batch.rest
    }
    return .success
  }

  private static let watch: Command = .client(
    "watch", "print the key of each write, until it is stopped",
    discussion: ["Each line begins with a cursor. The network keeps the last million writes."],
    options: Options(),
    parameters: [
      .operand(\.key, .text("PREFIX"), isRequired: false, "the beginning of the keys"),
      .option(
        "after", \.cursor, .text("CURSOR"), "the last write that was seen (default: the latest)"),
    ],
    examples: [
      Example("witan client --cluster net watch user/", "follows the keys that begin with user/"),
      Example("witan client --cluster net watch --after 0@0", "begins with the first write"),
    ]
  ) { own, options, output in
    try options.expect(.store)
    let (client, prefix) = try (options.client(), own.keyBytes())
    let given = own.cursor.flatMap { EventCursor($0) }
    guard given != nil || own.cursor == nil else {
      throw Diagnostic("--after isn't a cursor", remedy: "give the first word of a line, like 17@5")
    }
    let latest = try options.wait { try await client.eventBatch(after: given).latest }
    var signals = Signals()
    // This thread waits while the task prints.
    nonisolated(unsafe) let output = output
    try signals.run {
      do {
        for try await write in client.events(after: given ?? latest)
        where write.event.starts(with: prefix) {
          let key = String(decoding: write.event, as: UTF8.self)
          output.line("\(write.cursor) \(key.harmless)")
          output.record(["cursor": .string("\(write.cursor)"), "key": .string(key)])
        }
      } catch is CancellationError {}
    }
    return .success
  }

  private static let read: Command = .client(
    "read", "print a value", options: Options(),
    parameters: [
      key,
      .flag(
        "certified", \.isCertified, "read from one replica, with a proof, from the last checkpoint"),
    ],
    examples: [
      Example("witan client --cluster net read colour", "prints the latest value"),
      Example("witan client --cluster net read colour --certified", "asks a single replica"),
    ]
  ) { own, options, output in
    try options.expect(.store)
    let (client, row) = try (options.client(), KeyValueStore.values[own.keyBytes()])
    let found = try options.wait {
      try await client.read(
        Rows<[UInt8], [UInt8]>(row.range), provedAfter: own.isCertified ? 0 : nil)
    }
    let value = found.rows.first.map { String(decoding: $0.value, as: UTF8.self) }
    if let value { output.line(value) } else { output.note("the key has no value") }
    output.record([
      "value": .optional(value, JSON.string), "block": .count(found.block.rawValue),
    ])
    return value == nil ? .bad : .success
  }

  private static let checkpoint: Command = .client(
    "checkpoint", "write the latest checkpoint of a node that you trust",
    discussion: [
      "Where stake chooses the members, the genesis is trusted for 14 days. After that, clients and new nodes "
        + "start from a checkpoint, with --trust."
    ], options: Options(),
    parameters: [
      .operand(\.folder, .text("DATA", .files), isRequired: true, "the node's data folder"),
      .operand(\.file, .file, isRequired: true, "a new file for the checkpoint"),
    ], network: ClientOptions.offline,
    examples: [
      Example("witan client --cluster net checkpoint net/r0/data latest", "writes a checkpoint"),
      Example("witan client --genesis genesis checkpoint data latest", "the same with a genesis"),
    ]
  ) { own, options, output in
    let checkpoint = try TrustedCheckpoint(
      latestIn: own.folder ?? "", of: options.genesisAlone(),
      from: options.checkpoint.map { try TrustedCheckpoint(file: $0) })
    try TextFile.create(own.file ?? "")
    try TextFile.write(checkpoint.encoded, to: own.file ?? "")
    output.show([
      Fact("block", .unsigned(checkpoint.certificate.sequence.rawValue), "block"),
      Fact("epoch", .unsigned(checkpoint.certificate.summary.epoch.rawValue), "epoch"),
      Fact("digest", .string(checkpoint.digest.hex), "digest"),
    ])
    return .success
  }

  private static let status: Command = .client(
    "status", "ask each replica for its state", options: Options(), parameters: [],
    examples: [
      Example("witan client --cluster net status", "prints a line for each member"),
      Example("witan client --cluster net status --json", "prints them as JSON Lines"),
    ]
  ) { _, options, output in
    let client = try options.byteClient()
    // Members that don't answer are a result, and not an error.
    let statuses = try ClientOptions().wait {
      await client.statuses(within: min(options.timeout, .seconds(2)))
    }
    let replicas = client.members.members.map(\.id)
    let voting = replicas.filter { statuses[$0]?["votes"] == .bool(true) }
    // Without a quorum of solvers, the network still runs commands that have no claims.
    let judging = voting.filter { statuses[$0]?["solverProblem"]?.string == nil }
    let tolerated =
      client.members.toleratedFailures(among: judging)
      ?? client.members.toleratedFailures(among: voting).map { _ in 0 }
    output.line(
      statuses.isEmpty
        ? "No member answers: all are down, or --genesis or --peers is wrong."
        : "The network \(Human.tolerance(tolerated)).")
    output.show(
      replicas.map { id in
        let status = statuses[id]
        func number(_ key: String, _ title: String) -> Fact {
          Fact(key, status?[key] ?? nil, title, status?[key]?.text ?? "-")
        }
        return [
          Fact("replica", .count(id.rawValue), "replica", "\(id)"),
          .verdict("answers", status != nil),
          .verdict("votes", status?["votes"] == .bool(true)),
          number("view", "view"), number("leader", "leader"), number("executed", "block"),
          number("stable", "checkpoint"), number("waitingRequests", "waiting"),
          number("executedRequests", "requests"),
          Fact("fetchedBytes", status?["fetchedBytes"] ?? nil),
          Fact("solverProblem", status?["solverProblem"] ?? nil),
          Fact("toleratedFailures", .optional(tolerated) { .count($0) }),
        ]
      })
    for id in replicas {
      if let problem = statuses[id]?["solverProblem"]?.string {
        output.line("\(id) judges no claims: \(problem.harmless)")
      }
    }
    return statuses.isEmpty ? .environment : .success
  }
}
