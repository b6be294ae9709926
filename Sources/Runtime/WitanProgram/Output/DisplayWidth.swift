extension String {
  /// The number of terminal columns that the text fills.
  package var displayWidth: Int { reduce(0) { $0 + $1.displayWidth } }

  /// The text with spaces added up to this width.
  package func padded(to width: Int, _ alignment: Alignment = .left) -> String {
    let padding = String(repeating: " ", count: max(0, width - displayWidth))
    return alignment == .left ? self + padding : padding + self
  }

  /// Lines of at most `width` columns, broken at spaces. A longer word is on its own line.
  package func wrapped(to width: Int) -> [String] {
    var lines: [String] = []
    var line = ""
    for word in split(separator: " ").map(String.init) {
      if line.isEmpty {
        line = word
      } else if line.displayWidth + 1 + word.displayWidth <= width {
        line += " " + word
      } else {
        lines.append(line)
        line = word
      }
    }
    return lines + [line]
  }
}

extension Character {
  /// 0 for invisible characters, 2 for East Asian wide letters and emoji, otherwise 1.
  var displayWidth: Int {
    guard let scalar = unicodeScalars.first else { return 0 }
    if unicodeScalars.contains("\u{FE0F}") || scalar.properties.isEmojiPresentation { return 2 }
    switch scalar.properties.generalCategory {
    case .control, .format, .nonspacingMark, .enclosingMark: return 0
    default: break
    }
    return Self.wideBlocks.contains { $0.contains(scalar.value) } ? 2 : 1
  }

  /// The main blocks that are wide according to Unicode's East Asian Width.
  private static let wideBlocks: [ClosedRange<UInt32>] = [
    0x1100...0x115F,  // Hangul initials
    0x2E80...0x303E,  // radicals, ideographic punctuation
    0x3041...0xA4CF,  // kana, bopomofo, ideographs, Yi
    0xAC00...0xD7A3,  // Hangul
    0xF900...0xFAFF,  // compatibility ideographs
    0xFE30...0xFE6F,  // vertical and small forms
    0xFF00...0xFF60,  // full-width forms
    0xFFE0...0xFFE6,
    0x1F300...0x1FAFF,  // pictographs
    0x20000...0x3FFFD,  // further ideographs
  ]
}
