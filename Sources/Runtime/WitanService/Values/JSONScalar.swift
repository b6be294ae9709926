import Witan
import WitanFoundation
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

/// JavaScript reads each number as a `Double`, which holds whole numbers exactly up to this one.
private let largestExactNumber: UInt64 = 1 << 53 - 1

/// Types of more than 64 bits are strings of digits, and so are larger numbers of other types.
extension JSONScalar where Self: FixedWidthInteger {
  init?(json: JSON) {
    switch json {
    case .integer(let number): self.init(exactly: number)
    case .unsigned(let number): self.init(exactly: number)
    // JSON has one type of number, so 2.0 and 1e1 are whole numbers too.
    case .number(let number) where number.magnitude <= Double(largestExactNumber):
      self.init(exactly: number)
    case .string(let digits) where Self.bitWidth >= 64: self.init(digits)
    default: return nil
    }
  }

  var json: JSON {
    Self.bitWidth > 64 || magnitude > largestExactNumber ? .string(String(self)) : .count(self)
  }

  static var schema: JSON {
    guard bitWidth <= 64 else { return ["type": "string", "pattern": "^-?[0-9]+$"] }
    guard bitWidth == 64 else {
      return ["type": "integer", "minimum": min.json, "maximum": max.json]
    }
    return [
      "type": ["integer", "string"], "minimum": .count(min), "maximum": .count(max),
      "pattern": isSigned ? "^-?[0-9]+$" : "^[0-9]+$",
    ]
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

extension Schema {
  /// The mark tells bytes from texts. They are hexadecimal in JSON, but a gateway takes them as they
  /// are.
  fileprivate var jsonOfBytes: JSON {
    .object(json.members + [JSON.Member(key: "contentEncoding", value: "base16")])
  }
}

extension [UInt8]: JSONScalar {
  init?(json: JSON) {
    guard let bytes = json.bytes else { return nil }
    self = bytes
  }

  var json: JSON { .string(Hex.encode(self)) }
  static let schema = Schema.encoded.jsonOfBytes
  static let expectation = Schema.encoded.words
  static let samples: [Self] = [Self(repeating: 0, count: 32), []]
}

extension JSONScalar where Self: FixedBytes {
  init?(json: JSON) { self.init(bytes: json.bytes ?? []) }

  var json: JSON { .string(hex) }
  static var schema: JSON { Schema.hex(bytes: byteCount).jsonOfBytes }
  static var expectation: String { Schema.hex(bytes: byteCount).words }
  static var samples: [Self] {
    [Self(bytes: [UInt8](repeating: 0, count: byteCount))].compactMap(\.self)
  }
}

extension Digest: JSONScalar {}
extension PublicKey: JSONScalar {}
extension Signature: JSONScalar {}

extension Duration: JSONScalar {
  init?(json: JSON) {
    guard
      let seconds = Int64(json: json).map(Seconds.whole) ?? json.real.map(Seconds.real)
        ?? json.string.map(Seconds.text)
    else { return nil }
    self.init(seconds)
  }

  var json: JSON {
    switch inSeconds {
    case .whole(let count): count.json
    case .real(let number): .number(number)
    case .text(let text): .string(text)
    }
  }

  static let schema: JSON = [
    "anyOf": [["type": "number"], Decimal.schema],
    "description": "seconds; a string only if a number can't have them exactly",
  ]
  static let expectation = "a number of seconds"
  static let samples = [Duration.seconds(1)]
}

extension Timestamp: JSONScalar {
  init?(json: JSON) {
    guard let micros = UInt64(json: json) else { return nil }
    self.init(micros)
  }

  var json: JSON { rawValue.json }
  static let schema: JSON = [
    "type": ["integer", "string"], "minimum": 0, "description": "microseconds since 1970",
  ]
  static let expectation = "a number of microseconds since 1970"
  static let samples = [Timestamp(1)]
}

/// Foundation's types have the same form as in CBOR.
extension JSONScalar where Self: StoredAsScalar, Stored: JSONScalar {
  init?(json: JSON) {
    guard let stored = Stored(json: json) else { return nil }
    self.init(stored: stored)
  }

  var json: JSON { stored?.json ?? .null }
}

extension Data: JSONScalar {
  static let schema = [UInt8].schema
  static let expectation = [UInt8].expectation
  static let samples = [UInt8].samples.map { Data($0) }
}

extension UUID: JSONScalar {
  static let schema: JSON = ["type": "string", "format": "uuid"]
  static let expectation = #"a UUID, like "123e4567-e89b-42d3-a456-426614174000""#
  static let samples = [UUID(stored: "00000000-0000-4000-8000-000000000000")].compactMap(\.self)
}

extension Date: JSONScalar {
  static let schema: JSON = ["type": "string", "format": "date-time", "pattern": "Z$"]
  static let expectation = #"a time in UTC, like "2030-01-31T12:00:00Z""#
  static let samples = [Date(timeIntervalSince1970: 1)]
}

extension Decimal: JSONScalar {
  static let schema: JSON = ["type": "string", "pattern": "^-?[0-9]+([.][0-9]+)?$"]
  static let expectation = #"a decimal number in a string, like "9.95""#
  static let samples: [Decimal] = [1, 0]
}
