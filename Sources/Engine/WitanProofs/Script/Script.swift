/// A parsed and accepted SMT-LIB script. It has declarations, definitions and assertions, but no
/// commands that control the solver.
///
/// The solver never reads the author's own text. It reads a text that is generated from this type,
/// with generated names, checked sorts and explicit conversions. Z3's predefined names, implicit
/// conversions and extensions therefore can't change what a script means.
public struct Script: Sendable {
  /// The result that a script says it expects, with `(set-info :status …)`.
  public enum Status: String, Hashable, Sendable {
    case sat
    case unsat
    case unknown
  }

  /// A `set-info` attribute.
  package struct Attribute: Hashable, Sendable {
    /// The keyword with its colon.
    package let keyword: String
    /// The value as written, including quotes.
    package let value: String
  }

  /// One command of the generated text that the solver reads. Each command takes one line there.
  struct Command: Sendable {
    enum Kind: Sendable { case sort, declaration, definition, assertion }

    let kind: Kind
    let text: String
    /// The line and the byte offset in the original script of the command from which this one was
    /// generated.
    let line: Int
    let start: Int
  }

  /// A function or constant.
  struct Function: Sendable {
    /// The name in the generated text, such as `f3`, which replaces the name that the author wrote.
    let name: String
    var parameters: [ScriptSort] = []
    let result: ScriptSort
    /// The number of terms in the function's body after expanding the definitions that it uses.
    /// Each call adds this to the script's size, which is limited.
    var size = 0
    /// Whether the function is a constructor, selector or tester of a datatype.
    var isOfDatatype = false
    /// For a datatype's constructor, the generated names of its fields' selectors. Nil for any
    /// other function.
    var selectors: [String]?
  }

  /// A sort that may have parameters, such as `Array`. In `sort`, the `arity` parameters appear as
  /// placeholders named `p0`, `p1` and so on.
  struct SortPattern: Sendable {
    let arity: Int
    let sort: ScriptSort
  }

  /// A name as the author wrote it. Solvers compare names byte by byte, whereas Swift's `String`
  /// would treat different Unicode encodings of a character as equal.
  typealias Name = [UInt8]

  /// The result that the script says it expects with `(set-info :status …)`, if it does.
  public internal(set) var status: Status?
  /// All `set-info` attributes in order.
  package internal(set) var information: [Attribute] = []
  var commands: [Command] = []
  var sorts: [Name: SortPattern] = [:]
  var functions: [Name: Function] = [:]
  /// The number of constructors of each datatype, by the datatype's generated name.
  var constructorCounts: [String: Int] = [:]
  var constructors: Set<String> = []
  var selectors: [String: (constructor: String, sort: String)] = [:]
  /// The name of the first recursive function that is used, but couldn't be shown to terminate. The
  /// solver doesn't get its defining equation, which could be contradictory and prove anything.
  var doubtfulFunction: String?
  /// The functions and constants that are declared without a definition. A witness must define each
  /// of them.
  var declarations: [Function] = []
  /// Maps each generated name to the name that the author wrote.
  var spellings: [String: String] = [:]
  /// The kinds of sort that the script's terms have, without their arguments: for example `Int`,
  /// `BitVec` or `Array`.
  var usedSorts: Set<String> = []
  var hasQuantifiers = false
  /// Whether the script's arithmetic is linear: in each product at most one factor contains a
  /// variable or a function of the script, and no divisor does.
  var isLinear = true

  init() {}

  /// Parses a script, and throws if it isn't accepted.
  public init(_ bytes: [UInt8]) throws(ScriptError) {
    var reader = try ScriptReader(bytes)
    self = try reader.claim()
  }

  /// Parses a script without checking its `set-option` commands. Use this while executing a block.
  /// Releases of Witan may accept different options. That may change how their replicas vote, but
  /// must not make them compute different states.
  init(ignoringOptionsOf bytes: [UInt8]) throws(ScriptError) {
    var reader = try ScriptReader(bytes)
    reader.checksOptions = false
    self = try reader.claim()
  }

  public init(_ text: String) throws(ScriptError) { try self.init(Array(text.utf8)) }

  /// The text for the solver.
  package var solverText: String { commands.map(\.text).joined(separator: "\n") }

  /// The size of `solverText` in tokens, estimated by counting its spaces and parentheses.
  var tokenCount: Int { commands.reduce(0) { $0 + 1 + $1.text.utf8.count(where: \.isSeparator) } }

  /// Replaces the generated names in `text`, such as Z3's output, with the names that the author
  /// wrote.
  func spelling(_ text: String) -> String {
    var result = ""
    var word = ""
    for character in text + " " {
      if character.isLetter || character.isNumber {
        word.append(character)
      } else {
        result += (spellings[word] ?? word) + String(character)
        word = ""
      }
    }
    return String(result.dropLast())
  }

  /// Translates an error that Z3 reports for the generated text, so that it refers to the line and
  /// the names of the original script.
  func placing(_ error: SolverError) -> SolverError {
    guard case .illFormed(let message, let line) = error else { return error }
    let location = line.flatMap { commands.indices.contains($0 - 1) ? commands[$0 - 1].line : nil }
    return .illFormed(spelling(message), line: location)
  }
}

extension UInt8 {
  /// Whether this byte is a space or a parenthesis. In the text that is generated for the solver,
  /// only these bytes separate words.
  var isSeparator: Bool { self == 0x20 || self == 0x28 || self == 0x29 }
}
