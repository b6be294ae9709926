/// Collects the parts of one value, which a type may encode in any order.
final class CBOREncoder: Encoder {
  /// An element, or a key with its value.
  private struct Part {
    /// Its place in `bytes`. The key is empty in a list.
    let start: Int
    let keyEnd: Int
    let end: Int
    /// The value, if it is encoded through a container of its own.
    var nested: CBOREncoder?
  }

  /// A list or a map, or nil for a single value.
  private var kind: CBOR.Kind? = .map
  private var bytes: [UInt8] = []
  private var parts: [Part] = []
  private let depth: Int

  private init(depth: Int) { self.depth = depth }

  static func append<Value: Encodable>(_ value: Value, to out: inout [UInt8], depth: Int) throws {
    guard depth < CBOR.depthLimit else { throw Malformed.tooDeep }
    if let type = Value.self as? any CBORScalar.Type { return type.append(value, to: &out) }
    if let type = Value.self as? any CodableAsBytes.Type { return type.append(value, to: &out) }
    let encoder = CBOREncoder(depth: depth + 1)
    try value.encode(to: encoder)
    encoder.finish(into: &out, of: encoder.kind == .list ? Value.self as? any Unordered.Type : nil)
  }

  private func finish(into out: inout [UInt8], of unordered: (any Unordered.Type)? = nil) {
    let bytes = bytes
    var (parts, count) = (parts, parts.count)
    if let size = unordered?.partsPerElement {
      parts = stride(from: 0, to: count, by: size).map {
        Part(
          start: parts[$0].start, keyEnd: parts[$0 + size - 1].end, end: parts[$0 + size - 1].end)
      }
    }
    if kind == .map || unordered != nil, parts.count > 1 {
      func key(_ part: Part) -> ArraySlice<UInt8> { bytes[part.start..<part.keyEnd] }
      parts.sort { compare(key($0), key($1)) < 0 }
      // The last value of a key counts.
      for index in (1..<parts.count).reversed()
      where kind == .map && compare(key(parts[index - 1]), key(parts[index])) == 0 {
        parts.remove(at: index - 1)
        count -= 1
      }
    }
    if out.isEmpty { out.reserveCapacity(bytes.count + 96) }
    if kind != nil || parts.isEmpty { out.append(kind ?? .map, UInt64(count)) }
    for part in parts {
      out.append(contentsOf: bytes[part.start..<part.end])
      part.nested?.finish(into: &out)
    }
  }

  private func add(_ key: String?, _ write: (inout [UInt8]) throws -> Void) rethrows {
    if kind == nil { parts = [] }
    if bytes.isEmpty { bytes.reserveCapacity(96) }
    let start = bytes.count
    key?.append(to: &bytes)
    let keyEnd = bytes.count
    try write(&bytes)
    parts.append(Part(start: start, keyEnd: keyEnd, end: bytes.count))
  }

  private func add(_ value: some Encodable, for key: String?) throws {
    try add(key) { try Self.append(value, to: &$0, depth: depth) }
  }

  /// A second call for a key continues the first one's value.
  private func nested(for key: String?) -> CBOREncoder {
    add(key) { _ in }
    let name = bytes[parts[parts.count - 1].start...]
    let first = key == nil ? nil : parts.first { compare(bytes[$0.start..<$0.keyEnd], name) == 0 }
    let nested = first?.nested ?? CBOREncoder(depth: depth + 1)
    parts[parts.count - 1].nested = nested
    return nested
  }

  private func become(_ new: CBOR.Kind?) -> CBOREncoder {
    if kind != new { (kind, parts) = (new, []) }
    return self
  }

  // MARK: Containers

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    KeyedEncodingContainer(Keyed(encoder: become(.map)))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer { Unkeyed(encoder: become(.list)) }

  func singleValueContainer() -> any SingleValueEncodingContainer { Unkeyed(encoder: become(nil)) }

  private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let encoder: CBOREncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) { encoder.add(key.stringValue) { $0.append(CBOR.null) } }

    // The defaults for these two would throw.
    func encode(_ n: Int128, forKey key: Key) throws { try encoder.add(n, for: key.stringValue) }
    func encode(_ n: UInt128, forKey key: Key) throws { try encoder.add(n, for: key.stringValue) }

    func encode(_ value: some Encodable, forKey key: Key) throws {
      try encoder.add(value, for: key.stringValue)
    }

    func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key)
      -> KeyedEncodingContainer<Inner>
    {
      superEncoder(forKey: key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
      superEncoder(forKey: key).unkeyedContainer()
    }

    func superEncoder() -> any Encoder { encoder.nested(for: "super") }
    func superEncoder(forKey key: Key) -> any Encoder { encoder.nested(for: key.stringValue) }
  }

  private struct Unkeyed: UnkeyedEncodingContainer, SingleValueEncodingContainer {
    let encoder: CBOREncoder
    var codingPath: [any CodingKey] { [] }
    var count: Int { encoder.parts.count }

    func encodeNil() { encoder.add(nil) { $0.append(CBOR.null) } }
    func encode(_ value: Int128) throws { try encoder.add(value, for: nil) }
    func encode(_ value: UInt128) throws { try encoder.add(value, for: nil) }
    func encode(_ value: some Encodable) throws { try encoder.add(value, for: nil) }

    func nestedContainer<Inner>(keyedBy type: Inner.Type) -> KeyedEncodingContainer<Inner> {
      superEncoder().container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer {
      superEncoder().unkeyedContainer()
    }
    func superEncoder() -> any Encoder { encoder.nested(for: nil) }
  }
}

/// A collection that encodes itself in hash order.
private protocol Unordered { static var partsPerElement: Int { get } }

extension Set: Unordered { fileprivate static var partsPerElement: Int { 1 } }

extension Dictionary: Unordered { fileprivate static var partsPerElement: Int { 2 } }

extension Malformed {
  static var tooDeep: Self { .invalid("a value that is nested this deeply") }
}
