import Witan

/// A serialisation format with examples and checks.
struct Format: Sendable {
  let name: String
  /// Encoded examples. Random bytes never contain valid digests and signatures.
  let examples: @Sendable () throws -> [[UInt8]]
  /// Decodes and checks an input. Returns false if it can't be decoded.
  let check: @Sendable ([UInt8]) throws(FindingError) -> Bool

  /// A canonical format: decoded values encode to the same bytes, and truncated or extended inputs
  /// are rejected.
  init<Value: Canonical & Equatable & SendableMetatype>(
    _ type: Value.Type, named name: String? = nil,
    examples: @escaping @autoclosure @Sendable () throws -> [Value?],
    also: @escaping @Sendable (Value) throws(FindingError) -> Void = { _ in }
  ) {
    let name = name ?? "\(type)"
    self.init(name, examples: try examples().map { $0?.encoded }) { (bytes) throws(FindingError) in
      guard let value = try? Value(decoding: bytes) else { return false }
      try expect(
        value.encoded == bytes, "canonicity", "\(name) decodes bytes that it wouldn't encode")
      // A value with a NaN doesn't equal itself.
      try expect(
        (try? Value(decoding: value.encoded)) == value || value != value, "round trip",
        "\(name) decodes to another value")
      try expect(
        (try? Value(decoding: bytes + [0])) == nil, "trailing byte",
        "\(name) ignores a trailing byte")
      for length in Self.lengths(below: bytes.count) {
        try expect(
          (try? Value(decoding: Array(bytes[..<length]))) == nil, "truncation",
          "\(name) of \(bytes.count) bytes decodes from the first \(length)")
      }
      try also(value)
      return true
    }
  }

  /// A format with its own check. Nil examples are errors.
  init(
    _ name: String, examples: @escaping @autoclosure @Sendable () throws -> [[UInt8]?],
    check: @escaping @Sendable ([UInt8]) throws(FindingError) -> Bool
  ) {
    self.name = name
    self.examples = {
      try examples().map { example in
        guard let example else { throw FindingError("example", "\(name) has a nil example") }
        return example
      }
    }
    self.check = check
  }

  /// A text format: a parsed value is written as text that parses to an equal value.
  static func text<Value: Equatable & SendableMetatype>(
    _ name: String, example: String, reading read: @escaping @Sendable (String) -> Value?,
    writing write: @escaping @Sendable (Value) -> String
  ) -> Format {
    Format(name, examples: [Array(example.utf8)]) { (bytes) throws(FindingError) in
      guard let text = String(validating: bytes, as: UTF8.self), let value = read(text) else {
        return false
      }
      let written = write(value)
      guard let again = read(written) else {
        throw FindingError("round trip", "\(name) can't parse its own text: \(written)")
      }
      try expect(again == value, "round trip", "\(name) parses to another value: \(written)")
      try expect(
        write(again) == written, "canonicity", "\(name) has two texts for one value: \(written)")
      return true
    }
  }

  /// A sample of shorter lengths, mostly near the ends.
  private static func lengths(below count: Int) -> [Int] {
    guard count > 16 else { return Array(0..<count) }
    return Array(0..<4) + [count / 3, count / 2, 2 * count / 3] + Array(count - 4..<count)
  }
}
