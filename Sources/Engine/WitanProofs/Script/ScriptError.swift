/// The reason why a script isn't accepted, with its position.
public struct ScriptError: Error, Hashable, Sendable {
  public let reason: Reason
  /// The line, counted from 1.
  public let line: Int
  /// The column in characters, counted from 1.
  public let column: Int

  /// What is wrong with the script. Names and other text quoted from the script may be truncated.
  public enum Reason: Hashable, Sendable {
    case tooLong(Int)
    /// A limit is exceeded.
    case tooMany(Quantity, limit: Int)
    case invalidUTF8
    /// A character isn't allowed here.
    case character(UInt8)
    /// A string or quoted symbol isn't closed.
    case unclosed(Opening)
    /// A number isn't valid in SMT-LIB.
    case malformedNumber
    /// A number is written with a minus sign, as in `-5`. SMT-LIB requires `(- 5)`.
    case signedNumber
    /// A closing parenthesis has no counterpart.
    case unopened
    /// Another token is expected here.
    case expected(Expectation, found: String)
    /// The command isn't accepted.
    case command(String)
    /// The option isn't known to be harmless.
    case option(String)
    /// An assertion follows the file's last `check-sat`, so no claim would include it.
    case unasked
    /// The attribute isn't accepted.
    case attribute(String)
    /// The name is neither declared nor part of an accepted theory.
    case unknown(String)
    /// A function or sort has too many, too few or unsuitable arguments.
    case arguments(String)
    /// A term has the wrong sort. The first value is the sort that is needed in its place.
    case mismatch(String, found: String)
    /// The named constructor has a parametric datatype, and its arguments don't determine all the
    /// parameters.
    case ambiguous(String)
    case missingCase
    /// A witness defines the named function twice, or the script doesn't declare it with the same
    /// sorts. In contrast, `undefined` names a declared function that the witness fails to define.
    case undeclared(String)
    case undefined(String)
    /// The script uses a feature for which Z3 isn't reliable, such as strings or floats. `remedy`
    /// tells the author what to use instead.
    case misread(String, remedy: String)
    /// The name is reserved by the language, a theory or a solver.
    case reservedName(String)
    /// The name is already defined.
    case declaredTwice(String)
    /// The command is out of place or repeated.
    case misplaced(String)
    /// The script has no assertion.
    case nothingAsserted
  }

  /// A quantity for which scripts have a limit. The raw value is used in error messages.
  public enum Quantity: String, Hashable, Sendable {
    case tokens
    case depth = "nested parentheses"
    case commands
    case checks = "check-sat commands"
    case fileBytes = "bytes in a file"
    case claimBytes = "bytes in all claims of a file"
    case sortBytes = "bytes in a sort"
    case symbolBytes = "bytes in a symbol"
    case digits = "digits in a number"
    case index = "units in an index"
    case width = "bits in a word"
    case expansion = "terms once definitions are written out"
  }

  /// A kind of token that needs a closing delimiter.
  public enum Opening: String, Hashable, Sendable {
    case string = "string"
    case quotedSymbol = "quoted symbol"
  }

  /// An expected token or expression; the raw value is used in messages.
  public enum Expectation: String, Hashable, Sendable {
    case command = "a command in parentheses"
    case commandName = "the name of a command"
    case name = "a name"
    case opening = "("
    case closing = ")"
    case sort = "a sort"
    case term = "a term"
    case numeral = "a number"
    case keyword = "an attribute"
    case value = "a value"
    case boolean = "true or false"
  }
}

extension ScriptError: CustomStringConvertible {
  public var description: String { "line \(line), column \(column): \(reason)" }
}

extension ScriptError.Reason: CustomStringConvertible {
  public var description: String {
    switch self {
    case .tooLong(let count): "\(count) bytes exceed the limit of \(ScriptBounds.bytes)"
    case .tooMany(let quantity, let limit): "too many \(quantity.rawValue); at most \(limit)"
    case .invalidUTF8: "these bytes aren't UTF-8"
    case .character(let byte): "the character 0x\(String(byte, radix: 16)) isn't allowed here"
    case .unclosed(let opening): "this \(opening.rawValue) isn't closed"
    case .malformedNumber: "this isn't a valid SMT-LIB number"
    case .signedNumber: "SMT-LIB has no negative numbers; write (- 5) for -5"
    case .unopened: "this closing parenthesis has no counterpart"
    case .expected(let due, let found): "expected \(due.rawValue), found \(found)"
    case .command(let name): "the command \(name) isn't admitted"
    case .option(let name): "the option \(name) isn't known to be harmless; remove it"
    case .unasked: "no question follows this assertion; add (check-sat), or remove it"
    case .attribute(let name): "the attribute \(name) isn't admitted"
    case .unknown(let name): "\(name) is neither declared nor part of an accepted theory"
    case .arguments(let name): "\(name) can't have these arguments"
    case .mismatch(let needed, let found): "expected a term of sort \(needed), found \(found)"
    case .ambiguous(let name): "the sort of \(name) is open; write (as \(name) SORT)"
    case .missingCase: "this match lacks a constructor"
    case .undeclared(let name): "\(name) isn't declared with these sorts, or has a value already"
    case .undefined(let name): "it gives no value for \(name)"
    case .misread(let name, let remedy): "Z3 isn't reliable for \(name); \(remedy)"
    case .reservedName(let name): "\(name) is reserved; choose another name"
    case .declaredTwice(let name): "\(name) is already declared"
    case .misplaced(let name): "\(name) isn't allowed here"
    case .nothingAsserted: "there is no assertion"
    }
  }
}
