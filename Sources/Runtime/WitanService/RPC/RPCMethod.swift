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
    fileprivate var values: [String: JSON] = [:]

    public subscript(name: String) -> JSON { values[name] ?? .null }
    public func count(_ name: String) -> Int { Int(clamping: self[name].unsigned ?? 0) }
    public func text(_ name: String) -> String { self[name].string ?? "" }
    public func bytes(_ name: String) -> [UInt8] { self[name].bytes ?? [] }
  }

  public let name: String
  package let result: Schema
  let summary: String
  let parameters: [Parameter]
  let cost: Cost
  let needsToken: Bool
  /// May throw a `RPCFailure`, or a `Diagnostic` about the parameters.
  private let handler: @Sendable (Arguments) throws -> JSON

  /// With `needsToken: false`, everyone who reaches the port can call the method.
  public init(
    _ name: String, _ summary: String, _ parameters: [Parameter] = [], returns result: Schema,
    cost: Cost = .medium, needsToken: Bool = true,
    _ handler: @escaping @Sendable (Arguments) throws -> JSON
  ) {
    self.name = name
    self.summary = summary
    self.parameters = parameters
    self.result = result
    self.cost = cost
    self.needsToken = needsToken
    self.handler = handler
  }

  package func call(_ given: JSON?) throws(RPCFailure) -> JSON {
    let arguments = try arguments(given ?? [])
    return try RPCFailure.catching { try handler(arguments) }
  }

  private func arguments(_ given: JSON) throws(RPCFailure) -> Arguments {
    let names = parameters.map(\.name)
    let isKnown: Bool =
      switch given {
      case .array(let values): values.count <= names.count
      case .object(let members): members.allSatisfy { names.contains($0.key) }
      default: false
      }
    guard isKnown else {
      throw .parameters(
        "\(name) takes \(names.isEmpty ? "no parameters" : names.listed(by: "and"))")
    }
    var arguments = Arguments()
    for (index, parameter) in parameters.enumerated() {
      let value = given.array.map { $0.dropFirst(index).first } ?? given[parameter.name]
      if let value, value != .null {
        guard parameter.schema.accepts(value) else {
          throw .parameters("\(parameter.name) must be \(parameter.schema.words)")
        }
        arguments.values[parameter.name] = value
      } else if let fallback = parameter.fallback {
        arguments.values[parameter.name] = fallback
      } else {
        throw .parameters("\(parameter.name) is missing; give \(parameter.schema.words)")
      }
    }
    return arguments
  }

  /// The method in an OpenRPC document.
  var description: JSON {
    let parameters = parameters.map { parameter -> JSON in
      let usual = parameter.fallback.flatMap { $0 == .null ? nil : " (default: \($0.text))" }
      return [
        "name": .string(parameter.name), "summary": .string(parameter.help + (usual ?? "")),
        "required": .bool(parameter.fallback == nil), "schema": parameter.schema.json,
      ]
    }
    return [
      "name": .string(name), "summary": .string(summary), "params": .array(parameters),
      "result": ["name": "result", "schema": result.json], "x-cost": .count(cost.rawValue),
      "x-needs-token": .bool(needsToken),
    ]
  }
}

extension RPCFailure {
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
    } catch let error as Diagnostic {
      throw error.cause == .environment ? .unavailable("\(error)") : .parameters("\(error)")
    } catch { throw Self(code: -32_603, message: "Internal error", detail: "\(error)") }
  }
}
