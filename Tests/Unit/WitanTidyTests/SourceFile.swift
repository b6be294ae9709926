import Foundation

/// A text file of the repository.
struct SourceFile: Sendable {
  /// The path below the top of the repository: `Sources/Engine/Witan/Wire/Message.swift`.
  let path: String
  let text: String
  let lines: [Substring]
  /// For Swift, the lines without comments and without the contents of string literals.
  let codeLines: [Substring]

  init(_ path: String, _ text: String) {
    self.path = path
    self.text = text
    lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map(Substring.init)
    codeLines = path.hasSuffix(".swift") ? Self.code(of: text) : []
  }

  var folders: [String] { path.split(separator: "/").map(String.init) }
  var isSwift: Bool { path.hasSuffix(".swift") }
  /// The target under `Sources`.
  var module: String? {
    folders.first == "Sources" ? folders.dropLast().first { $0.hasPrefix("Witan") } : nil
  }

  /// Interpolations and raw literals aren't parsed: a literal ends at the end of its line at the
  /// latest, so that mistakes don't spread.
  private static func code(of text: String) -> [Substring] {
    let (quote, newline, slash) = (UInt8(ascii: "\""), UInt8(ascii: "\n"), UInt8(ascii: "/"))
    let bytes = Array(text.utf8) + [0, 0]
    var code: [UInt8] = []
    var (isInBlock, isInLiteral, isInComment) = (false, false, false)
    var index = 0
    while index < bytes.count - 2 {
      let (byte, next) = (bytes[index], bytes[index + 1])
      if byte == newline {
        (isInLiteral, isInComment) = (false, false)
        code.append(byte)
      } else if isInComment {
        // Skipped.
      } else if byte == quote, next == quote, bytes[index + 2] == quote {
        isInBlock.toggle()
        index += 2
      } else if isInBlock || isInLiteral {
        if byte == UInt8(ascii: "\\"), next != newline { index += 1 }
        if byte == quote, !isInBlock { isInLiteral = false }
      } else if byte == slash, next == slash {
        isInComment = true
      } else {
        isInLiteral = byte == quote
        code.append(byte)
      }
      index += 1
    }
    return String(decoding: code, as: UTF8.self).utf8
      .split(separator: newline, omittingEmptySubsequences: false).map(Substring.init)
  }
}

extension StringProtocol {
  /// Whether one of these words occurs. Regular expressions are slow, so this filters the lines
  /// first.
  func holds(_ words: String...) -> Bool {
    words.contains { word in
      utf8.withContiguousStorageIfAvailable { text in
        Array(word.utf8).withUnsafeBytes {
          UnsafeRawBufferPointer(text).contains(bytes: $0)
        }
      } ?? contains(word)
    }
  }
}

extension UnsafeRawBufferPointer {
  fileprivate func contains(bytes part: UnsafeRawBufferPointer) -> Bool {
    guard let first = part.first, let base = baseAddress, let other = part.baseAddress else {
      return false
    }
    var start = 0
    while start + part.count <= count,
      let place = memchr(base + start, Int32(first), count - start - part.count + 1)
    {
      if memcmp(place, other, part.count) == 0 { return true }
      start = base.distance(to: place) + 1
    }
    return false
  }
}
