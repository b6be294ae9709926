/// A token with its position.
struct ScriptToken: Sendable {
  enum Kind: UInt8, Sendable {
    case open, close, symbol, quotedSymbol, keyword, numeral, decimal, hexadecimal, binary, string
  }

  let kind: Kind
  /// The offset of the first byte.
  let start: Int
  /// The offset after the last byte.
  let end: Int

  var isSymbol: Bool { kind == .symbol || kind == .quotedSymbol }
}

/// Splits a script into tokens according to SMT-LIB 2.6, §3.1. Following the standard exactly
/// ensures that no command can be hidden in a string, a quoted symbol or a comment. Unprintable
/// characters are rejected everywhere.
struct ScriptLexer {
  private let bytes: [UInt8]
  private var offset = 0

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  static func tokens(
    of bytes: [UInt8], isFile: Bool = false
  ) throws(ScriptError) -> [ScriptToken] {
    guard isFile || bytes.count <= ScriptBounds.bytes else {
      throw ScriptError(.tooLong(bytes.count), at: 0, in: [])
    }
    guard bytes.count <= ScriptBounds.fileBytes else {
      throw ScriptError(.tooMany(.fileBytes, limit: ScriptBounds.fileBytes), at: 0, in: [])
    }
    if let error = firstInvalidUTF8(in: bytes) {
      throw ScriptError(.invalidUTF8, at: error, in: bytes)
    }
    var lexer = ScriptLexer(bytes)
    var tokens: [ScriptToken] = []
    tokens.reserveCapacity(bytes.count / 4)
    var depth = 0
    while let token = try lexer.next() {
      depth = max(0, depth + (token.kind == .open ? 1 : token.kind == .close ? -1 : 0))
      // The limit applies to terms, so allow one more level for the parentheses of the command.
      guard depth <= ScriptBounds.depth + 1 else {
        throw ScriptError(.tooMany(.depth, limit: ScriptBounds.depth), at: token.start, in: bytes)
      }
      guard isFile || tokens.count < ScriptBounds.tokens else {
        throw ScriptError(
          .tooMany(.tokens, limit: ScriptBounds.tokens), at: token.start, in: bytes)
      }
      tokens.append(token)
    }
    return tokens
  }

  private mutating func next() throws(ScriptError) -> ScriptToken? {
    try skipBlanks()
    guard offset < bytes.count else { return nil }
    let start = offset
    let byte = bytes[offset]
    switch byte {
    case UInt8(ascii: "("): return take(.open, from: start, through: start)
    case UInt8(ascii: ")"): return take(.close, from: start, through: start)
    case UInt8(ascii: "\""): return try string()
    case UInt8(ascii: "|"): return try quotedSymbol()
    case UInt8(ascii: "#"): return try bits()
    case UInt8(ascii: "0")...UInt8(ascii: "9"): return try number()
    case UInt8(ascii: ":"):
      offset += 1
      return try word(.keyword, from: start)
    case _ where byte.isSymbolByte: return try word(.symbol, from: start)
    default: throw refusal(.character(byte), at: start)
    }
  }

  private mutating func skipBlanks() throws(ScriptError) {
    while offset < bytes.count {
      if bytes[offset].isBlank {
        try checkPrintable()
        offset += 1
      } else if bytes[offset] == UInt8(ascii: ";") {
        while offset < bytes.count, bytes[offset] != UInt8(ascii: "\n") {
          try checkPrintable()
          offset += 1
        }
      } else {
        return
      }
    }
  }

  private mutating func take(
    _ kind: ScriptToken.Kind, from start: Int, through last: Int
  ) -> ScriptToken {
    offset = last + 1
    return ScriptToken(kind: kind, start: start, end: offset)
  }

  /// Scans a string literal. Within it, two quotes in a row stand for one, and don't end the
  /// string.
  private mutating func string() throws(ScriptError) -> ScriptToken {
    let start = offset
    offset += 1
    while offset < bytes.count {
      if bytes[offset] == UInt8(ascii: "\"") {
        let isDoubled = offset + 1 < bytes.count && bytes[offset + 1] == UInt8(ascii: "\"")
        guard isDoubled else { return take(.string, from: start, through: offset) }
        offset += 1
      } else {
        try checkPrintable()
      }
      offset += 1
    }
    throw refusal(.unclosed(.string), at: start)
  }

  private mutating func quotedSymbol() throws(ScriptError) -> ScriptToken {
    let start = offset
    offset += 1
    while offset < bytes.count {
      if bytes[offset] == UInt8(ascii: "|") {
        return take(.quotedSymbol, from: start, through: offset)
      }
      // The standard forbids a backslash in quoted symbols, and solvers treat it differently.
      guard bytes[offset] != UInt8(ascii: "\\") else {
        throw refusal(.character(bytes[offset]), at: offset)
      }
      try checkPrintable()
      offset += 1
    }
    throw refusal(.unclosed(.quotedSymbol), at: start)
  }

