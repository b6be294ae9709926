import Witan

/// A formula or expression, built in Swift as a plain value.
///
/// ```swift
/// let x = Term.int("x"), y = Term.int("y")
/// let claim = try Claim("squares aren't negative") { Prove(x * x >= 0) }
/// ```
///
/// Operators compute what they compute on Swift's numbers, except that bit vectors wrap around and
/// a division by zero doesn't trap. Both operands must have the same ``Sort``, and an `Int` takes
/// the sort of the other operand.
///
/// Building a term never fails. If it mixes sorts, or has a number that doesn't fit its bit vector,
/// then building a ``Claim`` from it throws.
public struct Term: Hashable, Sendable, CustomStringConvertible {
  indirect enum Node: Hashable, Sendable {
    case symbol(Symbol)
    /// A value in SMT-LIB syntax.
    case literal(String)
    /// An operation that has no meaning. No solver accepts its text.
    case invalid(StaticName)
    /// A predefined SMT-LIB function, such as `+` or `and`, applied to operands.
    case apply(String, [Term])
    case call(Symbol, [Term])
    case quantified(String, [Symbol], Term)
    /// A `let` that names two operands `a` and `b`, for a body that contains no symbols.
    case shared(a: Term, b: Term, body: Term)
  }

  struct Symbol: Hashable, Sendable {
    let name: String
    let parameters: [Sort]
    let result: Sort

    /// The name in SMT-LIB syntax, quoted if necessary.
    var spelling: String {
      let isPlain =
        !name.isEmpty && name.utf8.allSatisfy(\.isSymbolByte)
        && name.utf8.first { $0 != UInt8(ascii: "-") }?.isDigit != true
      return isPlain ? name : "|\(name)|"
    }

    var declaration: String {
      "(declare-fun \(spelling) (\(parameters.map(\.description).joined(separator: " "))) \(result))"
    }
  }

  let node: Node
  public let sort: Sort

  init(_ node: Node, _ sort: Sort) {
    self.node = node
    self.sort = sort
  }

  /// The term in SMT-LIB syntax.
  public var text: String {
    switch node {
    case .symbol(let symbol): symbol.spelling
    case .literal(let text): text
    case .invalid(let mistake): "|\(mistake)|"
    case .shared(let a, let b, let body): "(let ((a \(a.text)) (b \(b.text))) \(body.text))"
    case .apply(let name, let terms):
      "(\(name) \(terms.map(\.text).joined(separator: " ")))"
    case .call(let symbol, let terms):
      "(\(symbol.spelling) \(terms.map(\.text).joined(separator: " ")))"
    case .quantified(let word, let symbols, let body):
      "(\(word) (\(symbols.map { "(\($0.spelling) \($0.result))" }.joined(separator: " "))) \(body.text))"
    }
  }

  public var description: String { text }

  var symbols: [Symbol] { Self.symbols(of: [self]) }

  /// The variables and functions in `terms` that no quantifier binds, in order of first use. A
  /// script must declare them.
  static func symbols(of terms: [Term]) -> [Symbol] {
    var found: [Symbol] = []
    var known: Set<Symbol> = []
    for term in terms { term.collect(&found, &known, bound: []) }
    return found
  }

  private func collect(_ found: inout [Symbol], _ known: inout Set<Symbol>, bound: Set<Symbol>) {
    switch node {
    case .literal, .invalid: break
    case .shared(let a, let b, _):
      for term in [a, b] { term.collect(&found, &known, bound: bound) }
    case .symbol(let symbol):
      if !bound.contains(symbol), known.insert(symbol).inserted { found.append(symbol) }
    case .apply(_, let terms):
      for term in terms { term.collect(&found, &known, bound: bound) }
    case .call(let symbol, let terms):
      if known.insert(symbol).inserted { found.append(symbol) }
      for term in terms { term.collect(&found, &known, bound: bound) }
    case .quantified(_, let symbols, let body):
      body.collect(&found, &known, bound: bound.union(symbols))
    }
  }

