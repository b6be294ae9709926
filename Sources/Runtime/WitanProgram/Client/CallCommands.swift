import Witan
import WitanService
import WitanText

/// `client call`, `ask`, `watch` and `schema`: the commands, queries and events of any application,
/// as JSON.
struct CallCommands: Sendable {
  private struct Options: Sendable {
    var json: String?
    var receipt: String?
    var prefix: String?
    var cursor: EventCursor?
    var count: Int?
  }

  let applications: [any NodeApplication.Type]

  var all: [Command] {
    func hasQueries<Kind: NodeApplication>(_: Kind.Type) -> Bool {
      Kind.App.Query.self != Never.self
    }
    return applications.contains { hasQueries($0) }
      ? [call, ask, watch, schema] : [call, watch, schema]
  }

  // MARK: Commands and queries

  private var call: Command {
    .client(
      "call", "have a command executed, and print its reply",
      discussion: [
        #"A case of an enumeration is an object with one member: {"name": {"field": 1}}. Keys and bytes are "#
          + "hexadecimal, and durations are seconds. witan client schema describes all commands.",
        "Exits with 1 if the application refuses the command.",
      ], options: Options(),
      parameters: [
        .operand(\.json, .text("JSON"), isRequired: true, "the command, or - for standard input"),
        .option("receipt", \.receipt, .file, "new file for the receipt, which proves the result"),
      ],
      examples: [
        Example("witan client --cluster net --key ada.key call - <command.json", "sends a command"),
        Example(
          "witan client --cluster net call - --receipt proof <command.json", "keeps a proof of it"),
      ]
    ) { own, options, output in
      func run<Kind: NodeApplication>(_: Kind.Type) throws -> ExitCode {
        let command = try Self.parse(own.json, as: Kind.App.Command.self, named: "the command")
        // What a new key did could never be claimed or undone.
        let signer = options.cluster == nil ? try options.signing() : options.asOwner()
        let outcome = try signer.submit(command, to: Kind.App.self, receipt: own.receipt)
        return try Self.show(
          outcome, as: "reply", Kind.App.Reply.self, or: Kind.App.Failure.self, to: output)
      }
      return try run(applications.find(for: options.network().genesis))
    }
  }

  private var ask: Command {
    .client(
      "ask", "print the application's answer to a query", options: Options(),
      parameters: [
        .operand(\.json, .text("JSON"), isRequired: true, "the query, or - for standard input")
      ],
      examples: [
        Example("witan client --cluster net ask - <query.json", "prints the answer"),
        Example(
          "witan client --cluster net --key ada.key ask - <query.json",
          "asks with Ada's permissions"),
      ]
    ) { own, options, output in
      func run<Kind: NodeApplication>(_: Kind.Type) throws -> ExitCode {
        guard Kind.App.Query.self != Never.self else {
          throw WitanError("the application has no queries", remedy: "use witan client read")
        }
        let query = try Self.parse(own.json, as: Kind.App.Query.self, named: "the query")
        let client = try options.asOwner().client(of: Kind.App.self)
        let outcome = try options.wait { try await client.perform(.ask(query)) }
        return try Self.show(
          outcome, as: "answer", Kind.App.Answer.self, or: Kind.App.Failure.self, to: output)
      }
      return try run(applications.find(for: options.network().genesis))
    }
  }

  private static func parse<Value: Codable>(
    _ operand: String?, as type: Value.Type, named name: String
  ) throws -> Value {
    let text =
      try operand == "-" ? TextFile.read("/dev/stdin", limit: 2 * Bounds.blockBytes) : operand ?? ""
    do {
      let value = try JSON(parsing: text).decode(type, named: name)
      _ = try CBOR.encode(value)
      return value
    } catch let error as JSON.SyntaxError {
      throw WitanError(
        "\(name) isn't JSON", remedy: "give \(error.expected) at byte \(error.offset + 1)")
    } catch let error as FormatError {
      throw WitanError("\(name) can't be sent: \(error)", remedy: "give a simpler one")
    }
  }

