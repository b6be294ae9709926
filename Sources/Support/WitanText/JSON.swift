/// A JSON value. Objects keep the order of their keys, so that equal values have equal texts.
public enum JSON: Hashable, Sendable {
  case null
  case bool(Bool)
  case integer(Int64)
  case unsigned(UInt64)
  /// Written as `null` unless it is finite.
  case number(Double)
  case string(String)
  case array([JSON])
  case object([Member])

  public struct Member: Hashable, Sendable {
    public var key: String
    public var value: JSON

    public init(key: String, value: JSON) {
      self.key = key
      self.value = value
    }
  }

  /// `null` if there is no value.
  public static func optional<Value>(_ value: Value?, _ make: (Value) -> JSON) -> JSON {
    value.map(make) ?? .null
  }

  /// The JSON text without spaces.
  public var text: String {
    // Appending to a string takes several times as long as appending to an array.
    var bytes: [UInt8] = []
    bytes.reserveCapacity(512)
    write(to: &bytes)
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The JSON text with indentation. Short values are on one line.
  package func lines(indent: Int = 0) -> String {
    let short = text
    let margin = String(repeating: " ", count: indent)
    switch self {
    case .object(let members) where short.count + indent > 80 || indent == 0 && !members.isEmpty:
      let lines = members.map {
        "\(margin)  \(JSON.string($0.key).text): \($0.value.lines(indent: indent + 2))"
      }
      return "{\n\(lines.joined(separator: ",\n"))\n\(margin)}"
    case .array(let values) where short.count + indent > 80:
      let lines = values.map { "\(margin)  \($0.lines(indent: indent + 2))" }
      return "[\n\(lines.joined(separator: ",\n"))\n\(margin)]"
    default: return short
    }
  }

  private func write(to result: inout [UInt8]) {
    func add(_ text: String) {
      var text = text
      text.withUTF8 { result += $0 }
    }
    switch self {
    case .null: add("null")
    case .bool(let value): add(value ? "true" : "false")
    case .integer(let value): add(String(value))
    case .unsigned(let value): add(String(value))
    // Adding zero turns -0 into 0.
    case .number(let value): add(value.isFinite ? (value + 0).shortDescription : "null")
    case .string(let value): Self.write(value, to: &result)
    case .array(let values):
      result.append(UInt8(ascii: "["))
      for (index, value) in values.enumerated() {
        if index > 0 { result.append(UInt8(ascii: ",")) }
        value.write(to: &result)
      }
      result.append(UInt8(ascii: "]"))
    case .object(let members):
      result.append(UInt8(ascii: "{"))
      for (index, member) in members.enumerated() {
        if index > 0 { result.append(UInt8(ascii: ",")) }
        Self.write(member.key, to: &result)
        result.append(UInt8(ascii: ":"))
        member.value.write(to: &result)
      }
      result.append(UInt8(ascii: "}"))
    }
  }

  private static func write(_ text: String, to result: inout [UInt8]) {
    var text = text
    result.append(UInt8(ascii: "\""))
    text.withUTF8 { bytes in
      for byte in bytes {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): result += [UInt8(ascii: "\\"), byte]
        case UInt8(ascii: "\n"): result += "\\n".utf8
        case UInt8(ascii: "\r"): result += "\\r".utf8
        case UInt8(ascii: "\t"): result += "\\t".utf8
        case 0...0x1F, 0x7F: result += "\\u00\(byte < 16 ? "0" : "")\(String(byte, radix: 16))".utf8
        default: result.append(byte)
        }
      }
    }
    result.append(UInt8(ascii: "\""))
  }
}

extension JSON: ExpressibleByNilLiteral, ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral,
  ExpressibleByFloatLiteral, ExpressibleByStringInterpolation, ExpressibleByArrayLiteral,
  ExpressibleByDictionaryLiteral
{
  public init(nilLiteral: ()) { self = .null }
  public init(booleanLiteral value: Bool) { self = .bool(value) }
  public init(integerLiteral value: Int64) { self = .integer(value) }
  public init(floatLiteral value: Double) { self = .number(value) }
  public init(stringLiteral value: String) { self = .string(value) }
  public init(arrayLiteral values: JSON...) { self = .array(values) }
  public init(dictionaryLiteral members: (String, JSON)...) {
    self = .object(members.map(Member.init))
  }

  public static func count(_ value: some BinaryInteger) -> JSON {
    Int64(exactly: value).map(JSON.integer) ?? .unsigned(UInt64(clamping: value))
  }

  public static func list<Element>(_ elements: [Element], _ make: (Element) -> JSON) -> JSON {
    .array(elements.map(make))
  }

  public static func strings(_ values: [String]) -> JSON { .array(values.map(JSON.string)) }
}
