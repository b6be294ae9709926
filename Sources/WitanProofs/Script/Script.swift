/// An accepted script: declarations, definitions and assertions, but no commands that control the
/// solver.
///
/// All text for the solver passes through this type. The solver reads a new text, written from the
/// parsed tokens (`solverText`), so differences between the two parsers can't be exploited.
public struct Script: Hashable, Sendable {
  /// The script's own `:status`.
  public enum Status: String, Hashable, Sendable {
    case sat
    case unsat
    case unknown
  }

  public let logic: String?
  /// The script's own `:status`, if it has one.
  public let status: Status?
  /// All `set-info` attributes in order.
  public let information: [Attribute]
  /// The commands for the solver.
  let commands: [Command]

  /// A `set-info` attribute.
  public struct Attribute: Hashable, Sendable {
    /// The keyword with its colon.
    public let keyword: String
    /// The value as written, including quotes.
    public let value: String
  }

  struct Command: Hashable, Sendable {
    enum Kind: Hashable, Sendable {
      case setLogic
      /// A sort or datatype. Functions depend on sorts, but sorts don't depend on functions.
      case sort
      case declaration(Declaration)
      case definition(Declaration)
      case assertion
    }

    let kind: Kind
    /// The command with single spaces between tokens.
    let text: String
    let line: Int
  }

  /// The signature of a function or constant.
  struct Declaration: Hashable, Sendable {
    /// The name without bars.
    let name: String
    /// The name as written.
    let spelling: String
    let parameters: [String]
    let result: String
  }

  /// Whether the script has both quantifiers and arrays, judging by its words.
  var quantifiesOverArrays: Bool { has("forall", "exists") && has("Array") }

  /// Whether the script contains any of these words, even as part of a token.
  func has(_ words: String...) -> Bool {
    commands.contains { command in words.contains { command.text.contains($0) } }
  }

  /// Parses a script, and throws if it isn't accepted.
  public init(_ bytes: [UInt8]) throws(ScriptRefusal) {
    var reader = ScriptReader(bytes, tokens: try ScriptLexer.tokens(of: bytes))
    self = try reader.script(of: .claim)
  }

  public init(_ text: String) throws(ScriptRefusal) { try self.init(Array(text.utf8)) }

  /// Parses a witness, which consists of function definitions only.
  init(witness bytes: [UInt8]) throws(ScriptRefusal) {
    var reader = ScriptReader(bytes, tokens: try ScriptLexer.tokens(of: bytes))
    self = try reader.script(of: .witness)
  }

  init(logic: String?, status: Status?, information: [Attribute], commands: [Command]) {
    self.logic = logic
    self.status = status
    self.information = information
    self.commands = commands
  }

  /// The text for the solver.
  package var solverText: String { commands.map(\.text).joined(separator: "\n") }

  /// The declared functions, which a witness must define.
  var declarations: [Declaration] {
    commands.compactMap {
      if case .declaration(let declaration) = $0.kind { declaration } else { nil }
    }
  }
}
