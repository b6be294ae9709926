extension JSON {
  /// A syntax error.
  public struct SyntaxError: Error, Hashable, Sendable {
    public let offset: Int
    /// The expected token.
    public let expected: String
  }

  /// Parses a JSON text. Numbers without a point or an exponent become integers. An object may have
  /// each name only once, because parsers disagree about which of two values counts.
  public init(parsing text: some StringProtocol) throws(SyntaxError) {
    var reader = JSONReader(Array(text.utf8), isLocating: false)
    self = try reader.whole()
  }

  /// Also returns the offset of each nested value by its path, like `["vary", "loss", "0"]`.
  package static func located(
    parsing text: some StringProtocol
  ) throws(SyntaxError) -> (value: JSON, offsets: [[String]: Int]) {
    var reader = JSONReader(Array(text.utf8), isLocating: true)
    return (try reader.whole(), reader.offsets)
  }

  public subscript(key: String) -> JSON? {
    guard case .object(let members) = self else { return nil }
    return members.first { $0.key == key }?.value
  }

  public var string: String? { if case .string(let text) = self { text } else { nil } }

  public var bool: Bool? { if case .bool(let truth) = self { truth } else { nil } }

  /// The value if it is a non-negative integer.
  public var unsigned: UInt64? {
    switch self {
    case .integer(let number): UInt64(exactly: number)
    case .unsigned(let number): number
    default: nil
    }
  }

  /// Empty unless this is an object.
  public var members: [Member] { if case .object(let members) = self { members } else { [] } }

  /// The value if it is any number.
  public var real: Double? {
    switch self {
    case .integer(let number): Double(number)
    case .unsigned(let number): Double(number)
    case .number(let number): number
    default: nil
    }
  }

  public var array: [JSON]? { if case .array(let values) = self { values } else { nil } }
}

/// A parser over the bytes of a JSON text.
private struct JSONReader {
  private let bytes: [UInt8]
  private var position = 0
  /// Whether to record the offsets of values.
  private let isLocating: Bool
  private(set) var offsets: [[String]: Int] = [:]
  private var path: [String] = []

  /// Bounds the stack that a hostile text can use.
  private static let depthLimit = 64

  init(_ bytes: [UInt8], isLocating: Bool) {
    self.bytes = bytes
    self.isLocating = isLocating
  }

  mutating func whole() throws(JSON.SyntaxError) -> JSON {
    let value = try value(depth: 0)
    skipSpaces()
    guard position == bytes.count else { throw expected("the end") }
    return value
  }

  /// The value under a key or an index.
  private mutating func member(
    _ key: @autoclosure () -> String, depth: Int
  ) throws(JSON.SyntaxError) -> JSON {
    guard isLocating else { return try value(depth: depth) }
    path.append(key())
    let value = try value(depth: depth)
    path.removeLast()
    return value
  }

  private func expected(_ what: String) -> JSON.SyntaxError {
    JSON.SyntaxError(offset: position, expected: what)
  }

  private var next: UInt8? { position < bytes.count ? bytes[position] : nil }

  private mutating func skipSpaces() {
    while let byte = next, [0x20, 0x09, 0x0A, 0x0D].contains(byte) { position += 1 }
  }

  private mutating func take(_ character: Unicode.Scalar) -> Bool {
    guard next == UInt8(ascii: character) else { return false }
    position += 1
    return true
  }

  private mutating func take(word: String) -> Bool {
    guard bytes[position...].starts(with: word.utf8) else { return false }
    position += word.utf8.count
    return true
  }

  private mutating func value(depth: Int) throws(JSON.SyntaxError) -> JSON {
    skipSpaces()
    if isLocating { offsets[path] = position }
    guard depth < Self.depthLimit else { throw expected("less nesting") }
    if take("{") { return try object(depth) }
    if take("[") { return try array(depth) }
    if next == UInt8(ascii: "\"") { return .string(try text()) }
    if take(word: "null") { return .null }
    if take(word: "true") { return .bool(true) }
    if take(word: "false") { return .bool(false) }
    return try number()
  }