  private mutating func bits() throws(ScriptError) -> ScriptToken {
    let start = offset
    let radix = start + 1 < bytes.count ? bytes[start + 1] : 0
    let kind: ScriptToken.Kind
    let isDigit: (UInt8) -> Bool
    switch radix {
    case UInt8(ascii: "b"):
      kind = .binary
      isDigit = { $0 == UInt8(ascii: "0") || $0 == UInt8(ascii: "1") }
    case UInt8(ascii: "x"):
      kind = .hexadecimal
      isDigit = \.isHexDigit
    default: throw refusal(.character(bytes[start]), at: start)
    }
    offset += 2
    while offset < bytes.count, isDigit(bytes[offset]) { offset += 1 }
    try checkNumberEnds(from: start, digits: offset - start - 2)
    return ScriptToken(kind: kind, start: start, end: offset)
  }

  private mutating func number() throws(ScriptError) -> ScriptToken {
    let start = offset
    skipDigits()
    guard offset - start == 1 || bytes[start] != UInt8(ascii: "0") else {
      throw refusal(.malformedNumber, at: start)
    }
    var kind = ScriptToken.Kind.numeral
    if offset < bytes.count, bytes[offset] == UInt8(ascii: ".") {
      kind = .decimal
      offset += 1
      let point = offset
      skipDigits()
      guard offset > point else { throw refusal(.malformedNumber, at: start) }
    }
    try checkNumberEnds(from: start, digits: offset - start)
    return ScriptToken(kind: kind, start: start, end: offset)
  }

  private mutating func skipDigits() {
    while offset < bytes.count, bytes[offset].isDigit { offset += 1 }
  }

  private func checkNumberEnds(from start: Int, digits: Int) throws(ScriptError) {
    let isFollowed = offset < bytes.count && bytes[offset].isSymbolByte
    guard digits > 0, !isFollowed else { throw refusal(.malformedNumber, at: start) }
    guard digits <= ScriptBounds.digits else {
      throw refusal(.tooMany(.digits, limit: ScriptBounds.digits), at: start)
    }
  }

  private mutating func word(
    _ kind: ScriptToken.Kind, from start: Int
  ) throws(ScriptError) -> ScriptToken {
    let first = offset
    while offset < bytes.count, bytes[offset].isSymbolByte { offset += 1 }
    guard offset > first else { throw refusal(.character(bytes[start]), at: start) }
    guard offset - first <= ScriptBounds.digits else {
      throw refusal(.tooMany(.symbolBytes, limit: ScriptBounds.symbolBytes), at: start)
    }
    // Refuse words such as `-5`. They are ambiguous: the standard reads them as symbols, but Z3 as
    // numbers.
    guard bytes[start] != UInt8(ascii: "-") || offset - start < 2 || !bytes[start + 1].isDigit
    else {
      throw refusal(.signedNumber, at: start)
    }
    return ScriptToken(kind: kind, start: start, end: offset)
  }

  private func checkPrintable() throws(ScriptError) {
    let byte = bytes[offset]
    // Refuse a carriage return that no line feed follows. It can hide text when the script is shown
    // in a terminal, and solvers disagree on whether it ends a comment.
    let isLoneReturn =
      byte == UInt8(ascii: "\r") && bytes[(offset + 1)...].first != UInt8(ascii: "\n")
    guard !isLoneReturn, byte.isBlank || byte >= 0x20 && byte != 0x7F else {
      throw refusal(.character(byte), at: offset)
    }
  }

  private func refusal(_ reason: ScriptError.Reason, at offset: Int) -> ScriptError {
    ScriptError(reason, at: offset, in: bytes)
  }

  private static func firstInvalidUTF8(in bytes: [UInt8]) -> Int? {
    if bytes.allSatisfy({ $0 < 0x80 }) { return nil }
    guard String(validating: bytes, as: UTF8.self) == nil else { return nil }
    var decoder = UTF8.ForwardParser()
    var iterator = bytes.makeIterator()
    var offset = 0
    while true {
      switch decoder.parseScalar(from: &iterator) {
      case .valid(let scalar): offset += scalar.count
      case .emptyInput, .error: return min(offset, bytes.count - 1)
      }
    }
  }
}

extension ScriptError {
  /// Computes line and column from a byte offset.
  init(_ reason: Reason, at offset: Int, in bytes: [UInt8]) {
    let before = bytes.prefix(offset)
    let lineStart = (before.lastIndex(of: UInt8(ascii: "\n")) ?? -1) + 1
    self.reason = reason
    line = 1 + before.count { $0 == UInt8(ascii: "\n") }
    // Columns count Unicode characters, so skip the continuation bytes of UTF-8.
    column = 1 + before[lineStart...].count { $0 & 0xC0 != 0x80 }
  }
}

extension UInt8 {
  /// Whether this byte is a space, tab, line feed or carriage return.
  var isBlank: Bool { self == 0x20 || self == 0x09 || self == 0x0A || self == 0x0D }

  var isDigit: Bool { UInt8(ascii: "0")...UInt8(ascii: "9") ~= self }

  var isHexDigit: Bool { isDigit || UInt8(ascii: "a")...UInt8(ascii: "f") ~= self | 0x20 }

  /// Whether this byte may appear in an unquoted SMT-LIB symbol: a letter, a digit, or one of the
  /// standard's 17 special characters.
  var isSymbolByte: Bool {
    isDigit || UInt8(ascii: "a")...UInt8(ascii: "z") ~= self | 0x20
      || "~!@$%^&*_-+=<>.?/".utf8.contains(self)
  }
}
