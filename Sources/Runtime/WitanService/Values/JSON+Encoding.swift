import WitanText

extension JSON {
  /// A value of an application, in the form that `JSON(schemaOf:)` describes.
  ///
  /// A structure is an object, and a case of an enumeration is an object with one member. Bytes and
  /// keys are hexadecimal, a `Timestamp` counts microseconds since 1970, and a `Duration` counts
  /// seconds.
  public init(encoding value: some Encodable) throws {
    let encoder = ValueEncoder()
    try encoder.encode(value)
    self = encoder.json
  }
}

/// Encodes one value. Its parts may still grow while later ones are added.
private final class ValueEncoder: Encoder, SingleValueEncodingContainer {
  private var scalar: JSON?
  private var isList = false
  private var parts: [(key: String, encoder: ValueEncoder)] = []

  var json: JSON {
    if let scalar { return scalar }
    if isList { return .array(parts.map(\.encoder.json)) }
    return .object(parts.map { JSON.Member(key: $0.key, value: $0.encoder.json) })
  }

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func encodeNil() { scalar = .null }

  func encode<Value: Encodable>(_ value: Value) throws {
    // The type decides, because any empty array can be cast to bytes.
    guard Value.self is any JSONScalar.Type, let value = value as? any JSONScalar else {
      try value.encode(to: self)
      return sort(Value.self as? any JSONCollection.Type)
    }
    scalar = value.json
  }

  // The defaults for these two would throw.
  func encode(_ value: Int128) { scalar = value.json }
  func encode(_ value: UInt128) { scalar = value.json }

  /// Gives equal sets and dictionaries equal texts.
  private func sort(_ collection: (any JSONCollection.Type)?) {
    guard let size = collection?.unorderedParts else { return }
    guard isList else { return parts.sort { $0.key < $1.key } }
    let elements = stride(from: 0, to: parts.count, by: size).map {
      (text: parts[$0].encoder.json.text, parts: parts[$0...].prefix(size))
    }
    parts = elements.sorted { $0.text < $1.text }.flatMap(\.parts)
  }

  private func add(_ key: String = "") -> ValueEncoder {
    let part = ValueEncoder()
    parts.append((key, part))
    return part
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { self }

  func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    KeyedEncodingContainer(Keyed(object: self))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    isList = true
    return Unkeyed(list: self)
  }

  private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let object: ValueEncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) { object.add(key.stringValue).encodeNil() }
    func encode(_ value: Int128, forKey key: Key) { object.add(key.stringValue).encode(value) }
    func encode(_ value: UInt128, forKey key: Key) { object.add(key.stringValue).encode(value) }

    func encode(_ value: some Encodable, forKey key: Key) throws {
      try object.add(key.stringValue).encode(value)
    }

    func nestedContainer<Inner>(
      keyedBy type: Inner.Type, forKey key: Key
    ) -> KeyedEncodingContainer<Inner> {
      superEncoder(forKey: key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
      superEncoder(forKey: key).unkeyedContainer()
    }

    func superEncoder() -> any Encoder { object.add("super") }

    func superEncoder(forKey key: Key) -> any Encoder {
      object.parts.last { $0.key == key.stringValue }?.encoder ?? object.add(key.stringValue)
    }
  }

  private struct Unkeyed: UnkeyedEncodingContainer {
    let list: ValueEncoder
    var codingPath: [any CodingKey] { [] }
    var count: Int { list.parts.count }

    func encodeNil() { list.add().encodeNil() }
    func encode(_ value: Int128) { list.add().encode(value) }
    func encode(_ value: UInt128) { list.add().encode(value) }
    func encode(_ value: some Encodable) throws { try list.add().encode(value) }

    func nestedContainer<Inner>(keyedBy type: Inner.Type) -> KeyedEncodingContainer<Inner> {
      list.add().container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { list.add().unkeyedContainer() }
    func superEncoder() -> any Encoder { list.add() }
  }
}
