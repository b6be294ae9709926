// Start here. This folder turns an application's Swift values into bytes that are the same on all
// replicas: deterministic CBOR (RFC 8949 §4.2) for commands, replies, events and rows, and an
// order-preserving encoding for the keys of tables. The PBFT papers don't cover encodings. This
// file has the entry points, and the parser for the heads of CBOR items.
//
// Read the other files in this order:
//
// 1. `Codable` support: `CBOREncoder` (sorts fields, sets and dictionaries), `CBORDecoder`,
//    `CBORScalar` (numbers, strings and bytes), `CBOR+Text` (rejects strings that are slow to
//    compare).
// 2. Types with a special form: `CodableAsBytes` (types with their own binary encoding),
//    `StoredAsScalar` (Foundation's types), `Duration+Seconds` (durations as seconds).
// 3. Keys of tables: `OrderedKey` (bytes that sort like the values).

/// The encoding of commands, replies, events and rows: deterministic CBOR (RFC 8949 §4.2) for any
/// `Codable` type.
///
/// Equal sets and dictionaries have equal bytes, because their elements are sorted. Fields and
/// cases are stored by name, so that a later version can add cases and optional fields.
/// Floating-point numbers always have 64 bits, and there is one NaN.
///
/// Decoding takes time and memory in proportion to the number of bytes, even for malicious input.
/// To guarantee that, a string may have at most 64 successive combining marks.
public enum CBOR {
  /// The maximum depth of nested values.
  public static let depthLimit = 64

  public static func encode(_ value: some Encodable) throws -> [UInt8] {
    try CBOREncoder.encode(value)
  }

  public static func decode<Value: Decodable>(
    _ type: Value.Type = Value.self, from bytes: [UInt8]
  ) throws -> Value {
    try CBORInput(bytes).decode(type)
  }

  /// Like `decode`, but refuses anything that the type doesn't read. For an unknown field, an
  /// unknown case or a second case, throws ``AbortError/unexpected(name:)``.
  ///
  /// Replicas decode commands this way. A misspelt field would otherwise be dropped without notice.
  public static func decodeStrictly<Value: Decodable>(
    _ type: Value.Type = Value.self, from bytes: [UInt8]
  ) throws -> Value {
    let input = CBORInput(bytes)
    let kind = try input.head(at: 0).kind
    guard kind == .map || kind == .list else { return try input.decode(type) }
    input.isRead = [true] + repeatElement(false, count: bytes.count)
    let value: Value
    do { value = try input.decode(type) } catch {
      throw input.surplusCase.map(input.unexpected) ?? error
    }
    try input.expectAllRead()
    return value
  }

  /// The number of values in these bytes, including lists and maps themselves but not the keys of
  /// maps. Even for invalid input, the result is at most the number of bytes.
  package static func countItems(in bytes: [UInt8]) -> Int {
    var items = 0
    var offset = 0
    while offset < bytes.count {
      let kind = Kind(rawValue: bytes[offset] >> 5)
      let short = Int(bytes[offset] & 31)
      let width = short < 24 ? 0 : 1 << min(short - 24, 3)
      guard width < bytes.count - offset else { break }
      offset += 1 + width
      items += 1
      guard kind == .bytes || kind == .text || kind == .map else { continue }
      let argument = (offset - width..<offset).reduce(UInt64(width == 0 ? short : 0)) {
        $0 << 8 | UInt64(bytes[$1])
      }
      // Stop at a length that exceeds the remaining input. The decoder rejects such input before it
      // does any other work, so the rest needn't be counted.
      guard argument <= UInt64(bytes.count - offset) else { break }
      if kind == .map { items -= Int(argument) } else { offset += Int(argument) }
    }
    return max(0, items)
  }

  /// The major type of an item.
  package enum Kind: UInt8 { case unsigned, negative, bytes, text, list, map, tag, simple }

  static let null: UInt8 = 0xF6
  static let double: UInt8 = 0xFB
}

extension [UInt8] {
  /// Appends the head of a CBOR item, that is its major type and its argument (a value or a
  /// length), in the shortest form.
  package mutating func append(_ kind: CBOR.Kind, _ argument: UInt64) {
    guard argument >= 24 else { return append(kind.rawValue << 5 | UInt8(argument)) }
    let width: UInt8 = argument < 1 << 8 ? 0 : argument < 1 << 16 ? 1 : argument < 1 << 32 ? 2 : 3
    append(kind.rawValue << 5 | (24 + width))
    append(bigEndian: argument, count: 1 << Int(width))
  }

  mutating func append(bigEndian number: UInt64, count: Int) {
    Swift.withUnsafeBytes(of: number.bigEndian) {
      append(contentsOf: UnsafeRawBufferPointer(rebasing: $0[(8 - count)...]))
    }
  }

