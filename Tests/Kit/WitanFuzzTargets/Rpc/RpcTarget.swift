import Witan
import WitanEvents
import WitanRollupEvents
import WitanRollupNode
import WitanService
import WitanText

extension FuzzTarget {
  static let rpc = FuzzTarget(
    "Rpc", "HTTP and JSON-RPC requests: responses must follow the protocol for any input.",
    dictionary: RpcChecks.words + HTTPChecks.words, examples: RpcChecks.bodies + HTTPChecks.examples
  ) { (input) throws(FindingError) in
    // An empty line ends the head. Without one, the input is only a body.
    let gap = input.firstRange(of: Array("\n\n".utf8))
    let bytes = Array(input[(gap?.upperBound ?? 0)...])
    if let gap { try HTTPChecks.check(head: input[..<gap.lowerBound], body: bytes) }
    let answer = RpcChecks.answer(bytes)
    try expect(
      answer == RpcChecks.answer(bytes), "purity", "the same request has two different responses")
    // Numbers like 1e3 are normalised when they are written.
    if let text = RpcChecks.read(bytes)?.text {
      try expect(
        (try? JSON(parsing: text))?.text == text, "round trip", "\(text) parses to another value")
    }
    try RpcChecks.check(answer, to: bytes)
    return true
  }
}

/// An application whose commands, keys and indexes have many forms, for the parser of the door.
private struct Catalogue: ReplicatedApplication {
  indirect enum Command: Codable, Sendable {
    case put(name: String, item: Item, tags: [String: Int], wait: Duration?)
    case all(commands: [Command])
  }

  struct Item: Codable {
    let size: Int64
    let code: [UInt8]
  }

  static let items = Table<Pair<String, UInt64>, Item>("items").indexed(by: \.code, "code")
  static let settings = Settings(name: "catalogue", tables: [items, Row<Int>("count")])

  func apply(_ command: Command, in tx: inout Transaction) -> Done { Done() }
}

/// A server with some data, and checks for its responses.
enum RpcChecks {
  /// Two validators, one of which missed its duty.
  private static let watch: InactivityWatch = {
    var watch = InactivityWatch(trusting: NodeID(0))
    let slot = Micros.seconds(12)
    for number in UInt32(0)..<2 {
      let start = slot * UInt64(number)
      func take(_ kind: EventKind, by actor: NodeID = .noNode, to subject: NodeID = .noNode) {
        watch.add(
          Event(
            kind, at: start, slot: number, actor: actor, subject: subject, value: UInt64(number)))
      }
      take(.epochStart)
      for member in [NodeID(1), NodeID(2)] { take(.committeeMember, to: member) }
      take(.slotStart)
      take(.proposerAssigned, to: NodeID(1))
      take(.blockProposed, by: NodeID(1))
      take(.blockReceived, by: NodeID(1), to: NodeID(0))
      take(.attestationReceived, by: NodeID(1), to: NodeID(0))
      take(.slotEnd)
      take(.epochEnd)
    }
    return watch
  }()

  static let method = RPCMethod.getSlashable(memory: 100) { watch.report(window: $0).json }

  private static let door = DoorMethods<Catalogue>()

  /// Whether the members can decode the commands that the door has accepted.
  private static func isSendable(_ operation: DoorOperation) -> Bool {
    guard case .submit(let call, _, _) = operation, case .commands(let commands) = call.kind else {
      return true
    }
    return commands.allSatisfy { (try? CBOR.decode(Catalogue.Command.self, from: $0)) != nil }
  }

  static func answer(_ body: [UInt8]) -> [UInt8]? {
    JSONRPC().answer(body) { (call) throws(RPCError) in
      if let operation = try door.operation(of: call) { return .bool(isSendable(operation)) }
      guard call.method == method.name else { throw .unknown(call.method, among: [method.name]) }
      return try method.call(call.parameters)
    }
  }

  static func read(_ bytes: [UInt8]) -> JSON? {
    String(validating: bytes, as: UTF8.self).flatMap { try? JSON(parsing: $0) }
  }

