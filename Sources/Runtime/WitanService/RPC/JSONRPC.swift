import Witan
import WitanText

/// A JSON-RPC 2.0 server as a function from request bytes to response bytes, without transport or
/// authorisation.
///
/// ```
///   body ─▶ JSON ─▶ call or batch ─▶ method ─▶ result or failure ─▶ JSON ─▶ body, or nothing
/// ```
///
/// Requests are untrusted: size, nesting and the number of calls are limited, and errors have the
/// codes of the specification. As an extension, a call may be as short as `{"method":
/// "node_getSlashable"}`. Its response is the bare result.
package struct JSONRPC: Sendable {
  package struct Call: Hashable, Sendable {
    package let method: String
    /// An array or an object.
    package let parameters: JSON?
  }

  /// The maximum size of a request.
  package var bodyLimit = 1 << 20
  /// The maximum number of calls in a batch.
  package var batchLimit = 100
  /// The size of responses after which the rest of a batch is refused.
  package var answerLimit = 1 << 24

  package init() {}

  /// Answers a request; nil if it has only notifications.
  package func answer(
    _ body: [UInt8], by method: (Call) throws(RPCFailure) -> JSON
  ) -> [UInt8]? {
    do throws(RPCFailure) {
      let asked = try read(body)
      if let short = Self.shortCall(asked) { return Self.bytes(of: try method(short)) }
      guard let calls = asked.array else { return respond(to: asked, by: method).map(Self.bytes) }
      guard (1...batchLimit).contains(calls.count) else {
        throw RPCFailure.invalid("a batch has 1 to \(batchLimit) calls, and this \(calls.count)")
      }
      return respond(to: calls, by: method)
    } catch {
      return Self.bytes(of: Self.response(error, to: .null))
    }
  }

  private func read(_ body: [UInt8]) throws(RPCFailure) -> JSON {
    guard body.count <= bodyLimit else {
      throw .unreadable("a body has \(bodyLimit) bytes at most, and this \(body.count)")
    }
    guard let text = String(validating: body, as: UTF8.self) else {
      throw .unreadable("a body is UTF-8")
    }
    do throws(JSON.Malformed) { return try JSON(parsing: text) } catch {
      throw .unreadable("after \(error.offset) bytes \(error.expected) should follow")
    }
  }

  private func respond(
    to calls: [JSON], by method: (Call) throws(RPCFailure) -> JSON
  ) -> [UInt8]? {
    var answers: [UInt8] = []
    for call in calls {
      let response =
        answers.count < answerLimit
        ? respond(to: call, by: method)
        : respond(to: call) { (_: Call) throws(RPCFailure) -> JSON in throw .tooLarge }
      guard let response else { continue }
      answers.append(UInt8(ascii: answers.isEmpty ? "[" : ","))
      answers += response.text.utf8
    }
    return answers.isEmpty ? nil : answers + [UInt8(ascii: "]")]
  }

  /// The response to a call; nil to a notification.
  private func respond(
    to asked: JSON, by method: (Call) throws(RPCFailure) -> JSON
  ) -> JSON? {
    let call: Call
    do throws(RPCFailure) { call = try Self.call(asked) } catch {
      return Self.response(error, to: .null)
    }
    do throws(RPCFailure) {
      let result = try method(call)
      return asked["id"].map { id -> JSON in ["jsonrpc": "2.0", "result": result, "id": id] }
    } catch {
      return asked["id"].map { Self.response(error, to: $0) }
    }
  }

  private static func call(_ asked: JSON) throws(RPCFailure) -> Call {
    guard case .object = asked else { throw .invalid("a call is an object") }
    guard asked["jsonrpc"] == "2.0" else { throw .invalid("\"jsonrpc\" must be \"2.0\"") }
    guard let method = asked["method"]?.string else { throw .invalid("\"method\" must be a text") }
    switch asked["params"] {
    case nil, .array, .object: break
    default: throw .invalid("\"params\" must be a list or an object, where there are any")
    }
    switch asked["id"] {
    case .bool, .array, .object: throw .invalid("\"id\" must be a text, a number or null")
    default: return Call(method: method, parameters: asked["params"])
    }
  }

  /// A call without `jsonrpc` and `id`.
  private static func shortCall(_ asked: JSON) -> Call? {
    guard case .object(let members) = asked, let method = asked["method"]?.string,
      members.allSatisfy({ $0.key == "method" || $0.key == "params" })
    else { return nil }
    return Call(method: method, parameters: asked["params"])
  }

  private static func response(_ failure: RPCFailure, to id: JSON) -> JSON {
    let error: JSON = [
      "code": .count(failure.code), "message": .string(failure.message),
      "data": .string(failure.detail),
    ]
    return ["jsonrpc": "2.0", "error": error, "id": id]
  }

  private static func bytes(of value: JSON) -> [UInt8] { Array(value.text.utf8) }
}