  mutating func append(byteString bytes: [UInt8]) {
    append(.bytes, UInt64(bytes.count))
    append(contentsOf: bytes)
  }
}

/// Bytes that are being decoded.
package final class CBORInput {
  let bytes: [UInt8]
  /// The number of items and bytes that may still be read. A type that tries alternatives at each
  /// level could otherwise need exponential time.
  @exclusivity(unchecked) private var budget: Int
  /// The byte ranges of the keys of all maps that were opened so far. Each value begins where its
  /// key ends.
  @exclusivity(unchecked) var names: [Range<Int>] = []

  /// For each byte offset, whether the decoded type has read the item that begins there. Strict
  /// decoding uses this to find unknown fields. Empty unless decoding is strict.
  @exclusivity(unchecked) var isRead: [Bool] = []
  /// In strict decoding, the bytes of the map key to report as unexpected if decoding fails next.
  /// An enumeration lists a map's keys, and then throws unless there is exactly one known case, but
  /// its error doesn't name the wrong key.
  @exclusivity(unchecked) var surplusCase: Range<Int>?

  package init(_ bytes: [UInt8]) {
    self.bytes = bytes
    budget = 1_024 + 2 * CBOR.depthLimit * bytes.count
  }

  fileprivate func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    let end = try end(ofItemAt: 0)
    guard end == bytes.count else { throw FormatError.trailingBytes(bytes.count - end) }
    try CBOR.checkTexts(in: bytes)
    return try CBORDecoder(input: self, offset: 0, depth: 0).decode(type)
  }

  func markRead(_ offset: Int) {
    guard !isRead.isEmpty else { return }
    isRead[offset] = true
    surplusCase = nil
  }

  /// Throws if the input has an item that the decoded type hasn't read, such as an unknown field.
  /// The keys of maps aren't marked as read, so a key is checked through the value that follows it.
  fileprivate func expectAllRead() throws {
    var open = [(isMap: false, left: UInt64(1))]
    var offset = 0
    while let (isMap, left) = open.popLast() {
      guard left > 0 else { continue }
      open.append((isMap, left - 1))
      if isMap {
        let key = try head(at: offset)
        guard key.kind == .text else { throw FormatError.invalid("a key") }
        offset = key.end + Int(key.argument)
        guard isRead[offset] else { throw unexpected(key.end..<offset) }
      }
      guard isRead[offset] else { throw FormatError.invalid("a list with further elements") }
      let (kind, argument, end) = try head(at: offset)
      offset = end + (kind == .bytes || kind == .text ? Int(argument) : 0)
      if kind == .map || kind == .list { open.append((kind == .map, argument)) }
    }
  }

  fileprivate func unexpected(_ key: Range<Int>) -> any Error {
    AbortError.unexpected(name: String(decoding: bytes[key].prefix(64), as: UTF8.self))
  }

  func charge(_ work: Int) throws {
    budget -= work
    guard budget >= 0 else { throw FormatError.invalid("a value that takes this long to decode") }
  }

  /// Parses the head of the item at an offset: its major type, its argument, and the offset after
  /// the head. If the argument is a length, this checks that at least as many bytes follow.
  @inline(__always)
  package func head(at offset: Int) throws -> (kind: CBOR.Kind, argument: UInt64, end: Int) {
    try charge(1)
    guard offset < bytes.count else { throw FormatError.truncated }
    let first = bytes[offset]
    let kind = CBOR.Kind(rawValue: first >> 5) ?? .tag
    let short = first & 31
    guard kind != .tag, short < 28, kind != .simple || short == 27 || (short > 19 && short < 23)
    else { throw FormatError.unknownTag(first, of: "value") }
    var argument = UInt64(short)
    var end = offset + 1
    if short >= 24 {
      let count = 1 << Int(short - 24)
      guard count <= bytes.count - end else { throw FormatError.truncated }
      argument = (end..<end + count).reduce(0) { $0 << 8 | UInt64(bytes[$1]) }
      end += count
      guard kind == .simple || argument >= max(24, 1 << UInt64(4 * count)) else {
        throw FormatError.notCanonical("a number")
      }
    }
    switch kind {
    case .bytes, .text, .list, .map:
      guard argument <= UInt64(bytes.count - end) else { throw FormatError.truncated }
    default: break
    }
    return (kind, argument, end)
  }

  func end(ofItemAt start: Int) throws -> Int {
    var offset = start
    var open = 1
    while open > 0 {
      let (kind, argument, end) = try head(at: offset)
      offset = end
      open -= 1
      switch kind {
      case .bytes, .text: offset += Int(argument)
      case .list: open += Int(argument)
      case .map: open += 2 * Int(argument)
      default: break
      }
    }
    return offset
  }
}
