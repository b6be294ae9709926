import WitanFoundation
import WitanText

/// An error response of JSON-RPC.
public struct RPCError: Error, Hashable, Sendable, CustomStringConvertible {
  /// A code of the specification, or one from -32099 to -32000.
  public let code: Int
  /// The specification's text for the code.
  public let message: String
  /// The problem, and how to fix it.
  public let detail: String
  /// The response's `data`, if that is more than the detail.
  var data: JSON?

  public init(code: Int, message: String, detail: String) {
    self.code = code
    self.message = message
    self.detail = detail
  }

  public var description: String { "\(message): \(detail)" }

  package static func unreadable(_ detail: String) -> RPCError {
    RPCError(code: -32_700, message: "Parse error", detail: detail)
  }

  package static func invalid(_ detail: String) -> RPCError {
    RPCError(code: -32_600, message: "Invalid Request", detail: detail)
  }

  package static func unknown(_ method: String, among names: [String]) -> RPCError {
    // Limits how much of the input is repeated.
    let known = names.joined(separator: ", ")
    return RPCError(
      code: -32_601, message: "Method not found",
      detail: "there is no method \(JSON.string(method.shortened(to: 64)).text), but \(known)")
  }

  public static func parameters(_ detail: String) -> RPCError {
    RPCError(code: -32_602, message: "Invalid params", detail: detail)
  }

  /// The responses to a batch exceed the limit.
  package static let tooLarge = RPCError(
    code: -32_000, message: "Answer too large", detail: "ask for less in one batch")
}

extension RPCError: DescribedError {}