  /// The first operation in this term that has no meaning.
  var mistake: StaticName? {
    switch node {
    case .symbol, .literal: nil
    case .invalid(let mistake): mistake
    case .apply(_, let terms), .call(_, let terms): Self.mistake(in: terms)
    case .quantified(_, _, let body): body.mistake
    case .shared(let a, let b, let body): Self.mistake(in: [a, b, body])
    }
  }

  static func mistake(in terms: [Term]) -> StaticName? {
    for term in terms {
      if let mistake = term.mistake { return mistake }
    }
    return nil
  }

  /// This term if each operand has the corresponding sort, and otherwise an invalid term. A solver
  /// can't make this check, because it sees no difference between signed and unsigned bit vectors.
  func requiring(_ operands: [Term], toBe sorts: [Sort]) -> Term {
    guard zip(operands, sorts).contains(where: { $0.sort != $1 }) else { return self }
    return Term(
      .invalid("mixing sorts, such as signed and unsigned, without converted(to:)"), sort)
  }

  var declarations: [String] { symbols.map(\.declaration) }
}

extension Term {
  public static func variable(_ name: String, _ sort: Sort) -> Term {
    Term(.symbol(Symbol(name: name, parameters: [], result: sort)), sort)
  }

  public static func int(_ name: String) -> Term { variable(name, .int) }

  public static func bool(_ name: String) -> Term { variable(name, .bool) }

  public static func real(_ name: String) -> Term { variable(name, .real) }

  public static func signed(_ name: String, width: UInt32) -> Term {
    variable(name, .signed(width))
  }

  public static func unsigned(_ name: String, width: UInt32) -> Term {
    variable(name, .unsigned(width))
  }

  /// A numeric literal. For a fraction, divide a real: `Term.number(1, .real) / 10`.
  ///
  /// A claim with a number that doesn't fit its bit vector is refused. Otherwise `byte < 256` would
  /// mean `byte < 0`, from which anything follows.
  public static func number(_ value: some BinaryInteger, _ sort: Sort = .int) -> Term {
    guard let width = sort.width else {
      let magnitude = "\(value.magnitude)" + (sort == .real ? ".0" : "")
      return Term(.literal(value < 0 ? "(- \(magnitude))" : magnitude), sort)
    }
    let fits =
      sort.isSignedBitVector
      ? (value < 0 ? ~value : value) >> (width - 1) == 0 : value >> width == 0
    guard fits else {
      return Term(.invalid("a number outside the range of its bit vector"), sort)
    }
    let magnitude = "(_ bv\(value.magnitude) \(width))"
    return Term(.literal(value < 0 ? "(bvneg \(magnitude))" : magnitude), sort)
  }

  public static let `true` = Term(.literal("true"), .bool)
  public static let `false` = Term(.literal("false"), .bool)

  /// Universal quantification over variables.
  public static func forAll(_ variables: Term..., holds body: Term) -> Term {
    Term(.quantified("forall", variables.compactMap(\.symbol), body), .bool)
  }

  /// Existential quantification over variables.
  public static func exists(_ variables: Term..., suchThat body: Term) -> Term {
    Term(.quantified("exists", variables.compactMap(\.symbol), body), .bool)
  }

  private var symbol: Symbol? { if case .symbol(let symbol) = node { symbol } else { nil } }
}

/// An uninterpreted function.
public struct Function: Hashable, Sendable {
  let symbol: Term.Symbol

  public init(_ name: String, _ parameters: [Sort], _ result: Sort) {
    symbol = Term.Symbol(name: name, parameters: parameters, result: result)
  }

  public func callAsFunction(_ arguments: Term...) -> Term {
    Term(.call(symbol, arguments), symbol.result).requiring(arguments, toBe: symbol.parameters)
  }
}
