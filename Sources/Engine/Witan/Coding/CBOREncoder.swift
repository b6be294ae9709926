/// Collects the items of one value as a tree. A type may encode its fields and elements in any
/// order, so they are sorted into the deterministic order only at the end, when the tree is
/// written.
private final class CBOROutput {
  struct Item {
    /// Offsets into `bytes`: the item's key lies from `start` to `keyEnd`, and a scalar's value
    /// from there to `end`. An element of a list has an empty key.
    let start: Int
    let keyEnd: Int
    var end: Int
    /// The kind of container: a list, a map, or `simple` for a single-value container. Nil for a
    /// scalar.
    var kind: CBOR.Kind?
    /// For a set or dictionary that is encoded as a list, the number of successive children that
    /// form one element: 1 or 2. These groups are sorted when they are written. Otherwise 0.
    var group: UInt8 = 0
    /// The item's children form a linked list in reverse order: `last` is the index of its last
    /// child, and each child's `previous` is the index of the sibling before it.
    var count = 0
    var last = 0
    var previous = 0
  }

  @exclusivity(unchecked) var bytes: [UInt8] = []
  @exclusivity(unchecked) var items: [Item] = []

  init() {
    bytes.reserveCapacity(200)
    items.reserveCapacity(8)
    items.append(Item(start: 0, keyEnd: 0, end: 0, kind: .map))
  }

  /// Adds an empty map, and returns its index.
  func add(_ key: String?, to parent: Int) -> Int {
    let start = bytes.count
    key?.append(to: &bytes)
    items.append(
      Item(
        start: start, keyEnd: bytes.count, end: bytes.count, kind: .map,
        previous: items[parent].last))
    items[parent].count += 1
    items[parent].last = items.count - 1
    return items.count - 1
  }

  func compareKeys(_ a: Int, _ b: Int) -> Int {
    bytes.withUnsafeBytes {
      compare(
        .init(rebasing: $0[items[a].start..<items[a].keyEnd]),
        .init(rebasing: $0[items[b].start..<items[b].keyEnd]))
    }
  }

  func write(_ index: Int, to out: inout [UInt8]) {
    let item = items[index]
    bytes.withUnsafeBufferPointer {
      out.append(contentsOf: UnsafeBufferPointer(rebasing: $0[item.start..<item.end]))
    }
    guard let kind = item.kind else { return }
    // A single-value container has no head of its own: only its value is written. Containers with
    // at most one child need no sorting either.
    guard item.count > 1, kind != .simple else {
      if kind != .simple || item.count == 0 {
        out.append(kind == .list ? .list : .map, UInt64(item.count))
      }
      return item.count > 0 ? write(item.last, to: &out) : ()
    }
    var children = [Int](repeating: item.last, count: item.count)
    for place in (1..<item.count).reversed() {
      children[place - 1] = items[children[place]].previous
    }
    if kind == .map {
      children.sort { compareKeys($0, $1) < 0 }
      // If a key was encoded more than once, keep only its last value.
      for place in (1..<item.count).reversed()
      where compareKeys(children[place - 1], children[place]) == 0 {
        children.remove(at: place - 1)
      }
    }
    out.append(kind, UInt64(children.count))
    guard item.group > 0 else {
      for child in children { write(child, to: &out) }
      return
    }
    let elements = stride(from: 0, to: item.count, by: Int(item.group)).map { first in
      children[first...].prefix(Int(item.group)).reduce(into: []) { write($1, to: &$0) }
    }
    for element in elements.sorted(by: { compare($0[...], $1[...]) < 0 }) { out += element }
  }
}

/// Encodes one item.
struct CBOREncoder: Encoder {
  private let output: CBOROutput
  private let index: Int
  private let depth: Int

  static func encode<Value: Encodable>(_ value: Value, depth: Int = 0) throws -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(
      24 + (Value.self == [UInt8].self ? unsafeBitCast(value, to: [UInt8].self).count : 0))
    if try !bytes.append(scalar: value) {
      let output = CBOROutput()
      try Self(output: output, index: 0, depth: depth + 1).fill(with: value)
      bytes.reserveCapacity(output.bytes.count + 2 * output.items.count)
      output.write(0, to: &bytes)
    }
    try CBOR.checkTexts(in: bytes)
    return bytes
  }

  private func fill<Value: Encodable>(with value: Value) throws {
    try value.encode(to: self)
    guard output.items[index].kind == .list, let type = Value.self as? any Unordered.Type else {
      return
    }
    output.items[index].group = type.partsPerElement
  }

  private func add(_ value: some Encodable, for key: String?) throws {
    guard depth < CBOR.depthLimit else { throw FormatError.tooDeep }
    let child = output.add(key, to: index)
    guard try output.bytes.append(scalar: value) else {
      return try Self(output: output, index: child, depth: depth + 1).fill(with: value)
    }
    output.items[child].kind = nil
    output.items[child].end = output.bytes.count
  }

  /// Returns an encoder for a nested container. If this key already has a container, the encoder
  /// continues that container instead of replacing it.
  private func nested(for key: String?) -> CBOREncoder {
    var child = output.add(key, to: index)
    var earlier = key == nil ? 0 : output.items[child].previous
    while earlier != 0, output.compareKeys(earlier, child) != 0 {
      earlier = output.items[earlier].previous
    }
    if earlier != 0, output.items[earlier].kind != nil {
      output.items[index].count -= 1
      output.items[index].last = output.items[child].previous
      child = earlier
    }
    return Self(output: output, index: child, depth: depth + 1)
  }

  private func become(_ kind: CBOR.Kind) -> CBOREncoder {
    if output.items[index].kind != kind {
      output.items[index].kind = kind
      output.items[index].count = 0
      output.items[index].last = 0
    }
    return self
  }

  // MARK: Containers

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    KeyedEncodingContainer(Keyed(encoder: become(.map)))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer { Unkeyed(encoder: become(.list)) }

  func singleValueContainer() -> any SingleValueEncodingContainer {
    Unkeyed(encoder: become(.simple))
  }

  private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let encoder: CBOREncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) throws { try encoder.add(Bool?.none, for: key.stringValue) }

    // `Codable`'s default implementations for 128-bit integers would throw.
    func encode(_ n: Int128, forKey key: Key) throws { try encoder.add(n, for: key.stringValue) }
    func encode(_ n: UInt128, forKey key: Key) throws { try encoder.add(n, for: key.stringValue) }

    func encode(_ value: some Encodable, forKey key: Key) throws {
      try encoder.add(value, for: key.stringValue)
    }

    func nestedContainer<Inner>(
      keyedBy type: Inner.Type, forKey key: Key
    ) -> KeyedEncodingContainer<Inner> {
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
    var count: Int { encoder.output.items[encoder.index].count }

    func encodeNil() throws { try encoder.add(Bool?.none, for: nil) }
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

/// A collection whose `Codable` form lists its elements in hash order, which differs between
/// processes. The encoder must sort them. An element is one item in a set, and two (key and value)
/// in a dictionary.
private protocol Unordered { static var partsPerElement: UInt8 { get } }

extension Set: Unordered { fileprivate static var partsPerElement: UInt8 { 1 } }

extension Dictionary: Unordered { fileprivate static var partsPerElement: UInt8 { 2 } }

extension FormatError {
  static var tooDeep: Self { .invalid("a value that is nested this deeply") }
}
