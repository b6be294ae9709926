import WitanText

/// Answers each question of an `init(from:)` with a random value.
struct RandomDecoder: Decoder, SingleValueDecodingContainer {
  let source: ValueSource
  let depth: Int
  /// The name of the field, and the case that an enumeration should have.
  var name: String?
  var kind: String?

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func decodeNil() -> Bool { source.draw.chance(depth > 6 ? 1 : 0.25) }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    guard depth < 16 else { throw DiscardError() }
    if depth > 0 || source.draw.chance(0.3) && EnumCases<Value>() == nil,
      let known = source.earlier(type, named: name)
    {
      return known
    }
    if let fresh = source.fresh(type), let value = fresh as? Value { return value }
    if let type = type as? any RandomCollection.Type,
      let value = try type.init(count: count, from: self) as? Value
    {
      return value
    }
    if let value = pickCase(of: type) { return value }
    return try Value(from: RandomDecoder(source: source, depth: depth + 1, name: name, kind: kind))
  }

  /// Nil unless the type is an enumeration whose cases have no fields.
  private func pickCase<Value>(of _: Value.Type) -> Value? {
    guard let cases = EnumCases<Value>(), let values = cases.values else { return nil }
    return kind.flatMap { cases.names.firstIndex(of: $0) }.map { values[$0] }
      ?? source.draw.pick(values)
  }

  private var count: Int { source.draw.integer(in: 0...(depth > 6 ? 0 : 3)) }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }
  func unkeyedContainer() -> any UnkeyedDecodingContainer { Unkeyed(decoder: self, count: count) }

  func container<Key>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
    KeyedDecodingContainer(Keyed(decoder: self))
  }

  private struct Keyed<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let decoder: RandomDecoder
    /// An enumeration decodes the case of the only key.
    var allKeys: [Key] { decoder.pickCase(of: Key.self).map { [$0] } ?? [] }
    var codingPath: [any CodingKey] { [] }

    func contains(_ key: Key) -> Bool { true }
    func decodeNil(forKey key: Key) -> Bool { decoder.decodeNil() }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      try RandomDecoder(source: decoder.source, depth: decoder.depth, name: key.stringValue).decode(
        type)
    }

    func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key)
      -> KeyedDecodingContainer<Inner>
    {
      decoder.container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedDecodingContainer {
      decoder.unkeyedContainer()
    }
    func superDecoder() -> any Decoder { decoder }
    func superDecoder(forKey key: Key) -> any Decoder { decoder }
  }

  private struct Unkeyed: UnkeyedDecodingContainer {
    let decoder: RandomDecoder
    let count: Int?
    var currentIndex = 0
    var codingPath: [any CodingKey] { [] }
    var isAtEnd: Bool { currentIndex >= count ?? 0 }

    private mutating func next() -> RandomDecoder {
      currentIndex += 1
      return decoder
    }

    func decodeNil() -> Bool { false }
    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
      try next().decode(type)
    }

    mutating func nestedContainer<Inner>(keyedBy type: Inner.Type) -> KeyedDecodingContainer<Inner>
    {
      next().container(keyedBy: type)
    }

    mutating func nestedUnkeyedContainer() -> any UnkeyedDecodingContainer {
      next().unkeyedContainer()
    }
    mutating func superDecoder() -> any Decoder { next() }
  }
}

private protocol RandomCollection { init(count: Int, from decoder: RandomDecoder) throws }

extension Dictionary: RandomCollection where Key: Decodable, Value: Decodable {
  fileprivate init(count: Int, from decoder: RandomDecoder) throws {
    self = [:]
    for _ in 0..<count {
      try updateValue(decoder.decode(Value.self), forKey: decoder.decode(Key.self))
    }
  }
}
