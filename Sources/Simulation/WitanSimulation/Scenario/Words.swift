import WitanText

/// A tokeniser for statements.
struct Words {
  /// A word and its column.
  struct Word {
    let text: String
    let column: Int
  }

  let line: Int
  private let words: [Word]
  private var next = 0
  private let end: Int
  /// The sum of the highest replicas in the lists that were read, also in earlier lines. A list takes
  /// time and memory in that number, however short its text is.
  var sizeOfLists = 0

  /// The words of a line. `|` and `->` are separate words, and `#` begins a comment.
  init(_ text: Substring, line: Int) {
    self.line = line
    var words: [Word] = []
    var word = ""
    var start = 1
    var column = 0
    func close(_ words: inout [Word]) {
      if !word.isEmpty { words.append(Word(text: word, column: start)) }
      word = ""
    }
    for character in text {
      column += 1
      if character == "#" { break }
      if character == " " || character == "\t" || character == "\r" {
        close(&words)
      } else if character == "|" {
        close(&words)
        words.append(Word(text: "|", column: column))
      } else if character == ">", word.hasSuffix("-") {
        word.removeLast()
        close(&words)
        words.append(Word(text: "->", column: column - 1))
      } else {
        if word.isEmpty { start = column }
        word.append(character)
      }
    }
    close(&words)
    self.words = words
    end = column + 1
  }

  var isAtEnd: Bool { next == words.count }

  /// The next word.
  var peek: String? { isAtEnd ? nil : words[next].text }

  /// The column of the next word, or of the end of the line.
  var column: Int { isAtEnd ? end : words[next].column }

  /// An error at the next word.
  func error(_ problem: String, remedy: String) -> WitanError {
    WitanError(problem, remedy: remedy, at: .init(line: line, column: column))
  }

  /// Reads the next word.
  mutating func word(_ expected: String) throws(WitanError) -> String {
    guard let word = peek else {
      throw error("\(expected) is missing", remedy: "add it")
    }
    next += 1
    return word
  }

  /// Reads a keyword.
  mutating func expect(_ literal: String) throws(WitanError) {
    guard peek == literal else {
      let found = peek.map { "\($0.quoted) is unexpected; '\(literal)' must come first" }
      throw error(found ?? "'\(literal)' is missing", remedy: "add '\(literal)' here")
    }
    next += 1
  }

  /// Reads a keyword if it comes next.
  mutating func take(_ literal: String) -> Bool {
    guard peek == literal else { return false }
    next += 1
    return true
  }

  /// Reads the next word as a value, with the parser that settings of this kind use.
  mutating func value<Value: Sendable>(
    _ expected: String, as kind: ValueKind<Value>
  ) throws(WitanError) -> Value {
    try value(expected) { (text) throws(WitanError) in try kind.parse(text) }
  }

  /// Reads the next word, and parses it. If that fails, the error is given the word's line and
  /// column.
  mutating func value<Value>(
    _ expected: String, _ parse: (String) throws(WitanError) -> Value
  ) throws(WitanError) -> Value {
    let here = self
    let text = try word(expected)
    do {
      return try parse(text)
    } catch {
      throw here.error("\(text.quoted) \(error.problem)", remedy: error.remedy)
    }
  }
}
