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

  /// A request whose calls are being answered, one after the other.
  struct Exchange {
    fileprivate enum Form { case short, single, batch }

    fileprivate let form: Form
    fileprivate let answerLimit: Int
    fileprivate var calls: ArraySlice<JSON>
    fileprivate var answers: [UInt8] = []

    /// The next valid call, whose result must be passed to `record(_:)`.
    mutating func nextCall() -> Call? {
      while let asked = calls.first {
        if form == .short { return JSONRPC.shortCall(asked) }
        do throws(RPCError) {
          let call = try JSONRPC.call(asked)
          if answers.count < answerLimit { return call }
          record(.failure(.tooLarge))
        } catch {
          calls.removeFirst()
          add(JSONRPC.response(error, to: .null))
        }
      }
      return nil
    }

    mutating func record(_ result: Result<JSON, RPCError>) {
      // A notification has no ID, and gets no response.
      guard let asked = calls.popFirst(), let id = form == .short ? JSON.null : asked["id"] else {
        return
      }
      switch result {
      case .success(let value):
        add(form == .short ? value : ["jsonrpc": "2.0", "result": value, "id": id])
      case .failure(let failure): add(JSONRPC.response(failure, to: id))
      }
    }

    private mutating func add(_ response: JSON) {
      if form == .batch { answers.append(UInt8(ascii: answers.isEmpty ? "[" : ",")) }
      answers += response.text.utf8
    }

    /// Nil if the request has only notifications.
    var response: [UInt8]? {
      answers.isEmpty ? nil : form == .batch ? answers + [UInt8(ascii: "]")] : answers
    }
  }

  /// Answers a request; nil if it has only notifications.
  package func answer(
    _ body: [UInt8], by method: (Call) throws(RPCError) -> JSON
  ) -> [UInt8]? {
    var exchange = exchange(for: body)
    while let call = exchange.nextCall() {
      do { exchange.record(.success(try method(call))) } catch { exchange.record(.failure(error)) }
    }
    return exchange.response
  }

  func exchange(for body: [UInt8]) -> Exchange {
    do throws(RPCError) {
      let asked = try read(body)
      guard let calls = asked.array else {
        let form: Exchange.Form = Self.shortCall(asked) == nil ? .single : .short
        return Exchange(form: form, answerLimit: .max, calls: [asked])
      }
      guard (1...batchLimit).contains(calls.count) else {
        throw RPCError.invalid("a batch has 1 to \(batchLimit) calls, and this \(calls.count)")
      }
      return Exchange(form: .batch, answerLimit: answerLimit, calls: calls[...])
    } catch {
      return Exchange(form: .single, answerLimit: 0, calls: [], answers: Self.response(error))
    }
  }

  /// The response to a request that is refused as a whole.
  static func response(_ failure: RPCError) -> [UInt8] {
    Array(response(failure, to: .null).text.utf8)
  }

  private func read(_ body: [UInt8]) throws(RPCError) -> JSON {
    guard body.count <= bodyLimit else {
      throw .unreadable("a body has \(bodyLimit) bytes at most, and this \(body.count)")
    }
    guard let text = String(validating: body, as: UTF8.self) else {
      throw .unreadable("a body is UTF-8")
    }
    do throws(JSON.SyntaxError) { return try JSON(parsing: text) } catch {
      throw .unreadable("after \(error.offset) bytes \(error.expected) should follow")
    }
  }

  private static func call(_ asked: JSON) throws(RPCError) -> Call {
    guard case .object(let members) = asked else { throw .invalid("a call is an object") }
    // A misplaced parameter must not be ignored. Without its ticket, a command could run twice.
    let known = ["jsonrpc", "method", "params", "id"]
    if let name = members.first(where: { !known.contains($0.key) })?.key {
      throw .invalid(
        "a call has no member \(name.quotedIfNeeded); parameters belong into \"params\"")
    }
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

  private static func response(_ failure: RPCError, to id: JSON) -> JSON {
    let error: JSON = [
      "code": .count(failure.code), "message": .string(failure.message),
      "data": failure.data ?? .string(failure.detail),
    ]
    return ["jsonrpc": "2.0", "error": error, "id": id]
  }
}
