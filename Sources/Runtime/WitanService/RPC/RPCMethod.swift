import WitanEvents
import WitanText

/// A JSON-RPC method: its description and its handler.
public struct RPCMethod: Sendable {
  public struct Parameter: Sendable {
    let name: String
    let schema: Schema
    let help: String
    /// The value if none is given; nil if one is required.
    let fallback: JSON?

    public init(_ name: String, _ schema: Schema, default fallback: JSON? = nil, _ help: String) {
      self.name = name
      self.schema = schema
      self.help = help
      self.fallback = fallback
    }
  }

  /// The share of ``ServiceConfiguration/rate`` that a call uses.
  public enum Cost: Int, Sendable {
    /// Reads a few counters.
    case low = 1
    /// Asks the replica's thread, or returns a block.
    case medium = 50
    /// Reads a history or a file.
    case high = 500
  }

  /// The parameters of a call by name. Each has been checked against its schema.
  public struct Arguments {
    var values: [String: JSON] = [:]

    public subscript(name: String) -> JSON { values[name] ?? .null }
    public func count(_ name: String) -> Int { Int(clamping: self[name].unsigned ?? 0) }
    public func text(_ name: String) -> String { self[name].string ?? "" }
    public func bytes(_ name: String) -> [UInt8] { self[name].bytes ?? [] }
  }

  public var name: String { signature.name }
  package var result: Schema { signature.result }
  let signature: RPCSignature
  let cost: Cost
  let needsToken: Bool
  /// May throw a `RPCError`, or a `WitanError` about the parameters.
  private let handler: @Sendable (Arguments) throws -> JSON

  /// With `needsToken: false`, everyone who reaches the port can call the method.
  public init(
    _ name: String, _ summary: String, _ parameters: [Parameter] = [], returns result: Schema,
    cost: Cost = .medium, needsToken: Bool = true,
    _ handler: @escaping @Sendable (Arguments) throws -> JSON
  ) {
    let remarks: JSON = ["x-cost": .count(cost.rawValue), "x-needs-token": .bool(needsToken)]
    signature = RPCSignature(name, summary, parameters, result: result, remarks: remarks)
    self.cost = cost
    self.needsToken = needsToken
    self.handler = handler
  }

  package func call(_ given: JSON?) throws(RPCError) -> JSON {
    let arguments = try signature.arguments(given)
    return try RPCError.catching { try handler(arguments) }
  }
}

extension RPCError {
  static func unauthorised(_ detail: String) -> Self {
    Self(code: -32_001, message: "Unauthorised", detail: detail)
  }

  public static func unavailable(_ detail: String) -> Self {
    Self(code: -32_002, message: "Unavailable", detail: detail)
  }

  static let overRate = Self(code: -32_005, message: "Too many calls", detail: "wait a second")

  /// Runs a handler, and turns its error into a response.
  static func catching(_ body: () throws -> JSON) throws(Self) -> JSON {
    do { return try body() } catch let failure as Self {
      throw failure
    } catch let error as WitanError {
      throw error.cause == .environment ? .unavailable("\(error)") : .parameters("\(error)")
    } catch { throw Self(code: -32_603, message: "Internal error", detail: "\(error)") }
  }
}
