extension String {
  /// The text for a message: shortened, and quoted and escaped unless it is plain, so that no input
  /// can control the terminal.
  package var quotedIfNeeded: String {
    shortened(to: Self.mostShown).quotedUnlessPlain
  }

  /// The beginning of the text, with an ellipsis if more follows. It counts scalars, because a
  /// single character can have any size.
  package func shortened(to count: Int) -> String {
    let scalars = unicodeScalars.prefix(count)
    return scalars.endIndex == endIndex ? self : "\(String(scalars))…"
  }

  /// A path for a message. A long path is shortened at its beginning.
  package var quotedPath: String {
    count > Self.mostShown ? "…\(suffix(Self.mostShown))".quotedUnlessPlain : quotedUnlessPlain
  }

  private static let mostShown = 80

  private var quotedUnlessPlain: String {
    !isEmpty && unicodeScalars.allSatisfy(\.isPlain) ? self : quoted
  }

  /// The text in single quotes, with control characters escaped.
  package var quoted: String { "'\(harmless)'" }

  /// The text in double quotes, for SQL names and CSV fields.
  package var doubleQuoted: String {
    // Compares scalars: a quote with a combining accent is another character, but still a quote.
    let escaped: [String] = unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }
    return "\"\(escaped.joined())\""
  }

  /// The text with control characters escaped, also invisible ones like those that change the
  /// direction of text.
  package var harmless: String {
    guard !unicodeScalars.allSatisfy(\.isHarmless) else { return self }
    return unicodeScalars.map { scalar -> String in
      scalar.isHarmless ? String(scalar) : "\\u{\(String(scalar.value, radix: 16))}"
    }.joined()
  }

  /// The text on one line, with control characters escaped.
  package var onOneLine: String {
    split(whereSeparator: \.isNewline).joined(separator: " ").harmless
  }
}

extension JSON {
  /// The text for a terminal. It is still JSON.
  package var harmlessText: String {
    text.unicodeScalars.map { scalar -> String in
      guard !scalar.isHarmless else { return String(scalar) }
      return scalar.utf16.map { "\\u" + String(0x10000 + Int($0), radix: 16).dropFirst() }.joined()
    }.joined()
  }
}

extension Unicode.Scalar {
  fileprivate var isHarmless: Bool {
    guard !isASCII else { return value >= 0x20 && value != 0x7F }
    switch properties.generalCategory {
    case .control, .format, .lineSeparator, .paragraphSeparator: return false
    default: return true
    }
  }

  fileprivate var isPlain: Bool {
    properties.isAlphabetic || properties.numericType != nil
      || "_-./:,=+%@|>…".unicodeScalars.contains(self)
  }
}
