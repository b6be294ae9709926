import WitanText

/// A decoder that answers with samples, and records what a type asks for.
final class SchemaProbe: Decoder, SingleValueDecodingContainer {
  private struct NoSampleError: Error {}

  private enum Form {
    case single(JSON)
    /// With the names of the type's coding keys.
    case object([String])
    case list
  }

  private let builder: SchemaBuilder
  /// The case that an enumeration is given.
  private let choice: Int
  private let attempt: Int
  private var form = Form.single([:])
  private var parts: [(name: String, probe: SchemaProbe)] = []
  private var optionalNames: Set<String> = []
  private var isComplete = true
  /// The number of cases, or 0 unless the type is an enumeration.
  private(set) var cases = 0

  init(for builder: SchemaBuilder, choice: Int = 0, attempt: Int) {
    self.builder = builder
    self.choice = choice
    self.attempt = attempt
  }

  /// The type has refused a sample. The schema then allows any value for the fields that it didn't
  /// come to.
  func markIncomplete() {
    isComplete = false
    parts.last?.probe.markIncomplete()
  }

  var schema: JSON {
    switch form {
    case .single(let schema): return schema
    case .list: return ["type": "array"]
    case .object(let names):
      let asked = parts.map(\.name)
      let unseen = isComplete || cases > 0 ? [] : names.filter { !asked.contains($0) }
      let properties =
        parts.map { JSON.Member(key: $0.name, value: $0.probe.schema) }
        + unseen.map { JSON.Member(key: $0, value: [:]) }
      return [
        "type": "object", "properties": .object(properties),
        "required": .strings(asked.filter { !optionalNames.contains($0) }),
        "additionalProperties": false,
      ]
    }
  }

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func decodeNil() -> Bool { false }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try sample(type) }
  // The defaults for these two would throw.
  func decode(_ type: Int128.Type) throws -> Int128 { try sample(type) }
  func decode(_ type: UInt128.Type) throws -> UInt128 { try sample(type) }

  private func sample<Value: Decodable>(_ type: Value.Type) throws -> Value {
    form = .single(builder.schema(of: type))
    guard let sample = builder.sample(of: type, attempt: attempt) else { throw NoSampleError() }
    return sample
  }

  private func part(_ name: String) -> SchemaProbe {
    if let known = parts.first(where: { $0.name == name }) { return known.probe }
    let probe = SchemaProbe(for: builder, attempt: attempt)
    parts.append((name, probe))
    return probe
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  func container<Key>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
    let keys = EnumCases<Key>()?.values
    form = keys.map { .object($0.map(\.stringValue)) } ?? .single(["type": "object"])
    return KeyedDecodingContainer(Keyed(object: self, keys: keys ?? []))
  }

  func unkeyedContainer() -> any UnkeyedDecodingContainer {
    form = .list
    return Unkeyed(element: part(""))
  }

  private struct Keyed<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let object: SchemaProbe
    let keys: [Key]
    var codingPath: [any CodingKey] { [] }

    var allKeys: [Key] {
      object.cases = keys.count
      return Array(keys.dropFirst(object.choice).prefix(1))
    }

    private func part(_ key: Key) -> SchemaProbe { object.part(key.stringValue) }

    /// A type asks this only about a field that may be left out.
    func contains(_ key: Key) -> Bool {
      object.optionalNames.insert(key.stringValue)
      return true
    }

    func decodeNil(forKey key: Key) -> Bool { false }
    func decode(_ type: Int128.Type, forKey key: Key) throws -> Int128 {
      try part(key).decode(type)
    }
    func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 {
      try part(key).decode(type)
    }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      try part(key).decode(type)
    }

    func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) -> Value? {
      contains(key) ? try? decode(type, forKey: key) : nil
    }

    func nestedContainer<Inner>(
      keyedBy type: Inner.Type, forKey key: Key
    ) -> KeyedDecodingContainer<Inner> {
      part(key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedDecodingContainer {
      part(key).unkeyedContainer()
    }
    func superDecoder() -> any Decoder { object.part("super") }
    func superDecoder(forKey key: Key) -> any Decoder { part(key) }
  }

  /// A list that looks empty to a type that loops until `isAtEnd`. A type that decodes a fixed
  /// number of elements gets a sample for each.
  private struct Unkeyed: UnkeyedDecodingContainer {
    let element: SchemaProbe
    var codingPath: [any CodingKey] { [] }
    var count: Int? { nil }
    var currentIndex: Int { 0 }
    var isAtEnd: Bool { true }

    func decodeNil() -> Bool { false }
    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try element.decode(type) }

    func nestedContainer<Inner>(keyedBy type: Inner.Type) -> KeyedDecodingContainer<Inner> {
      element.container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedDecodingContainer { element.unkeyedContainer() }
    func superDecoder() -> any Decoder { element }
  }
}
