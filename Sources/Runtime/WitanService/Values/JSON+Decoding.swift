import Witan
import WitanText

extension JSON {
  /// The inverse of `JSON(encoding:)`. It refuses anything that the type doesn't read, and the
  /// error names the field.
  ///
  /// `name` stands for the whole value in errors.
  public func decode<Value: Decodable>(_ type: Value.Type, named name: String = "the value") throws
    -> Value
  {
    let decoder = ValueDecoder(self, at: .whole(name))
    let value = try decoder.decode(type)
    try decoder.expectAllRead()
    return value
  }
}

/// Decodes one value, and remembers which of its parts were read.
private final class ValueDecoder: Decoder, SingleValueDecodingContainer {
  /// The place of a value. The parts of a large value share the path that leads to it.
  indirect enum Path {
    case whole(String)
    case part(String, of: Path)

    private var names: [String] {
      if case .part(let name, let parent) = self { parent.names + [name] } else { [] }
    }

    var text: String {
      if case .whole(let name) = self { name } else { names.joined(separator: ".").quoted }
    }
  }

  private let json: JSON
  private let path: Path
  /// The members of an object. A dictionary may have a hundred thousand, and looks each one up.
  private lazy var fields = Dictionary(json.members.map { ($0.key, $0.value) }) { first, _ in first
  }
  /// By the name of a member, or the number of an element.
  private var parts: [String: ValueDecoder] = [:]
  /// The names that the type knows, and whether it has listed the given ones, as an enumeration
  /// does.
  private var names: [String] = []
  private var isChoice = false

  init(_ json: JSON, at path: Path) {
    self.json = json
    self.path = path
  }

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func decodeNil() -> Bool { json == .null }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    if let scalar = type as? any JSONScalar.Type {
      guard let value = scalar.init(json: json) as? Value else {
        throw mismatch(scalar.expectation)
      }
      return value
    }
    do { return try Value(from: self) } catch let error as WitanError { throw error } catch {
      if isChoice, !names.isEmpty {
        throw unknownName ?? mismatch("exactly one of \(names.listed(by: "or"))")
      }
      if let values = JSON.allValues(of: type) {
        throw mismatch(values.map(\.text).listed(by: "or"))
      }
      guard case DecodingError.dataCorrupted(let context) = error else {
        throw mismatch("a valid \(type) (\(error))")
      }
      throw mismatch("a valid \(type) (\(context.debugDescription))")
    }
  }

  // The defaults for these two would throw.
  func decode(_ type: Int128.Type) throws -> Int128 { try value(of: type) }
  func decode(_ type: UInt128.Type) throws -> UInt128 { try value(of: type) }
  private func value<Value: Decodable>(of type: Value.Type) throws -> Value { try decode(type) }

  // MARK: Errors

  private var place: String { path.text }

  private func mismatch(_ expectation: String) -> WitanError {
    WitanError("\(place) can't be \(json.text.shortened(to: 80))", remedy: "give \(expectation)")
  }

  private func unexpected(_ name: String) -> WitanError {
    let choices = names.isEmpty ? "remove it" : "it has \(names.listed(by: "and"))"
    return WitanError(
      "\(place) has no \(isChoice ? "case" : "field") \(name.quoted)",
      remedy: Suggestion.remedy(for: name, among: names.filter { $0 != name }) ?? choices)
  }

  private var unknownName: WitanError? {
    json.members.first { !names.isEmpty && !names.contains($0.key) }.map { unexpected($0.key) }
  }

  func expectAllRead() throws {
    var seen: Set<String> = []
    for name in json.members.map(\.key) {
      guard let part = parts[name] else { throw unexpected(name) }
      guard seen.insert(name).inserted else {
        throw WitanError("\(place) has \(name.quoted) twice", remedy: "give it once")
      }
      try part.expectAllRead()
    }
    for index in (json.array ?? []).indices {
      guard let part = parts["\(index)"] else { throw mismatch("a list of \(index)") }
      try part.expectAllRead()
    }
  }

  // MARK: Containers

  private func part(_ name: String, _ value: JSON?) throws -> ValueDecoder {
    guard let value else {
      // A misspelt field is the likelier cause.
      throw unknownName
        ?? WitanError("\(Path.part(name, of: path).text) is missing", remedy: "add it")
    }
    let part = parts[name] ?? ValueDecoder(value, at: .part(name, of: path))
    parts[name] = part
    return part
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  func container<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    names += (EnumCases<Key>()?.values ?? []).map(\.stringValue)
    guard case .object = json else {
      let example = names.first { $0 == json.string }.map { #", like {"\#($0)": {}}"# }
      throw mismatch("an object\(example ?? "")")
    }
    return KeyedDecodingContainer(Keyed(object: self))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    guard let elements = json.array else { throw mismatch("a list") }
    return Unkeyed(list: self, elements: elements)
  }

  private struct Keyed<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let object: ValueDecoder
    var codingPath: [any CodingKey] { [] }

    var allKeys: [Key] {
      object.isChoice = true
      return object.json.members.compactMap { Key(stringValue: $0.key) }
    }

    private func part(_ key: Key) throws -> ValueDecoder {
      try object.part(key.stringValue, object.fields[key.stringValue])
    }

    func contains(_ key: Key) -> Bool { object.fields[key.stringValue] != nil }
    /// The default would read a null as an absent field, even if the field's value can be nil itself.
    func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value? {
      guard contains(key), try !decodeNil(forKey: key) || type is any ExpressibleByNilLiteral.Type
      else { return nil }
      return try decode(type, forKey: key)
    }

    func decodeNil(forKey key: Key) throws -> Bool { try part(key).decodeNil() }
    func decode(_ type: Int128.Type, forKey key: Key) throws -> Int128 {
      try part(key).decode(type)
    }
    func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 {
      try part(key).decode(type)
    }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      try part(key).decode(type)
    }

    func nestedContainer<Inner>(
      keyedBy type: Inner.Type, forKey key: Key
    ) throws -> KeyedDecodingContainer<Inner> {
      try part(key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
      try part(key).unkeyedContainer()
    }

    func superDecoder() throws -> any Decoder { try object.part("super", object.fields["super"]) }
    func superDecoder(forKey key: Key) throws -> any Decoder { try part(key) }
  }

  private struct Unkeyed: UnkeyedDecodingContainer {
    let list: ValueDecoder
    let elements: [JSON]
    var currentIndex = 0

    var codingPath: [any CodingKey] { [] }
    var count: Int? { elements.count }
    var isAtEnd: Bool { currentIndex >= elements.count }

    /// Moves on only if the element can be read.
    private mutating func take<Value>(_ read: (ValueDecoder) throws -> Value) throws -> Value {
      let value = try read(list.part("\(currentIndex)", elements.dropFirst(currentIndex).first))
      currentIndex += 1
      return value
    }

    mutating func decodeNil() throws -> Bool {
      try !isAtEnd && elements[currentIndex] == .null && take { _ in true }
    }

    mutating func decode(_ type: Int128.Type) throws -> Int128 { try take { try $0.decode(type) } }
    mutating func decode(_ type: UInt128.Type) throws -> UInt128 {
      try take { try $0.decode(type) }
    }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
      try take { try $0.decode(type) }
    }

    mutating func nestedContainer<Inner>(keyedBy type: Inner.Type) throws -> KeyedDecodingContainer<
      Inner
    > {
      try take { try $0.container(keyedBy: type) }
    }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
      try take { try $0.unkeyedContainer() }
    }

    mutating func superDecoder() throws -> any Decoder { try take { $0 } }
  }
}