  /// Checks a response, which is nil if there was none.
  static func check(_ answer: [UInt8]?, to body: [UInt8]) throws(FindingError) {
    let asked = read(body)
    guard let answer else {
      // Invalid JSON and empty batches need a response.
      let calls = asked.map { $0.array ?? [$0] } ?? []
      return try expect(
        !calls.isEmpty && !calls.contains(where: awaitsAnswer), "silence",
        "a request has no response")
    }
    guard let response = read(answer) else {
      throw FindingError("answer", "the response isn't JSON")
    }
    if let calls = asked?.array, (1...JSONRPC().batchLimit).contains(calls.count) {
      guard let answers = response.array else {
        throw FindingError("batch", "a batch has a single response")
      }
      try expect(answers.count <= calls.count, "batch", "there are more responses than calls")
      try expect(
        answers.count >= calls.count(where: awaitsAnswer), "silence",
        "a call of the batch has no response")
      for answer in answers { try checkResponse(answer, toOneOf: calls) }
    } else if response["jsonrpc"] != nil {
      try checkResponse(response, toOneOf: asked.map { [$0] } ?? [])
    } else {
      // The short form: a call without a version gets the plain result.
      try expect(
        asked?["method"] != nil && asked?["jsonrpc"] == nil, "form", "the response has no version")
    }
  }

  /// Whether a response is required. Only valid notifications need none.
  private static func awaitsAnswer(_ asked: JSON) -> Bool {
    asked["id"] != nil || asked["jsonrpc"] != "2.0" || asked["method"]?.string == nil
  }

  private static func checkResponse(_ response: JSON, toOneOf calls: [JSON]) throws(FindingError) {
    try expect(response["jsonrpc"] == "2.0", "form", "the response has no version")
    let (result, error) = (response["result"], response["error"])
    try expect(
      (result == nil) != (error == nil), "form", "the response needs either a result or an error")
    try expect(result != false, "door", "the door accepts a command that members can't decode")
    if let error {
      guard case .integer(let code)? = error["code"] else {
        throw FindingError("form", "an error has no code")
      }
      try expect((-32_768 ... -32_000).contains(code), "form", "the code \(code) isn't reserved")
      try expect(error["message"]?.string != nil, "form", "an error has no message")
    }
    guard let id = response["id"] else { throw FindingError("form", "the response has no id") }
    try expect(
      id == .null || calls.contains { $0["id"]?.text == id.text }, "identity",
      "no call has the id \(id.text)")
  }

  /// A call, a batch with a call, a notification and an invalid call, and calls of the door.
  static let bodies: [[UInt8]] = [
    #"{"jsonrpc":"2.0","method":"node_getSlashable","params":[5],"id":1}"#,
    #"[{"jsonrpc":"2.0","method":"node_getSlashable","params":{"window":1},"id":"a"},"#
      + #"{"jsonrpc":"2.0","method":"m"},7]"#,
    #"{"jsonrpc":"2.0","method":"app_call","id":1,"params":[{"all":{"commands":[{"put":"#
      + #"{"name":"a","item":{"size":"-7","code":"00ff"},"tags":{"b":1},"wait":0.5}}]}},"t-1"]}"#,
    #"{"jsonrpc":"2.0","method":"app_list","id":1,"params":{"table":"items","parts":["a"],"#
      + #""from":1,"below":"9","after":"00","reverse":true}}"#,
  ].map { Array($0.utf8) }

  static let words: [[UInt8]] = [
    #"{"method":"node_getSlashable"}"#, #""jsonrpc":"2.0""#, #""method":"#, #""params":"#,
    #""id":"#, #""window":"#, "node_getSlashable", "app_read", "app_callAtomically",
    "app_getEvents", #""index":"code""#, #""prefix":"#, #""key":"#, "null", "true", "false", "-0",
    "1e9", "1.5",
    "18446744073709551615", #"\u0000"#, #"\ud800"#, #"\udc00"#, #"\""#, "[[[[", "{\"a\":", "},{",
    "[]",
    "{}",
  ].map { Array($0.utf8) }
}
