import Witan
import WitanText

/// What a call of the door asks for. Parsing checks all parameters, and has no effect.
package enum DoorOperation: Sendable {
  case getKey
  case getTickets(count: Int)
  case submit(ClientCall, isTransaction: Bool, ticket: String?)
  /// With a block, this node answers alone once it has executed that block.
  case ask(Reading, block: SequenceNumber?)
  case read(TableLayout, RowRange, block: SequenceNumber?)
  case list(TableLayout, RowRange, count: Int, block: SequenceNumber?)
  case merkleProof(RowRange, count: Int)
  case getEvents(after: EventCursor?, wait: Duration)
}

/// The door's methods for one application.
package struct DoorMethods<App: ReplicatedApplication>: Sendable {
  private typealias Parse = @Sendable (RPCMethod.Arguments) throws -> DoorOperation

  /// The application's JSON Schema, to whose definitions the signatures refer.
  let schema = JSON(schemaOf: App.self)
  private var methods: [(signature: RPCSignature, parse: Parse)] = []

  package init() {
    addCommands()
    addReads()
    let event: Schema = [
      "cursor": .text, "time": .count,
      "event": App.Event.self == Never.self ? .any : .optional(.reference("event")),
    ]
    add(
      "app_getEvents", "The next events after a cursor, and the cursor for the next call.",
      [
        .init("after", .text, default: .null, "0@0 is before the first event; none is the end"),
        .init("wait", .integer(0...60), default: 0, "seconds to wait if there is no event yet"),
      ], returns: ["events": [event], "cursor": .text], errors: [.eventsLost]
    ) { .getEvents(after: try $0.cursor("after"), wait: .seconds($0.count("wait"))) }
    add("app_getKey", "The public key that signs this token's calls.", [], returns: .digest) { _ in
      .getKey
    }
  }

  var signatures: [RPCSignature] { methods.map(\.signature) }

  /// Returns nil if the door has no such method.
  package func operation(of call: JSONRPC.Call) throws(RPCError) -> DoorOperation? {
    guard let (signature, parse) = methods.first(where: { $0.signature.name == call.method }) else {
      return nil
    }
    let arguments = try signature.arguments(call.parameters)
    do { return try parse(arguments) } catch {
      // The error may repeat a name of any length.
      throw .parameters("\(error)".shortened(to: 1_000))
    }
  }

  private mutating func add(
    _ name: String, _ summary: String, _ parameters: [RPCMethod.Parameter], returns result: Schema,
    errors: [DoorError] = [], _ parse: @escaping Parse
  ) {
    let all =
      (errors + [.notExecuted, .busy]).map { $0.failure("") } + [.tooLarge, .unavailable("")]
    let remarks: JSON = ["errors": .list(all, \.declaration)]
    methods.append(
      (RPCSignature(name, summary, parameters, result: result, remarks: remarks), parse))
  }

  // MARK: Commands

  private mutating func addCommands() {
    let ticket = RPCMethod.Parameter(
      "ticket", .text, default: .null, "from app_getTickets; makes it safe to repeat the call")
    let receipt = RPCMethod.Parameter(
      "receipt", .flag, default: false, "whether to return a proof of the call and its result")
    let errors: [DoorError] = [.refused, .unknown, .replyLost]
    add(
      "app_call", "Executes a command.",
      [.init("command", .reference("command"), "the command"), ticket, receipt],
      returns: ["reply": .reference("reply"), "block": .count, "receipt": .optional(.encoded)],
      errors: errors
    ) { arguments in
      let command = try arguments["command"].decode(App.Command.self, named: "the command")
      return try Self.submit([command], isTransaction: false, arguments)
    }
    add(
      "app_callAtomically", "Executes commands as one transaction: all of them, or none.",
      [.init("commands", [.reference("command")], "at least one command"), ticket, receipt],
      returns: ["replies": [.reference("reply")], "block": .count, "receipt": .optional(.encoded)],
      errors: errors
    ) { arguments in
      let commands = try arguments["commands"].decode([App.Command].self, named: "the commands")
      guard !commands.isEmpty else {
        throw WitanError("there is no command", remedy: "give at least one")
      }
      return try Self.submit(commands, isTransaction: true, arguments)
    }
    add(
      "app_getTickets", "New tickets, each for one command or transaction.",
      [.init("count", .integer(1...1_000), default: 1, "how many")], returns: [.text]
    ) { .getTickets(count: $0.count("count")) }
  }

  private static func submit(
    _ commands: [App.Command], isTransaction: Bool, _ arguments: RPCMethod.Arguments
  ) throws -> DoorOperation {
    .submit(
      try .submit(commands, withReceipt: arguments["receipt"] == true),
      isTransaction: isTransaction, ticket: arguments["ticket"].string)
  }

  // MARK: Reads

  private mutating func addReads() {
    let block = RPCMethod.Parameter(
      "block", .count, default: .null,
      "answer from this node once it has executed this block; may miss other callers' latest writes"
    )
    if App.Query.self != Never.self {
      add(
        "app_ask", "The application's answer to a query.",
        [.init("query", .reference("query"), "the query"), block],
        returns: ["answer": .reference("answer"), "block": .count], errors: [.refused]
      ) { arguments in
        let query = try arguments["query"].decode(App.Query.self, named: "the query")
        return .ask(.query(bytes: try CBOR.encode(query)), block: arguments.block)
      }
    }
    let names = App.settings.tables.map(\.name)
    guard !names.isEmpty else { return }
    let table = RPCMethod.Parameter(
      "table", .described(["type": "string", "enum": .strings(names)]), "the table's name")
    add(
      "app_read", "The latest value of a row, or null if there is none.",
      [
        table,
        .init(
          "key", anyTable("key"), default: .null, "the row's key, unless the table is one row"),
        block,
      ], returns: ["value": anyTable("value", or: ["type": "null"]), "block": .count]
    ) { arguments in
      let table = try Self.table(arguments)
      let isSingle = table.keyType == Done.self && arguments["key"] == .null
      let key = try table.prefix + Self.bytes(of: isSingle ? [:] : arguments["key"], table.keyType)
      return .read(table, RowRange(start: key, end: key + [0]), block: arguments.block)
    }
    let range: [RPCMethod.Parameter] = [
      table,
      .init("parts", [.any], default: [], "the first parts of the key, or of the indexed field"),
      .init("index", .text, default: .null, "the index by which to look rows up"),
      .init("prefix", .text, default: .null, "the beginning of the next part"),
      .init("from", .any, default: .null, "the least value of the next part"),
      .init("below", .any, default: .null, "the next part is less than this"),
      .init("reverse", .flag, default: false, "whether to begin with the last row"),
      .init("after", .text, default: .null, "the cursor of the previous page"),
      .init("count", .integer(1...1_000), default: 100, "the most rows; a page may have fewer"),
    ]
    let row = Schema.described([
      "anyOf": .array(names.map { Schema.reference("row of \($0)").json })
    ])
    add(
      "app_list", "A page of rows in order. Its cursor is null if there are no more.",
      range + [block],
      returns: ["rows": [row], "cursor": .optional(.text), "block": .count]
    ) { .list(try Self.table($0), try Self.range($0), count: $0.count("count"), block: $0.block) }
    add(
      "app_merkleProof",
      "A Merkle proof of a page of public rows, which anyone can verify with the genesis.",
      range, returns: ["proof": .encoded]
    ) { .merkleProof(try Self.range($0), count: $0.count("count")) }
  }

  /// The key or the value of a row of any table.
  private func anyTable(_ part: String, or others: JSON...) -> Schema {
    var choices: [JSON] = []
    let parts = App.settings.tables.compactMap {
      schema["$defs"]?["row of \($0.name)"]?["properties"]?[part]
    }
    for choice in parts + others where !choices.contains(choice) { choices.append(choice) }
    return .described(["anyOf": .array(choices)])
  }

  private static func table(_ arguments: RPCMethod.Arguments) throws -> TableLayout {
    try TableLayout(named: arguments["table"].string, among: App.settings.tables)
  }

  private static func range(_ arguments: RPCMethod.Arguments) throws -> RowRange {
    func given(_ name: String) -> JSON? { arguments[name] == .null ? .none : arguments[name] }
    return try RowQuery(
      parts: arguments["parts"].array ?? [], index: arguments["index"].string,
      prefix: given("prefix"), start: given("from"), end: given("below"),
      isReversed: arguments["reverse"] == true, cursor: arguments.cursor("after")
    ).range(in: table(arguments), encoding: bytes)
  }

  private static func bytes(of key: JSON, _ type: any OrderedKey.Type) throws -> [UInt8] {
    [UInt8]().appending(key: try key.decode(type, named: "the key"))
  }
}

extension RPCMethod.Arguments {
  fileprivate var block: SequenceNumber? { self["block"].unsigned.map { SequenceNumber($0) } }

  fileprivate func cursor<Cursor: LosslessStringConvertible>(_ name: String) throws -> Cursor? {
    guard let text = self[name].string else { return nil }
    guard let cursor = Cursor(text) else {
      throw WitanError("\(name) isn't a cursor", remedy: "give one that this method has returned")
    }
    return cursor
  }
}
