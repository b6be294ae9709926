import Witan
import WitanText

/// A type that is a single value in JSON. Each says here how it is read, written and described.
protocol JSONScalar {
  /// Nil if the value has another type, or is out of range.
  init?(json: JSON)
  var json: JSON { get }
  static var schema: JSON { get }
  /// The valid values in words.
  static var expectation: String { get }
  /// Values to offer a type that checks what it decodes.
  static var samples: [Self] { get }
}

/// Numbers beyond 64 bits are strings of digits.
extension JSONScalar where Self: FixedWidthInteger {
  init?(json: JSON) {
    switch json {
    case .integer(let number): self.init(exactly: number)
    case .unsigned(let number): self.init(exactly: number)
    case .string(let digits) where Self.bitWidth > 64: self.init(digits)
    default: return nil
    }
  }

  var json: JSON { Self.bitWidth > 64 ? .string(String(self)) : .count(self) }

  static var schema: JSON {
    guard bitWidth <= 64 else { return ["type": "string", "pattern": "^-?[0-9]+$"] }
    return ["type": "integer", "minimum": min.json, "maximum": max.json]
  }

  static var expectation: String { "a whole number from \(min) to \(max)" }
  static var samples: [Self] { [1, 0, 100] }
}

extension Int: JSONScalar {}
extension Int8: JSONScalar {}
extension Int16: JSONScalar {}
extension Int32: JSONScalar {}
extension Int64: JSONScalar {}
extension Int128: JSONScalar {}
extension UInt: JSONScalar {}
extension UInt8: JSONScalar {}
extension UInt16: JSONScalar {}
extension UInt32: JSONScalar {}
extension UInt64: JSONScalar {}
extension UInt128: JSONScalar {}

extension JSONScalar where Self: BinaryFloatingPoint {
  init?(json: JSON) {
    guard let number = json.real, Self(number).isFinite else { return nil }
    self.init(number)
  }

  var json: JSON { .number(Double(self)) }
  static var schema: JSON { ["type": "number"] }
  static var expectation: String { "a number" }
  static var samples: [Self] { [1, 0] }
}

extension Double: JSONScalar {}
extension Float: JSONScalar {}

extension Bool: JSONScalar {
  init?(json: JSON) {
    guard let truth = json.bool else { return nil }
    self = truth
  }

  var json: JSON { .bool(self) }
  static let schema: JSON = ["type": "boolean"]
  static let expectation = "true or false"
  static let samples = [false, true]
}

extension String: JSONScalar {
  init?(json: JSON) {
    guard let text = json.string else { return nil }
    self = text
  }

  var json: JSON { .string(self) }
  static let schema: JSON = ["type": "string"]
  static let expectation = "a string"
  static let samples = ["a", "00000000-0000-4000-8000-000000000000", "1.0.0", "a@example.org"]
}

extension [UInt8]: JSONScalar {
  init?(json: JSON) {
    guard let bytes = json.bytes else { return nil }
    self = bytes
  }

  var json: JSON { .string(Hex.encode(self)) }
  static let schema = Schema.encoded.json
  static let expectation = Schema.encoded.words
  static let samples: [Self] = [Self(repeating: 0, count: 32), []]
}

extension JSONScalar where Self: FixedBytes {
  init?(json: JSON) { self.init(bytes: json.bytes ?? []) }

  var json: JSON { .string(hex) }
  static var schema: JSON { Schema.hex(bytes: byteCount).json }
  static var expectation: String { Schema.hex(bytes: byteCount).words }
  static var samples: [Self] {
    [Self(bytes: [UInt8](repeating: 0, count: byteCount))].compactMap(\.self)
  }
}

extension Digest: JSONScalar {}
extension PublicKey: JSONScalar {}
extension Signature: JSONScalar {}

/// Its own encoding is a number of attoseconds in two halves, which no person can write.
extension Duration: JSONScalar {
  init?(json: JSON) {
    if let whole = Int64(json: json) {
      self = .seconds(whole)
    } else if let seconds = json.real, let micros = Int64(exactly: (seconds * 1e6).rounded()) {
      self = .microseconds(micros)
    } else {
      return nil
    }
  }

  var json: JSON {
    // `components` traps for the longest durations.
    let (whole, rest) = attoseconds.quotientAndRemainder(dividingBy: 1_000_000_000_000_000_000)
    guard rest == 0, let seconds = Int64(exactly: whole) else {
      return .number(Double(attoseconds) / 1e18)
    }
    return .integer(seconds)
  }

  static let schema: JSON = ["type": "number", "description": "seconds"]
  static let expectation = "a number of seconds"
  static let samples = [Duration.seconds(1)]
}

extension Timestamp: JSONScalar {
  init?(json: JSON) {
    guard let micros = json.unsigned else { return nil }
    self.init(micros)
  }

  var json: JSON { .unsigned(rawValue) }
  static let schema: JSON = [
    "type": "integer", "minimum": 0, "description": "microseconds since 1970",
  ]
  static let expectation = "a number of microseconds since 1970"
  static let samples = [Timestamp(1)]
}
