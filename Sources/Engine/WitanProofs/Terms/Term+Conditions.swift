/// Conditions that untrusted people write. One term is both proved about and evaluated.
extension Term {
  public struct InvalidCondition: Error, Equatable, CustomStringConvertible {
    public let description: String
  }

  /// Reads a condition about integers, like `amount <= 50 && spent + amount <= 200`.
  ///
  /// It has up to 500 bytes and 64 operands: numbers, the `variables`, parentheses, and Swift's operators
  /// `* + - < <= == != >= > ! && ||`.
  public init(condition: String, over variables: [String]) throws(InvalidCondition) {
    guard condition.utf8.count <= 500 else {
      throw InvalidCondition(description: "the condition exceeds 500 bytes")
    }
    var reader = ConditionReader(rest: Array(condition.utf8)[...], variables: variables)
    self = try reader.term()
    guard reader.rest.isEmpty else { throw reader.expected("an operator") }
    try reader.require(.bool, of: self)
  }

  /// Whether a condition is true for these values. It isn't if one is missing, or a result exceeds 128 bits.
  public func holds(_ values: [String: some BinaryInteger]) -> Bool {
    sort == .bool && value(values.compactMapValues { Int128(exactly: $0) }) == 1
  }

  /// Truth is 1, and falsity 0.
  private func value(_ values: [String: Int128]) -> Int128? {
    func exact(_ result: (partialValue: Int128, overflow: Bool)) -> Int128? {
      result.overflow ? nil : result.partialValue
    }
    switch node {
    case .symbol(let symbol): return sort == .int ? values[symbol.name] : nil
    case .literal(let text): return Int128(text)
    case .apply("not", let terms): return terms[0].value(values).map { $0 == 0 ? 1 : 0 }
    case .apply(let name, let terms) where terms.count == 2:
      guard let a = terms[0].value(values), let b = terms[1].value(values) else { return nil }
      return switch name {
      case "+": exact(a.addingReportingOverflow(b))
      case "-": exact(a.subtractingReportingOverflow(b))
      case "*": exact(a.multipliedReportingOverflow(by: b))
      case "and": a & b
      case "or": a | b
      case "=": a == b ? 1 : 0
      case "distinct": a != b ? 1 : 0
      case "<": a < b ? 1 : 0
      case "<=": a <= b ? 1 : 0
      case ">": a > b ? 1 : 0
      case ">=": a >= b ? 1 : 0
      default: nil
      }
    default: return nil
    }
  }
}

private struct ConditionReader {
  var rest: ArraySlice<UInt8>
  let variables: [String]
  var depth = 0
  var operands = 0

  /// By ascending precedence, with their names in SMT-LIB.
  private static let levels:
    [(operators: KeyValuePairs<String, String>, operand: Sort, result: Sort)] = [
      (["||": "or"], .bool, .bool), (["&&": "and"], .bool, .bool),
      (["<=": "<=", ">=": ">=", "==": "=", "!=": "distinct", "<": "<", ">": ">"], .int, .bool),
      (["+": "+", "-": "-"], .int, .int), (["*": "*"], .int, .int),
    ]

  mutating func term(level: Int = 0) throws(Term.InvalidCondition) -> Term {
    guard level < Self.levels.count else { return try operand() }
    let (operators, operand, result) = Self.levels[level]
    var left = try term(level: level + 1)
    while let name = operators.first(where: { take($0.key) })?.value {
      let terms = [left, try term(level: level + 1)]
      for term in terms { try require(operand, of: term) }
      left = Term(.apply(name, terms), result)
    }
    return left
  }

  private mutating func operand() throws(Term.InvalidCondition) -> Term {
    depth = depth + 1
    operands = operands + 1
    defer { depth -= 1 }
    guard depth <= 16, operands <= 64 else { throw expected("less nesting or fewer operands") }
    if take("!") { return !(try require(.bool, of: try operand())) }
    if take("-") { return Term.number(0) - (try require(.int, of: try operand())) }
    if take("(") {
      let inner = try term()
      guard take(")") else { throw expected("')'") }
      return inner
    }
    let word = String(decoding: rest.prefix { !" ()!&|<=>+-*".utf8.contains($0) }, as: UTF8.self)
    let found = variables.first { $0 == word }.map(Term.int) ?? Int(word).map { Term.number($0) }
    guard let found, take(word) else {
      throw expected("a number or one of \(variables.joined(separator: ", "))")
    }
    return found
  }

  private mutating func take(_ text: String) -> Bool {
    rest = rest.drop { $0 == UInt8(ascii: " ") }
    guard rest.starts(with: text.utf8) else { return false }
    rest = rest.dropFirst(text.utf8.count)
    return true
  }

  @discardableResult
  func require(_ sort: Sort, of term: Term) throws(Term.InvalidCondition) -> Term {
    guard term.sort == sort else {
      throw expected(sort == .int ? "a number" : "a comparison", "before")
    }
    return term
  }

  func expected(_ part: String, _ place: String = "at") -> Term.InvalidCondition {
    Term.InvalidCondition(
      description: "the condition needs \(part) \(place) column \(rest.startIndex + 1)")
  }
}
