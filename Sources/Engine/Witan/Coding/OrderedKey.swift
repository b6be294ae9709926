/// A key whose rows are stored in its own order, so that a ``Table`` has ranges of it: integers,
/// times, strings (by their UTF-8 bytes), bytes, public keys, digests, and ``Pair``s of them.
///
/// A type whose raw value is such a key only has to declare this conformance.
public protocol OrderedKey: Codable {
  /// Appends bytes that sort like the key, and aren't the beginning of those of another key.
  func append(toKey bytes: inout [UInt8])
  /// Removes those bytes from the front.
  init(key bytes: inout ArraySlice<UInt8>) throws
}

/// A key of two parts. Rows with the same first part are neighbours: `table[first: owner]`.
public struct Pair<First: Codable, Second: Codable>: OrderedKey {
  public var first: First
  public var second: Second

  public init(_ first: First, _ second: Second) {
    self.first = first
    self.second = second
  }

  public func append(toKey bytes: inout [UInt8]) {
    bytes.append(key: first)
    bytes.append(key: second)
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    first = try bytes.removeKey()
    second = try bytes.removeKey()
  }
}

extension Pair: Sendable where First: Sendable, Second: Sendable {}
extension Pair: Equatable where First: Equatable, Second: Equatable {}
extension Pair: Hashable where First: Hashable, Second: Hashable {}

extension [UInt8] {
  package func appending(key: some Codable) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(count + 40)
    bytes.append(contentsOf: self)
    bytes.append(key: key)
    return bytes
  }

  /// Other keys are stored as CBOR. One that can't be encoded counts as too long.
  mutating func append<Key: Codable>(key: Key) {
    func open<Ordered: OrderedKey>(_ type: Ordered.Type) {
      unsafeBitCast(key, to: type).append(toKey: &self)
    }
    if Key.self == PublicKey.self { return open(PublicKey.self) }
    if Key.self == [UInt8].self { return open([UInt8].self) }
    if Key.self == String.self { return open(String.self) }
    if Key.self == UInt64.self { return open(UInt64.self) }
    if Key.self == Int.self { return open(Int.self) }
    if let type = Key.self as? any OrderedKey.Type { return open(type) }
    self += (try? CBOR.encode(key)) ?? Self(repeating: 0, count: StateMap.keyLimit)
  }
}

extension ArraySlice<UInt8> {
  package mutating func removeKey<Key: Codable>(_ type: Key.Type = Key.self) throws -> Key {
    if let type = type as? any OrderedKey.Type, let key = try type.init(key: &self) as? Key {
      return key
    }
    return try CBOR.decode(from: take(CBORInput(Array(self)).end(ofItemAt: 0)))
  }

  fileprivate mutating func take(_ length: Int) throws -> [UInt8] {
    guard length <= count else { throw Malformed.truncated }
    defer { removeFirst(length) }
    return Array(prefix(length))
  }
}

extension OrderedKey where Self: FixedWidthInteger {
  public func append(toKey bytes: inout [UInt8]) {
    withUnsafeBytes(of: (self ^ .min).bigEndian) { bytes.append(contentsOf: $0) }
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    let raw = try bytes.take(Self.bitWidth / 8).withUnsafeBytes { $0.loadUnaligned(as: Self.self) }
    self = Self(bigEndian: raw) ^ .min
  }
}

extension OrderedKey where Self: RawRepresentable, RawValue: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) { rawValue.append(toKey: &bytes) }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    guard let key = try Self(rawValue: RawValue(key: &bytes)) else {
      throw Malformed.invalid("key")
    }
    self = key
  }
}

extension OrderedKey where Self: FixedBytes & Canonical {
  public func append(toKey bytes: inout [UInt8]) { withBytes { bytes.append(contentsOf: $0) } }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    try self.init(decoding: bytes.take(Self.byteCount))
  }
}

extension Digest: OrderedKey {}
extension PublicKey: OrderedKey {}

/// A zero ends the bytes. Zeros and ones among them are written as 1 1 and 1 2.
extension [UInt8]: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) {
    if contains(where: { $0 < 2 }) {
      for byte in self { if byte < 2 { bytes += [1, byte + 1] } else { bytes.append(byte) } }
    } else {
      bytes += self
    }
    bytes.append(0)
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    self = []
    while let byte = bytes.popFirst(), byte != 0 {
      append(byte == 1 ? try bytes.take(1)[0] &- 1 : byte)
    }
  }
}

extension String: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) { Array(utf8).append(toKey: &bytes) }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    self.init(decoding: try [UInt8](key: &bytes), as: UTF8.self)
  }
}
