/// A formula or expression, built in Swift as a plain value.
///
/// ```swift
/// let x = Term.int("x"), y = Term.int("y")
/// let claim = try Claim("squares aren't negative") { Prove(x * x >= 0) }
/// ```
///
/// Building a term doesn't check the sorts of its operands. They are checked when a claim that
/// contains the term is checked.
public struct Term: Hashable, Sendable, CustomStringConvertible {
  indirect enum Node: Hashable, Sendable {
    case symbol(Symbol)
    /// A value in SMT-LIB syntax.
    case literal(String)
    /// A number that its sort can't hold. No solver accepts its text.
    case outOfRange(Int, width: UInt32)
    /// A predefined SMT-LIB function, such as `+` or `and`, applied to operands.
    case apply(String, [Term])
    case call(Symbol, [Term])
    case quantified(String, [Symbol], Term)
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
    case .outOfRange(let value, let width): "|\(value) doesn't fit into \(width) bits|"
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
    case .literal, .outOfRange: break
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

  /// Whether this term contains a number that its sort can't hold.
  var hasNumberOutOfRange: Bool {
    switch node {
    case .symbol, .literal: false
    case .outOfRange: true
    case .apply(_, let terms), .call(_, let terms): terms.contains(where: \.hasNumberOutOfRange)
    case .quantified(_, _, let body): body.hasNumberOutOfRange
    }
  }

  var declarations: [String] { symbols.map(\.declaration) }
}

extension Term {
  public static func variable(_ name: String, _ sort: Sort) -> Term {
    Term(.symbol(Symbol(name: name, parameters: [], result: sort)), sort)
  }

  public static func int(_ name: String) -> Term { variable(name, .int) }

  public static func bool(_ name: String) -> Term { variable(name, .bool) }

  public static func bits(_ name: String, width: UInt32) -> Term { variable(name, .bits(width)) }

  /// A numeric literal. Bit vectors are unsigned: a claim with a number that is negative or too large
  /// for them is refused. Otherwise `byte < 256` would mean `byte < 0`, from which anything follows.
  public static func number(_ value: Int, _ sort: Sort = .int) -> Term {
    let magnitude = "\(value.magnitude)"
    switch sort {
    case .bits(let width):
      guard value >= 0, value >> width == 0 else {
        return Term(.outOfRange(value, width: width), sort)
      }
      return Term(.literal("(_ bv\(magnitude) \(width))"), sort)
    case .real: return Term(.literal(value < 0 ? "(- \(magnitude).0)" : "\(magnitude).0"), sort)
    default: return Term(.literal(value < 0 ? "(- \(magnitude))" : magnitude), sort)
    }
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
    Term(.call(symbol, arguments), symbol.result)
  }
}
