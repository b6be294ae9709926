/// A term or command of the text that `ScriptReader` generates. That text has only words and
/// parentheses, its sorts are checked, and each bound variable of a command has a name of its own.
enum Expression: Hashable, Sendable {
  case word(String)
  case list([Expression])

  /// Bounds the recursion of everything that walks an expression.
  static let depthLimit = 128

  /// Nil if the text is nested too deeply.
  init?(_ text: String) {
    var open: [[Expression]] = [[]]
    var word: [UInt8] = []
    for byte in (text + " ").utf8 {
      guard byte.isSeparator else {
        word.append(byte)
        continue
      }
      if !word.isEmpty { open[open.count - 1].append(.word(String(decoding: word, as: UTF8.self))) }
      word.removeAll(keepingCapacity: true)
      if byte == UInt8(ascii: "(") {
        guard open.count <= Self.depthLimit else { return nil }
        open.append([])
      } else if byte == UInt8(ascii: ")"), open.count > 1 {
        let items = open.removeLast()
        open[open.count - 1].append(.list(items))
      }
    }
    guard let whole = open[0].first else { return nil }
    self = whole
  }

  /// Empty for a list.
  var word: String { if case .word(let word) = self { word } else { "" } }
  /// Empty for a word.
  var items: [Expression] { if case .list(let items) = self { items } else { [] } }
  /// The function of an application.
  var head: String { self[0].word }
  var operands: [Expression] { Array(items.dropFirst()) }

  /// An item of a list, or the empty list if there is none.
  subscript(index: Int) -> Expression { items.indices.contains(index) ? items[index] : .list([]) }
}
