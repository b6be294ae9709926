import Witan

extension Claim {
  /// The identity of the statement: the normalised script, and whether it is claimed to be
  /// satisfiable. Title, budget, witness, comments, layout, attributes, logic and the choice of
  /// names don't change it.
  public var theorem: Digest {
    var writer = ByteWriter()
    writer.write(bytes: Array("witan/1t".utf8))
    writer.write(expectation == .unsatisfiable)
    var numbers: [String: Int] = [:]
    for token in Self.statement(in: script) {
      let bars = token.kind == .quotedSymbol ? 1 : 0
      var word = Array(script[token.start + bars..<token.end - bars])
      if token.isSymbol {
        // `is-cons` tests for the constructor `cons`.
        let prefix = word.starts(with: "is-".utf8) ? 3 : 0
        let name = String(decoding: word.dropFirst(prefix), as: UTF8.self)
        if !Vocabulary.isTaken(name) {
          let number = numbers[name] ?? numbers.count
          numbers[name] = number
          word = Array(word.prefix(prefix)) + "@\(number)".utf8
        }
      }
      writer.write(bytes: word)
    }
    return SHA256.hash(writer.bytes)
  }

  /// The number of tokens in the declarations, definitions and assertions of script and witness.
  public var tokenCount: Int {
    let count = Self.statement(in: script).count
    guard case .satisfiable(let witness) = expectation else { return count }
    return count + Self.statement(in: witness).count
  }

  private static let neutralCommands = ["set-info", "set-logic", "check-sat", "exit"].map {
    ArraySlice($0.utf8)
  }

  /// The tokens of all commands that affect the meaning; none if the text can't be read.
  private static func statement(in text: [UInt8]) -> [ScriptToken] {
    let tokens = (try? ScriptLexer.tokens(of: text)) ?? []
    var kept: [ScriptToken] = []
    var (depth, isNeutral) = (0, false)
    for (index, token) in tokens.enumerated() {
      if depth == 0, index + 1 < tokens.count {
        isNeutral = neutralCommands.contains(text[tokens[index + 1].start..<tokens[index + 1].end])
      }
      if token.kind == .open { depth += 1 }
      if token.kind == .close { depth -= 1 }
      if !isNeutral { kept.append(token) }
    }
    return kept
  }
}
