/// An accepted script: declarations, definitions and assertions, but no commands that control the
/// solver.
///
/// All text for the solver passes through this type. The solver reads a new text, with generated
/// names, checked sorts and explicit conversions, so that its own names, conversions and extensions
/// never matter.
public struct Script: Sendable {
  /// The script's own `:status`.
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

  /// A line of the solver's text.
  struct Command: Sendable {
    enum Kind: Sendable { case sort, declaration, definition, assertion }

    let kind: Kind
    let text: String
    /// The line in the script.
    let line: Int
  }

  /// A function or constant.
  struct Function: Sendable {
    /// Its generated name.
    let name: String
    var parameters: [ScriptSort] = []
    let result: ScriptSort
    /// The size of its definition, with those that it uses.
    var size = 0
    /// Whether it belongs to a datatype.
    var isOfDatatype = false
    /// Nil unless it is a constructor.
    var selectors: [String]?
  }

  /// A sort with the parameters `p0`, `p1` and so on.
  struct SortPattern: Sendable {
    let arity: Int
    let sort: ScriptSort
  }

  /// Compared as bytes, as solvers do.
  typealias Name = [UInt8]

  /// The script's own `:status`, if it has one.
  public internal(set) var status: Status?
  /// All `set-info` attributes in order.
  package internal(set) var information: [Attribute] = []
  var commands: [Command] = []
  var sorts: [Name: SortPattern] = [:]
  var functions: [Name: Function] = [:]
  /// The number of each datatype's constructors.
  var constructorCounts: [String: Int] = [:]
  var constructors: Set<String> = []
  var selectors: [String: (constructor: String, sort: String)] = [:]
  /// The first recursive function that is used, but has no equation because it may not terminate.
  var doubtfulFunction: String?
  /// The declared functions, which a witness must define.
  var declarations: [Function] = []
  /// The names as written, by their generated ones.
  var spellings: [String: String] = [:]
  /// The heads of the sorts of all terms.
  var usedSorts: Set<String> = []
  var hasQuantifiers = false
  /// Whether each product has at most one factor with a name, and no divisor has any.
  var isLinear = true

  init() {}

  /// Parses a script, and throws if it isn't accepted.
  public init(_ bytes: [UInt8]) throws(ScriptRefusal) {
    var reader = try ScriptReader(bytes)
    self = try reader.claim()
  }

  /// Parses a script during execution. Releases may differ in the options that they accept, and
  /// that must change only their votes, not their states.
  init(ignoringOptionsOf bytes: [UInt8]) throws(ScriptRefusal) {
    var reader = try ScriptReader(bytes)
    reader.checksOptions = false
    self = try reader.claim()
  }

  public init(_ text: String) throws(ScriptRefusal) { try self.init(Array(text.utf8)) }

  /// The text for the solver.
  package var solverText: String { commands.map(\.text).joined(separator: "\n") }

  /// The number of parentheses and words in that text.
  var tokenCount: Int { commands.reduce(0) { $0 + 1 + $1.text.utf8.count(where: \.isSeparator) } }

  /// A text of the solver, with the script's own names.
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

  /// An error of the solver, with the script's own line and names.
  func placing(_ fault: SolverFault) -> SolverFault {
    guard case .illFormed(let message, let line) = fault else { return fault }
    let location = line.flatMap { commands.indices.contains($0 - 1) ? commands[$0 - 1].line : nil }
    return .illFormed(spelling(message), line: location)
  }
}

extension UInt8 {
  /// Generated text has one of these between any two tokens.
  var isSeparator: Bool { self == 0x20 || self == 0x28 || self == 0x29 }
}
