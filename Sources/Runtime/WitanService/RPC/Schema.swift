import WitanCrypto
import WitanText

/// The shape of a JSON value. It checks parameters, and describes them and results in OpenRPC.
///
/// ```swift
/// let peers: Schema = [["replica": .count, "address": .optional(.text)]]
/// ```
public indirect enum Schema: Sendable {
  case any
  case flag
  case integer(ClosedRange<UInt64>)
  case number
  case text
  /// Bytes as hexadecimal digits after `0x`, which parameters may omit.
  case hex(bytes: Int?)
  case optional(Schema)
  case list(Schema)
  /// An object with exactly these members.
  case object([(key: String, value: Schema)])
  /// A JSON Schema that only describes a value. The method has to check it.
  case described(JSON)

  /// A definition of the application's JSON Schema.
  static func reference(_ name: String) -> Schema { described(["$ref": "#/$defs/\(name)"]) }

  public static let count = integer(0...UInt64.max)
  /// A digest or a public key.
  public static let digest = hex(bytes: 32)
  /// A value in Witan's binary encoding.
  public static let encoded = hex(bytes: nil)

  package func accepts(_ value: JSON) -> Bool {
    switch self {
    case .any, .described: true
    case .flag: value.bool != nil
    case .integer(let range): value.unsigned.map(range.contains) ?? false
    case .number: value.real != nil
    case .text: value.string != nil
    case .hex(let count): value.bytes.map { $0.count == count ?? $0.count } ?? false
    case .optional(let schema): value == .null || schema.accepts(value)
    case .list(let schema): value.array?.allSatisfy(schema.accepts) ?? false
    case .object(let members):
      value.members.count == members.count
        && members.allSatisfy { value[$0.key].map($0.value.accepts) ?? false }
    }
  }

  /// The expected value, for error messages.
  var words: String {
    switch self {
    case .any, .described: "a value"
    case .flag: "true or false"
    case .integer(let range): "a whole number from \(range.lowerBound) to \(range.upperBound)"
    case .number: "a number"
    case .text: "a string"
    case .hex(let count): "a string of \(count.map { "\(2 * $0) " } ?? "")hexadecimal digits"
    case .optional(let schema): schema.words
    case .list(let schema): "a list, each entry \(schema.words)"
    case .object(let members): "an object with \(members.map(\.key).listed(by: "and"))"
    }
  }

  /// The schema in JSON Schema.
  var json: JSON {
    switch self {
    case .any: [:]
    case .described(let schema): schema
    case .flag: ["type": "boolean"]
    case .integer(let range):
      [
        "type": "integer", "minimum": .unsigned(range.lowerBound),
        "maximum": .unsigned(range.upperBound),
      ]
    case .number: ["type": "number"]
    case .text: ["type": "string"]
    case .hex(let count):
      ["type": "string", "pattern": "^(0x)?([0-9a-fA-F]{2})\(count.map { "{\($0)}" } ?? "*")$"]
    case .optional(let schema): ["oneOf": [schema.json, ["type": "null"]]]
    case .list(let schema): ["type": "array", "items": schema.json]
    case .object(let members):
      [
        "type": "object", "required": .strings(members.map(\.key)), "additionalProperties": false,
        "properties": .object(members.map { JSON.Member(key: $0.key, value: $0.value.json) }),
      ]
    }
  }
}

extension Schema: ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral {
  public init(arrayLiteral elements: Schema...) { self = .list(elements.first ?? .any) }

  public init(dictionaryLiteral members: (String, Schema)...) {
    self = .object(members.map { (key: $0.0, value: $0.1) })
  }
}

extension JSON {
  public static func hex(_ bytes: [UInt8]) -> JSON { .string("0x" + Hex.encode(bytes)) }

  /// The bytes of a string of hexadecimal digits, with or without `0x`.
  public var bytes: [UInt8]? { string.flatMap { Hex.decode($0.trimmingPrefix("0x")) } }
}
