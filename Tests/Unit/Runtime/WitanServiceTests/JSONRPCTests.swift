import Testing
import WitanDraw
import WitanPropertyKit

@testable import Witan
@testable import WitanService
@testable import WitanText

/// An example of the specification, or one that follows from its rules.
struct Exchange: Sendable, CustomTestStringConvertible {
  let asked: String
  /// The response without the details of errors; nil for none.
  let answered: String?

  init(_ asked: String, _ answered: String?) { (self.asked, self.answered) = (asked, answered) }

  var testDescription: String { asked }

  private static let invalid =
    #"{"jsonrpc":"2.0","error":{"code":-32600,"message":"Invalid Request"},"id":null}"#
  private static let unreadable =
    #"{"jsonrpc":"2.0","error":{"code":-32700,"message":"Parse error"},"id":null}"#

  /// The examples of section 7, in order.
  static let examples = [
    Exchange(
      #"{"jsonrpc": "2.0", "method": "subtract", "params": [42, 23], "id": 1}"#,
      #"{"jsonrpc":"2.0","result":19,"id":1}"#),
    Exchange(
      #"{"jsonrpc": "2.0", "method": "subtract", "params": [23, 42], "id": 2}"#,
      #"{"jsonrpc":"2.0","result":-19,"id":2}"#),
    Exchange(
      #"{"jsonrpc": "2.0", "method": "subtract", "params": {"subtrahend": 23, "minuend": 42}, "id": 3}"#,
      #"{"jsonrpc":"2.0","result":19,"id":3}"#),
    Exchange(#"{"jsonrpc": "2.0", "method": "update", "params": [1,2,3,4,5]}"#, nil),
    Exchange(#"{"jsonrpc": "2.0", "method": "foobar"}"#, nil),
    Exchange(
      #"{"jsonrpc": "2.0", "method": "foobar", "id": "1"}"#,
      #"{"jsonrpc":"2.0","error":{"code":-32601,"message":"Method not found"},"id":"1"}"#),
    Exchange(#"{"jsonrpc": "2.0", "method": "foobar, "params": "bar", "baz]"#, unreadable),
    Exchange(#"{"jsonrpc": "2.0", "method": 1, "params": "bar"}"#, invalid),
    Exchange(
      #"[{"jsonrpc": "2.0", "method": "sum", "params": [1,2,4], "id": "1"},{"jsonrpc": "2.0", "method"]"#,
      unreadable),
    Exchange("[]", invalid),
    Exchange("[1]", "[\(invalid)]"),
    Exchange("[1,2,3]", "[\(invalid),\(invalid),\(invalid)]"),
    Exchange(
      #"""
      [{"jsonrpc": "2.0", "method": "sum", "params": [1,2,4], "id": "1"},
       {"jsonrpc": "2.0", "method": "notify_hello", "params": [7]},
       {"jsonrpc": "2.0", "method": "subtract", "params": [42,23], "id": "2"},
       {"foo": "boo"},
       {"jsonrpc": "2.0", "method": "foo.get", "params": {"name": "myself"}, "id": "5"}]
      """#,
      #"[{"jsonrpc":"2.0","result":7,"id":"1"},{"jsonrpc":"2.0","result":19,"id":"2"},"#
        + invalid
        + #",{"jsonrpc":"2.0","error":{"code":-32601,"message":"Method not found"},"id":"5"}]"#),
    Exchange(
      #"[{"jsonrpc": "2.0", "method": "notify_sum", "params": [1,2,4]},{"jsonrpc": "2.0", "method": "notify_hello", "params": [7]}]"#,
      nil),
  ]

  /// Rules that the specification states in prose.
  static let rules = [
    Exchange(
      #"{"jsonrpc":"2.0","method":"sum","id":null}"#, #"{"jsonrpc":"2.0","result":0,"id":null}"#),
    Exchange(
      #"{"jsonrpc":"2.0","method":"sum","id":1.5}"#, #"{"jsonrpc":"2.0","result":0,"id":1.5}"#),
    Exchange(#"{"jsonrpc":"1.0","method":"sum","id":1}"#, invalid),
    Exchange(#"{"method":"sum","id":1}"#, invalid),
    Exchange(#"{"jsonrpc":"2.0","method":"sum","id":[1]}"#, invalid),
    Exchange(#"{"jsonrpc":"2.0","method":"sum","params":null,"id":1}"#, invalid),
    Exchange(#""sum""#, invalid),
    Exchange("", unreadable),
    Exchange(#"{"jsonrpc":"2.0","method":"sum","id":01}"#, unreadable),
    // A proxy may read the other of two members, and a misplaced parameter would have no effect.
    Exchange(#"{"jsonrpc":"2.0","method":"sum","method":"subtract","id":1}"#, unreadable),
    Exchange(#"{"jsonrpc":"2.0","method":"sum","params":[{"a":1,"\u0061":2}],"id":1}"#, unreadable),
    Exchange(#"{"jsonrpc":"2.0","method":"sum","params":[],"ticket":"a-1","id":1}"#, invalid),
    Exchange(#"{"method":"sum","params":[],"ticket":"a-1"}"#, invalid),
    // The short form.
    Exchange(#"{"method": "sum", "params": [1, 2]}"#, "3"),
    Exchange(
      #"{"method": "foobar"}"#,
      #"{"jsonrpc":"2.0","error":{"code":-32601,"message":"Method not found"},"id":null}"#),
    Exchange(#"[{"method": "sum"}]"#, "[\(invalid)]"),
  ]
}

struct JSONRPCTests {
  @Sendable private static func calculate(
    _ call: JSONRPC.Call
  ) throws(RPCError) -> JSON {
    func number(_ value: JSON?) -> Int64 {
      if case .integer(let number) = value { number } else { 0 }
    }
    let list = call.parameters?.array ?? []
    switch call.method {
    case "sum": return .integer(list.reduce(0) { $0 &+ number($1) })
    case "subtract":
      let minuend = call.parameters?["minuend"] ?? list.first
      let subtrahend = call.parameters?["subtrahend"] ?? list.dropFirst().first
      return .integer(number(minuend) &- number(subtrahend))
    default: throw .unknown(call.method, among: ["subtract", "sum"])
    }
  }

  private func answer(_ body: [UInt8], _ rpc: JSONRPC = JSONRPC()) -> String? {
    rpc.answer(body, by: Self.calculate).map { String(decoding: $0, as: UTF8.self) }
  }

  @Test(arguments: Exchange.examples + Exchange.rules)
  func `calls are answered as the specification says`(_ exchange: Exchange) {
    // The details of errors aren't specified.
    let answer = answer(Array(exchange.asked.utf8))?
      .replacing(#/,"data":"(?:[^"\\]|\\.)*"/#, with: "")
    #expect(answer == exchange.answered)
  }

  @Test func `oversized requests are refused before parsing`() throws {
    var rpc = JSONRPC()
    (rpc.bodyLimit, rpc.batchLimit, rpc.answerLimit) = (1_000, 3, 60)
    #expect(answer([UInt8](repeating: 0x20, count: 1_001), rpc)?.contains("-32700") == true)
    #expect(answer(Array("[1,1,1,1]".utf8), rpc)?.contains("3 calls, and this 4") == true)
    let call = #"{"jsonrpc":"2.0","method":"sum","id":1}"#
    let batch = try #require(answer(Array("[\(call),\(call),\(call)]".utf8), rpc))
    #expect(batch.ranges(of: "\"result\"").count == 2 && batch.contains("-32000"))
  }

  @Test func `any request gets a JSON answer or none`() {
    let seeds = (Exchange.examples + Exchange.rules).map { Array($0.asked.utf8) }
    property(cases: 3_000) { draw in
      var body = draw.pick(seeds) ?? []
      for _ in 0..<draw.integer(in: 0...6) {
        let index = draw.integer(in: 0...body.count)
        switch draw.integer(in: 0...3) {
        case 0: body.insert(UInt8(draw.integer(in: 0...255)), at: index)
        case 1: body.removeSubrange(index..<min(body.count, index + draw.integer(in: 0...9)))
        case 2: body.insert(contentsOf: draw.pick(seeds) ?? [], at: index)
        default: if index < body.count { body[index] ^= 1 << UInt8(draw.integer(in: 0...7)) }
        }
      }
      guard let answer = self.answer(body) else { return }
      try expect((try? JSON(parsing: answer)) != nil, answer)
    }
  }
}