  private mutating func array(_ depth: Int) throws(JSON.SyntaxError) -> JSON {
    var values: [JSON] = []
    skipSpaces()
    if take("]") { return .array([]) }
    repeat {
      values.append(try member("\(values.count)", depth: depth + 1))
      skipSpaces()
    } while take(",")
    guard take("]") else { throw expected("a comma or ]") }
    return .array(values)
  }

  private mutating func object(_ depth: Int) throws(JSON.SyntaxError) -> JSON {
    var members: [JSON.Member] = []
    var names: Set<String> = []
    skipSpaces()
    if take("}") { return .object([]) }
    repeat {
      skipSpaces()
      let start = position
      let key = try text()
      guard names.insert(key).inserted else {
        position = start
        throw expected("a name other than the repeated \(key.quotedIfNeeded)")
      }
      skipSpaces()
      guard take(":") else { throw expected("a colon") }
      members.append(JSON.Member(key: key, value: try member(key, depth: depth + 1)))
      skipSpaces()
    } while take(",")
    guard take("}") else { throw expected("a comma or }") }
    return .object(members)
  }

  private mutating func number() throws(JSON.SyntaxError) -> JSON {
    let start = position
    if takeNumber() {
      let digits = String(decoding: bytes[start..<position], as: UTF8.self)
      if let whole = Int64(digits) { return .integer(whole) }
      if let whole = UInt64(digits) { return .unsigned(whole) }
      if let number = Double(digits), number.isFinite { return .number(number) }
    }
    position = start
    throw expected("a value")
  }

  /// Skips a number in JSON's grammar, which is stricter than Swift's: no plus sign, no leading
  /// zero, digits on both sides of the point.
  private mutating func takeNumber() -> Bool {
    _ = take("-")
    guard take("0") || takeDigits() else { return false }
    if take("."), !takeDigits() { return false }
    if take("e") || take("E") {
      if !take("+") { _ = take("-") }
      guard takeDigits() else { return false }
    }
    return !"+-.0123456789eE".utf8.contains(next ?? 0)
  }

  private mutating func takeDigits() -> Bool {
    let start = position
    while let byte = next, (0x30...0x39).contains(byte) { position += 1 }
    return position > start
  }

  private mutating func text() throws(JSON.SyntaxError) -> String {
    guard take("\"") else { throw expected("a text") }
    var content: [UInt8] = []
    while let byte = next, byte != UInt8(ascii: "\"") {
      guard byte >= 0x20 else { throw expected("no control character") }
      position += 1
      if byte == UInt8(ascii: "\\") {
        content += Array(String(try escaped()).utf8)
      } else {
        content.append(byte)
      }
    }
    guard take("\"") else { throw expected("a quotation mark") }
    guard let text = String(validating: content, as: UTF8.self) else { throw expected("UTF-8") }
    guard !text.hasTooManyMarks else { throw expected("fewer successive combining marks") }
    return text
  }

  private mutating func escaped() throws(JSON.SyntaxError) -> Unicode.Scalar {
    let meanings: [(Unicode.Scalar, Unicode.Scalar)] = [
      ("\"", "\""), ("\\", "\\"), ("/", "/"), ("b", "\u{8}"), ("f", "\u{C}"), ("n", "\n"),
      ("r", "\r"), ("t", "\t"),
    ]
    for (letter, meaning) in meanings where take(letter) { return meaning }
    guard take("u"), let first = hexadecimal() else { throw expected("an escape") }
    if let scalar = Unicode.Scalar(first) { return scalar }
    // A surrogate pair is one character.
    guard first < 0xDC00, take(word: "\\u"), let second = hexadecimal(),
      (0xDC00..<0xE000).contains(second),
      let scalar = Unicode.Scalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00))
    else { throw expected("the other half of a character") }
    return scalar
  }

  private mutating func hexadecimal() -> UInt32? {
    guard position + 4 <= bytes.count else { return nil }
    let digits = bytes[position..<position + 4]
    guard digits.allSatisfy({ Character(Unicode.Scalar($0)).isHexDigit }) else { return nil }
    position += 4
    return UInt32(String(decoding: digits, as: UTF8.self), radix: 16)
  }
}