  private static func show(
    _ outcome: CallOutcome, as name: String, _ success: any Codable.Type,
    or failure: any Codable.Type, to output: Output
  ) throws -> ExitCode {
    let block = JSON.unsigned(outcome.block.rawValue)
    switch outcome.results.last {
    case .success(let bytes):
      output.show(json: [name: JSON(cbor: bytes, of: success), "block": block])
      return .success
    case .failure(let bytes):
      output.show(json: ["refused": JSON(cbor: bytes, of: failure), "block": block])
      return .bad
    case .aborted(let error): throw WitanError("\(error)", remedy: "nothing was changed")
    case .rolledBack, nil: throw ClientError.unknown
    }
  }

  // MARK: Events

  private var watch: Command {
    .client(
      "watch", "print events, until it is stopped",
      discussion: ["Each line has a cursor. Pass it to --after to continue from that event."],
      options: Options(),
      parameters: [
        .operand(
          \.prefix, .text("PREFIX"), isRequired: false,
          "print only events whose case name or text starts with this"),
        .option(
          "after", \.cursor, .cursor(like: "17@5"),
          "start after the event with this cursor (default: only new events)"),
        .option("count", \.count, .integer(1...Int.max), "stop after this many events"),
      ],
      examples: [
        Example("witan client --cluster net watch", "prints new events"),
        Example("witan client --cluster net watch --after 0@0", "begins with the first event"),
      ]
    ) { own, options, output in
      try Self.watch(applications.find(for: options.network().genesis), own, options, output)
      return .success
    }
  }

  private static func watch<Kind: NodeApplication>(
    _: Kind.Type, _ own: Options, _ options: ClientOptions, _ output: Output
  ) throws {
    let client = try options.asOwner().client(of: Kind.App.self)
    let latest = try options.wait { try await client.eventBatch(after: own.cursor).latest }
    // This thread waits while the task prints.
    nonisolated(unsafe) let output = output
    try options.waitWithoutLimit {
      var left = own.count ?? .max
      do {
        for try await emitted in client.events(after: own.cursor ?? latest) {
          let event = Kind.shown(try JSON(encoding: emitted.event))
          let text = event.string ?? event.members.first?.key ?? event.text
          guard text.utf8.starts(with: (own.prefix ?? "").utf8) else { continue }
          let line: JSON = [
            "cursor": "\(emitted.cursor)", "time": .unsigned(emitted.time.rawValue), "event": event,
          ]
          output.line(Kind.isPlainText ? "\(emitted.cursor) \(text.harmless)" : line.harmlessText)
          output.record(line)
          left -= 1
          if left == 0 { break }
        }
      } catch is CancellationError {}
    }
  }

  // MARK: The schema

  private var schema: Command {
    .client(
      "schema", "print the JSON Schema of commands, replies, events and rows", options: Options(),
      parameters: [],
      network: ClientOptions.offline,
      examples: [
        Example("witan client schema", "needs no network"),
        Example(#"witan client schema | jq '."$defs".event'"#, "prints the schema of the events"),
      ]
    ) { _, options, output in
      func schema<Kind: NodeApplication>(_: Kind.Type) -> JSON { JSON(schemaOf: Kind.App.self) }
      let namesNetwork = options.cluster ?? options.genesis != nil
      let application =
        try namesNetwork ? applications.find(for: options.genesisAlone()) : applications[0]
      let json = schema(application)
      output.line(json.lines())
      output.record(json)
      return .success
    }
  }
}

extension NodeApplication {
  /// A key, value or event, with bytes as text where the application wants that.
  static func shown(_ json: JSON) -> JSON {
    guard isPlainText, let bytes = json.bytes else { return json }
    return .string(String(decoding: bytes, as: UTF8.self))
  }
}

extension ValueKind where Value: LosslessStringConvertible & Sendable {
  static func cursor(like example: String) -> ValueKind {
    ValueKind(
      placeholder: "CURSOR",
      parse: { (text) throws(WitanError) in
        guard let cursor = Value(text) else {
          throw WitanError(
            "isn't a cursor", remedy: "give one that this command has printed, like \(example)")
        }
        return cursor
      }, format: { $0.description })
  }
}
