import WitanText

extension String {
  /// The text in single quotes for bash and zsh.
  var shellQuoted: String {
    "'" + split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
  }

  /// The text as one word of a shell command, quoted if necessary.
  package var shellWord: String {
    unicodeScalars.allSatisfy(\.isPlainToShells) && !isEmpty ? self : shellQuoted
  }

  /// Whether this shell command only calls a program, and without options that write files.
  package func isOnlyCall(of program: String) -> Bool {
    guard harmless == self, let words = shellWords, words.first == program else { return false }
    return !words.contains { word in
      word.hasPrefix("--") && ParameterSyntax.isWritten(word.dropFirst(2).prefix { $0 != "=" })
    }
  }

  /// The words of a shell command, if all are written like ``shellWord``; otherwise nil.
  private var shellWords: [String]? {
    var words: [String] = []
    var word = ""
    var isQuoted = false
    var rest = unicodeScalars[...]
    while let scalar = rest.popFirst() {
      if scalar == "'" {
        isQuoted.toggle()
      } else if isQuoted || scalar.isPlainToShells {
        word.unicodeScalars.append(scalar)
      } else if scalar == " " {
        words.append(word)
        word = ""
      } else {
        // shellQuoted escapes only quotes.
        guard scalar == "\\", rest.popFirst() == "'" else { return nil }
        word += "'"
      }
    }
    return isQuoted ? nil : words + [word]
  }
}

extension Unicode.Scalar {
  /// Whether it has no special meaning in any shell.
  fileprivate var isPlainToShells: Bool {
    switch self {
    case "A"..."Z", "a"..."z", "0"..."9": true
    default: "_./:,=+%@-".unicodeScalars.contains(self)
    }
  }
}
