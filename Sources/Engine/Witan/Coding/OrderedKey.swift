/// A type that can be the key of a ``Table``, or an indexed field. Rows are stored in the order of
/// their keys, so that ranges of keys can be read.
///
/// Numbers, `Bool`, times, `Duration`, strings (by their UTF-8 bytes), bytes, public keys, digests
/// and ``Pair``s of keys conform. With `WitanClient` or `WitanTesting`, so do `UUID`, `Date`,
/// `Data` and `Decimal`. A type whose raw value is a key only has to declare this conformance, and
/// is then ordered by that value. For a key of several fields, use a ``Pair``.
public protocol OrderedKey: Codable {
  /// Appends the key's encoding. Encodings must sort like their keys, and none may be a prefix of
  /// another key's encoding.
  func append(toKey bytes: inout [UInt8])
  /// Decodes a key from the front of `bytes`, and removes the bytes that it has read.
  init(key bytes: inout ArraySlice<UInt8>) throws
}

/// A key of two parts. Rows with the same first part are neighbours: `table[first: owner]`.
public struct Pair<First: OrderedKey, Second: OrderedKey>: OrderedKey {
  public var first: First
  public var second: Second

  public init(_ first: First, _ second: Second) {
    self.first = first
    self.second = second
  }

  public func append(toKey bytes: inout [UInt8]) {
    first.append(toKey: &bytes)
    second.append(toKey: &bytes)
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    first = try First(key: &bytes)
    second = try Second(key: &bytes)
  }
}

extension Pair: Sendable where First: Sendable, Second: Sendable {}
extension Pair: Equatable where First: Equatable, Second: Equatable {}
extension Pair: Hashable where First: Hashable, Second: Hashable {}

extension [UInt8] {
  package func appending(key: some OrderedKey) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(count + 40)
    bytes.append(contentsOf: self)
    key.append(toKey: &bytes)
    return bytes
  }
}

extension ArraySlice<UInt8> {
  package mutating func take(_ length: Int) throws -> [UInt8] {
    guard length <= count else { throw FormatError.truncated }
    defer { removeFirst(length) }
    return Array(prefix(length))
  }
}

extension OrderedKey where Self: FixedWidthInteger {
  public func append(toKey bytes: inout [UInt8]) {
    withUnsafeBytes(of: (self ^ .min).bigEndian) { bytes.append(contentsOf: $0) }
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    guard !bytes.isEmpty else {
      throw EmptyKeyError(
        type: Self.self, form: .named("\(Self.isSigned ? "i" : "u")\(Self.bitWidth)"))
    }
    let raw = try bytes.take(Self.bitWidth / 8).withUnsafeBytes { $0.loadUnaligned(as: Self.self) }
    self = Self(bigEndian: raw) ^ .min
  }
}

extension OrderedKey where Self: RawRepresentable, RawValue: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) { rawValue.append(toKey: &bytes) }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    guard !bytes.isEmpty else {
      throw EmptyKeyError(type: Self.self, form: KeyForm(of: RawValue.self))
    }
    guard let key = try Self(rawValue: RawValue(key: &bytes)) else {
      throw FormatError.invalid("key")
    }
    self = key
  }
}

extension OrderedKey where Self: FixedBytes & Canonical {
  public func append(toKey bytes: inout [UInt8]) { withBytes { bytes.append(contentsOf: $0) } }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    guard !bytes.isEmpty else {
      throw EmptyKeyError(type: Self.self, form: .named("bytes\(Self.byteCount)"))
    }
    try self.init(decoding: bytes.take(Self.byteCount))
  }
}

extension Digest: OrderedKey {}
extension PublicKey: OrderedKey {}

/// A byte array is encoded with a terminating zero byte. To keep that unambiguous and preserve the
/// order, a byte 0 in the array is escaped as the bytes 1 1, and a byte 1 as the bytes 1 2.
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

/// `Done` serves as the key of a single ``Row`` that belongs to no table.
extension Done: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) { bytes.append(0xA0) }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    guard bytes.popFirst() == 0xA0 else { throw FormatError.invalid("key") }
  }
}

extension Bool: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) { bytes.append(self ? 1 : 0) }
  public init(key bytes: inout ArraySlice<UInt8>) throws { self = try UInt8(key: &bytes) != 0 }
}

extension Duration: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) { attoseconds.append(toKey: &bytes) }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    try self.init(attoseconds: Int128(key: &bytes))
  }
}

/// Positive and negative zero are the same key. All NaNs are also one key, which sorts last.
extension Double: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) {
    let bits = (isNaN ? Self.nan : isZero ? 0 : self).bitPattern
    (bits >> 63 == 0 ? bits | 1 << 63 : ~bits).append(toKey: &bytes)
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    let bits = try UInt64(key: &bytes)
    self.init(bitPattern: bits >> 63 == 0 ? ~bits : bits ^ 1 << 63)
  }
}
