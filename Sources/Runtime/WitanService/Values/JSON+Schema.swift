import Witan
import WitanText

extension JSON {
  /// The JSON Schema of an application's commands, derived from their `Codable` type.
  ///
  /// Its `$defs` also have the `reply`, `failure`, `event`, `query` and `answer`, a `row of NAME` for
  /// each table, and each structure and enumeration in these under the name of its type.
  public init<App: ReplicatedApplication>(schemaOf application: App.Type) {
    self.init(schemaOf: application, isForGateway: false)
  }

  /// A gateway takes CBOR, in which a `CodableAsBytes` type is bytes, even if it has its own text.
  package init<App: ReplicatedApplication>(schemaOf _: App.Type, isForGateway: Bool) {
    let roles: [SchemaBuilder.Role] = [
      ("command", App.Command.self), ("reply", App.Reply.self), ("failure", App.Failure.self),
      ("event", App.Event.self), ("query", App.Query.self), ("answer", App.Answer.self),
    ]
    let builder = SchemaBuilder(roles: roles, isForGateway: isForGateway)
    for (name, type) in roles where type != Never.self {
      let schema = builder.schema(of: type)
      if schema != SchemaBuilder.reference(to: name) { builder.define(name, as: schema) }
    }
    for table in App.settings.tables {
      let indexes = table.indexes.map {
        Member(key: $0.name, value: builder.schema(of: $0.fieldType))
      }
      let row: JSON = [
        "type": "object", "x-access": "\(table.access)", "x-indexes": .object(indexes),
        "required": ["key", "value"],
        "properties": [
          "key": builder.schema(of: table.keyType), "value": builder.schema(of: table.valueType),
        ],
      ]
      builder.define("row of \(table.name)", as: row)
    }
    let own = roles.flatMap { role in builder.definitions.filter { $0.key == role.name } }
    self = [
      "$schema": "https://json-schema.org/draft/2020-12/schema",
      "title": "\(App.settings.name), revision \(App.settings.revision)", "$ref": "#/$defs/command",
      "$defs": .object(own + builder.definitions.filter { !own.contains($0) }),
    ]
  }

  /// Nil unless the type is an enumeration whose cases have no fields.
  static func allValues<Value>(of _: Value.Type) -> [JSON]? {
    try? EnumCases<Value>()?.values?.compactMap { $0 as? any Encodable }.map {
      try JSON(encoding: $0)
    }
  }
}

/// Learns the form of types by watching them decode.
///
/// A type asks for its next field only when it has got a value for the previous one. So the builder
/// also finds a *sample* of each type.
final class SchemaBuilder {
  /// The name under which the schema has one of the application's own types.
  typealias Role = (name: String, type: any Decodable.Type)

  /// Structures and enumerations are defined here. Other types are written out where they occur.
  private(set) var definitions: [JSON.Member] = []
  private let roles: [Role]
  private let isForGateway: Bool
  private var names: [ObjectIdentifier: String] = [:]
  private var schemas: [ObjectIdentifier: JSON] = [:]
  private var samples: [ObjectIdentifier: Any] = [:]
  private var open: Set<ObjectIdentifier> = []
  private var recursive: Set<ObjectIdentifier> = []

  init(roles: [Role], isForGateway: Bool) {
    self.roles = roles
    self.isForGateway = isForGateway
  }

  static func reference(to name: String) -> JSON { Schema.reference(name).json }

  func define(_ name: String, as schema: JSON) {
    definitions.removeAll { $0.key == name }
    definitions.append(JSON.Member(key: name, value: schema))
  }

  func schema<Value: Decodable>(of type: Value.Type) -> JSON {
    if let scalar = type as? any JSONScalar.Type {
      return isForGateway ? Self.withoutDigitStrings(scalar.schema) : scalar.schema
    }
    if let collection = type as? any JSONCollection.Type { return collection.schema(with: self) }
    let id = ObjectIdentifier(type)
    if let known = schemas[id] { return known }
    guard open.insert(id).inserted else {
      recursive.insert(id)
      return Self.reference(to: name(of: type))
    }
    defer { open.remove(id) }
    let before = schemas
    var schema = JSON.allValues(of: type).map { ["enum": .array($0)] } ?? probe(type)
    if recursive.contains(id) {
      // Its parts get further now that it has a sample.
      schemas = before
      schema = probe(type)
    }
    if recursive.contains(id)
      || ["properties", "oneOf", "enum"].contains(where: { schema[$0] != nil })
    {
      define(name(of: type), as: schema)
      schema = Self.reference(to: name(of: type))
    }
    schemas[id] = schema
    return schema
  }

