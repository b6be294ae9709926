/// Decodes the CBOR item at an offset. The caller has already checked that the input contains the
/// whole item.
struct CBORDecoder: Decoder, SingleValueDecodingContainer {
  let input: CBORInput
  let offset: Int
  let depth: Int

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func decodeNil() -> Bool { input.bytes[offset] == CBOR.null }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    guard depth < CBOR.depthLimit else { throw FormatError.tooDeep }
    if type == PublicKey.self { return try PublicKey.read(from: self) }
    if let type = scalarType(of: type) { return try type.read(from: self) }
    if let type = type as? any CodableAsBytes.Type { return try type.read(from: self) }
    if let type = type as? any StoredAsScalar.Type { return try type.read(from: self) }
    return try Value(from: deeper)
  }

  // `Codable`'s default implementations for 128-bit integers would throw.
  func decode(_ type: Int128.Type) throws -> Int128 { try type.read(from: self) }
  func decode(_ type: UInt128.Type) throws -> UInt128 { try type.read(from: self) }

  /// Checks that the item is of this kind. Returns the number of its elements or bytes, and the
  /// offset of the first of them.
  private func content(of kind: CBOR.Kind) throws -> (count: Int, start: Int) {
    guard depth <= 2 * CBOR.depthLimit else { throw FormatError.tooDeep }
    let head = try input.head(at: offset)
    guard head.kind == kind else { throw mismatch(Any.self) }
    return (Int(head.argument), head.end)
  }

  func string(of kind: CBOR.Kind) throws -> ArraySlice<UInt8> {
    let (count, start) = try content(of: kind)
    try input.charge(count)
    return input.bytes[start..<start + count]
  }

  func mismatch(_ type: Any.Type) -> DecodingError {
    .typeMismatch(type, .init(codingPath: [], debugDescription: "another type at byte \(offset)"))
  }

  private func item(at offset: Int) -> Self { Self(input: input, offset: offset, depth: depth) }

  private var deeper: Self { Self(input: input, offset: offset, depth: depth + 1) }

  // MARK: Containers

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    let (count, start) = try content(of: .list)
    return Unkeyed(next: item(at: start), count: count)
  }

  func container<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    var (count, offset) = try content(of: .map)
    let first = input.names.count
    if first == 0 { input.names.reserveCapacity(8) }
    for index in first..<first + count {
      let (length, start) = try item(at: offset).content(of: .text)
      input.names.append(start..<start + length)
      try input.charge(length)
      // Reject a key that isn't valid UTF-8. Swift replaces invalid bytes when it makes a string,
      // so different invalid keys would be read as the same key.
      guard
        input.names[index].allSatisfy({ input.bytes[$0] < 0x80 })
          || name(index).utf8.elementsEqual(input.bytes[input.names[index]])
      else { throw FormatError.invalid("a key") }
      let ascends =
        index == first
        || input.bytes.withUnsafeBytes {
          order(index - 1, .init(rebasing: $0[input.names[index]])) < 0
        }
      guard ascends else { throw FormatError.notCanonical("the order of keys") }
      if index + 1 < first + count { offset = try input.end(ofItemAt: start + length) }
    }
    return KeyedDecodingContainer(Keyed(map: self, names: first..<first + count))
  }

  /// Compares the map key at `index` in `input.names` with another key, in CBOR's deterministic
  /// order: shorter keys first, and then by their bytes.
  private func order(_ index: Int, _ other: UnsafeRawBufferPointer) -> Int {
    let name = input.names[index]
    guard name.count == other.count else { return name.count - other.count }
    return input.bytes.withUnsafeBytes { compare(.init(rebasing: $0[name]), other) }
  }

  private func name(_ index: Int) -> String {
    input.bytes.withUnsafeBufferPointer {
      String(decoding: UnsafeBufferPointer(rebasing: $0[input.names[index]]), as: UTF8.self)
    }
  }

  private func find(_ key: String, among names: Range<Int>) -> CBORDecoder? {
    var key = key
    return key.withUTF8 { name in
      let index = bisect(names) { order($0, .init(name)) >= 0 }
      guard names.contains(index), order(index, .init(name)) == 0 else { return nil }
      return item(at: input.names[index].upperBound)
    }
  }

  private struct Keyed<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let map: CBORDecoder
    /// The positions of this map's keys in `input.names`.
    let names: Range<Int>

    var codingPath: [any CodingKey] { [] }

    var allKeys: [Key] {
      // A fast path for enumerations, whose cases are maps with exactly one key. The general code
      // below takes several times as long.
      if names.count == 1, let key = Key(stringValue: map.name(names.lowerBound)) { return [key] }
      if !map.input.isRead.isEmpty {
        let surplus = names.first { Key(stringValue: map.name($0)) == nil } ?? names.last
        map.input.surplusCase = surplus.map { map.input.names[$0] }
      }
      return names.compactMap { Key(stringValue: map.name($0)) }
    }

    private func find(_ key: String) -> CBORDecoder? { map.find(key, among: names) }

    private func item(_ key: Key) throws -> CBORDecoder {
      if let item = find(key.stringValue) {
        map.input.markRead(item.offset)
        return item
      }
      throw DecodingError.keyNotFound(key, .init(codingPath: [], debugDescription: "it is missing"))
    }

    func contains(_ key: Key) -> Bool { find(key.stringValue) != nil }
    /// Overrides the default implementation, which treats null as an absent field. If the field's
    /// type can itself be nil, as in a nested optional, null must be decoded as a value of that
    /// type.
    func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value? {
      guard contains(key), try !decodeNil(forKey: key) || type is any ExpressibleByNilLiteral.Type
      else { return nil }
      return try decode(type, forKey: key)
    }

    func decodeNil(forKey key: Key) throws -> Bool { try item(key).decodeNil() }
    func decode(_ t: Int128.Type, forKey key: Key) throws -> Int128 { try item(key).decode(t) }
    func decode(_ t: UInt128.Type, forKey key: Key) throws -> UInt128 { try item(key).decode(t) }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      try item(key).decode(type)
    }

    func nestedContainer<Inner>(
      keyedBy type: Inner.Type, forKey key: Key
    ) throws -> KeyedDecodingContainer<Inner> {
      try item(key).deeper.container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
      try item(key).deeper.unkeyedContainer()
    }

    func superDecoder(forKey key: Key) throws -> any Decoder { try item(key).deeper }

    func superDecoder() throws -> any Decoder {
      guard let item = find("super") else { throw map.mismatch(Key.self) }
      map.input.markRead(item.offset)
      return item.deeper
    }
  }

  private struct Unkeyed: UnkeyedDecodingContainer {
    var next: CBORDecoder
    let count: Int?
    var currentIndex = 0

    var codingPath: [any CodingKey] { [] }
    var isAtEnd: Bool { currentIndex == count }

    /// Reads the next element with `read`. The container advances only if that succeeds, so that
    /// the caller can try the same element as another type.
    private mutating func take<Value>(_ read: (CBORDecoder) throws -> Value) throws -> Value {
      guard !isAtEnd else { throw FormatError.truncated }
      let value = try read(next)
      next.input.markRead(next.offset)
      next = try next.item(at: next.input.end(ofItemAt: next.offset))
      currentIndex += 1
      return value
    }

    mutating func decodeNil() throws -> Bool {
      try !isAtEnd && next.decodeNil() && take { _ in true }
    }

    mutating func decode(_ t: Int128.Type) throws -> Int128 { try take { try $0.decode(t) } }
    mutating func decode(_ t: UInt128.Type) throws -> UInt128 { try take { try $0.decode(t) } }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
      try take { try $0.decode(type) }
    }

    mutating func nestedContainer<Inner>(keyedBy type: Inner.Type) throws -> KeyedDecodingContainer<
      Inner
    > {
      try take { try $0.deeper.container(keyedBy: type) }
    }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
      try take { try $0.deeper.unkeyedContainer() }
    }

    mutating func superDecoder() throws -> any Decoder { try take { $0.deeper } }
  }
}
