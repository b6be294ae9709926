import Witan
import WitanText

/// The name, parameters and result of a JSON-RPC method. It checks calls, and describes the method.
struct RPCSignature: Sendable {
  let name: String
  private let summary: String
  private let parameters: [RPCMethod.Parameter]
  let result: Schema
  /// The further members of the method in an OpenRPC document.
  private let remarks: JSON

  init(
    _ name: String, _ summary: String, _ parameters: [RPCMethod.Parameter], result: Schema,
    remarks: JSON
  ) {
    self.name = name
    self.summary = summary
    self.parameters = parameters
    self.result = result
    self.remarks = remarks
  }

  func arguments(_ given: JSON?) throws(RPCError) -> RPCMethod.Arguments {
    let given = given ?? []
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
    var arguments = RPCMethod.Arguments()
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
    let method: JSON = [
      "name": .string(name), "summary": .string(summary), "params": .array(parameters),
      "result": ["name": "result", "schema": result.json],
    ]
    return .object(method.members + remarks.members)
  }
}

extension JSON {
  /// An OpenRPC document. `schema` is the JSON Schema to whose definitions the methods refer.
  init(openRPC methods: [RPCSignature], schema: JSON? = .none) {
    let document: JSON = [
      "openrpc": "1.3.2",
      "info": ["title": schema?["title"] ?? "Witan", "version": .string(witanVersion)],
      "methods": .array(methods.map(\.description)),
    ]
    let definitions = (schema?["$defs"]?.members ?? []).map {
      Member(key: Self.componentName($0.key), value: $0.value)
    }
    let components = Member(key: "components", value: ["schemas": .object(definitions)])
    self = JSON.object(document.members + [components]).referringToComponents
  }

  /// OpenRPC allows only letters, digits and a few marks in the name of a component.
  private static func componentName(_ name: some StringProtocol) -> String {
    name.utf8.map { byte in
      let character = Character(Unicode.Scalar(byte))
      let isPlain = character.isASCII && (character.isLetter || character.isNumber)
      return isPlain ? "\(character)" : character == " " ? "_" : ".\(Hex.encode([byte]))"
    }.joined()
  }

  private var referringToComponents: JSON {
    switch self {
    case .array(let values): return .array(values.map(\.referringToComponents))
    case .object(let members):
      if let name = self["$ref"]?.string?.trimmingPrefix("#/$defs/") {
        return ["$ref": "#/components/schemas/\(Self.componentName(name))"]
      }
      return .object(members.map { Member(key: $0.key, value: $0.value.referringToComponents) })
    default: return self
    }
  }
}