  /// The type's name in Swift, with a number if another type has it. Names differ by more than their
  /// case, because generators change that. So a type `Command` is defined as the role `command`.
  private func name(of type: Any.Type) -> String {
    if let known = names[ObjectIdentifier(type)] { return known }
    let own = "\(type)".filter { $0.isLetter || $0.isNumber }
    let role = roles.first { $0.type == type && $0.name == own.lowercased() }
    let taken = roles.map(\.name) + names.values.map { $0.lowercased() }
    var name = role?.name ?? own
    for number in 2... {
      guard role == nil, taken.contains(name.lowercased()) else { break }
      name = "\(own)\(number)"
    }
    names[ObjectIdentifier(type)] = name
    return name
  }

  /// Only in JSON may a 64-bit number be a string. CBOR holds it exactly.
  private static func withoutDigitStrings(_ schema: JSON) -> JSON {
    guard schema["type"] == ["integer", "string"] else { return schema }
    let others = schema.members.filter { !["type", "pattern"].contains($0.key) }
    return .object([JSON.Member(key: "type", value: "integer")] + others)
  }

  /// Call ``schema(of:)`` first. Each `attempt` gives other scalars.
  func sample<Value>(of type: Value.Type, attempt: Int) -> Value? {
    func pick<Scalar: JSONScalar>(_: Scalar.Type) -> Any {
      Scalar.samples[attempt % Scalar.samples.count]
    }
    if let scalar = type as? any JSONScalar.Type { return pick(scalar) as? Value }
    if let collection = type as? any JSONCollection.Type { return collection.empty as? Value }
    return EnumCases<Value>()?.values?.first
      ?? samples[ObjectIdentifier(type)].flatMap { $0 as? Value }
  }

  /// Decodes the type once for each of its cases.
  private func probe<Value: Decodable>(_ type: Value.Type) -> JSON {
    let first = probe(type, choice: 0)
    if let bytes = type as? any CodableAsBytes.Type, isForGateway || first.schema == String.schema {
      let zeros = (0...512).lazy.compactMap {
        try? bytes.init(decoding: [UInt8](repeating: 0, count: $0))
      }
      guard let sample = zeros.first else { return [UInt8].schema }
      samples[ObjectIdentifier(type)] = sample
      // A type may replace the hexadecimal text with its own.
      let isHexadecimal = (try? JSON(encoding: sample)) == .string(Hex.encode(sample.encoded))
      return isHexadecimal || isForGateway ? [UInt8].schema : first.schema
    }
    guard first.cases > 1 else { return first.schema }
    let cases = [first.schema] + (1..<first.cases).map { probe(type, choice: $0).schema }
    let titled = cases.map { schema -> JSON in
      let title = "\(name(of: type)).\(schema["properties"]?.members.first?.key ?? "")"
      return .object([JSON.Member(key: "title", value: .string(title))] + schema.members)
    }
    return ["oneOf": .array(titled)]
  }

  private func probe<Value: Decodable>(
    _ type: Value.Type, choice: Int, attempt: Int = 0
  ) -> SchemaProbe {
    let decoder = SchemaProbe(for: self, choice: choice, attempt: attempt)
    if let sample = try? Value(from: decoder) {
      samples[ObjectIdentifier(type)] = sample
      return decoder
    }
    decoder.markIncomplete()
    return attempt + 1 < String.samples.count
      ? probe(type, choice: choice, attempt: attempt + 1) : decoder
  }
}

/// A type of the standard library that holds any number of others.
protocol JSONCollection {
  static var empty: Self { get }
  /// If its order is random, the number of successive values that form one element.
  static var unorderedParts: Int? { get }
  static func schema(with builder: SchemaBuilder) -> JSON
}

extension Optional: JSONCollection where Wrapped: Decodable {
  static var empty: Self { nil }
  static var unorderedParts: Int? { nil }

  static func schema(with builder: SchemaBuilder) -> JSON {
    ["anyOf": [builder.schema(of: Wrapped.self), ["type": "null"]]]
  }
}

extension Array: JSONCollection where Element: Decodable {
  static var empty: Self { [] }
  static var unorderedParts: Int? { nil }

  static func schema(with builder: SchemaBuilder) -> JSON {
    ["type": "array", "items": builder.schema(of: Element.self)]
  }
}

extension Set: JSONCollection where Element: Decodable {
  static var empty: Self { [] }
  static var unorderedParts: Int? { 1 }

  static func schema(with builder: SchemaBuilder) -> JSON {
    ["type": "array", "items": builder.schema(of: Element.self), "uniqueItems": true]
  }
}

extension Dictionary: JSONCollection where Key: Decodable, Value: Decodable {
  static var empty: Self { [:] }
  static var unorderedParts: Int? { 2 }

  static func schema(with builder: SchemaBuilder) -> JSON {
    let value = builder.schema(of: Value.self)
    if Key.self is any CodingKeyRepresentable.Type {
      return ["type": "object", "additionalProperties": value]
    }
    return [
      "type": "array", "description": "keys and values in turn",
      "items": ["anyOf": [builder.schema(of: Key.self), value]],
    ]
  }
}
