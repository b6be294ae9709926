/// Conditions that untrusted people write. One term is both proved about and evaluated.
extension Term {
  public struct InvalidCondition: Error, Equatable, CustomStringConvertible {
    public let description: String
  }

  /// Reads a condition about integers, like `amount <= 50 && spent + amount <= 200`.
  ///
  /// It has up to 500 bytes and 64 operands: numbers, the `variables`, parentheses, and Swift's
  /// operators `* + - < <= == != >= > ! && ||`.
  public init(condition: String, over variables: [String]) throws(InvalidCondition) {
    guard condition.utf8.count <= 500 else {
      throw InvalidCondition(description: "the condition exceeds 500 bytes")
    }
    var reader = ConditionReader(rest: Array(condition.utf8)[...], variables: variables)
    self = try reader.term()
    guard reader.rest.isEmpty else { throw reader.expected("an operator") }
    try reader.require(.bool, of: self)
  }

  /// Whether a condition is true for these values of its variables. A Boolean variable is 0 or 1.
  ///
  /// It evaluates the text that Z3 reads, so it agrees with everything that Z3 has proved about the
  /// term. It throws if it can't tell: for example after a division by zero, or if a number exceeds
  /// 128 bits.
  public func holds(_ values: [String: some BinaryInteger]) throws(EvaluationError) -> Bool {
    var text = ""
    for symbol in symbols {
      guard symbol.parameters.isEmpty else { throw .unsupported }
      guard let literal = values[symbol.name].flatMap(symbol.result.literal) else {
        throw .missingValue(symbol.name)
      }
      text += "(define-const \(symbol.spelling) \(symbol.result) \(literal))"
    }
    let script: Script
    do { script = try Script(text + "(assert \(self.text))") } catch {
      throw .invalid(error.reason)
    }
    return try Evaluator.satisfies(script)
  }
}

extension Sort {
  /// Nil if the sort lacks this value.
  fileprivate func literal(_ value: some BinaryInteger) -> String? {
    switch self {
    case .int, .real: value < 0 ? "(- \(value.magnitude))" : "\(value)"
    case .bool where value == 0 || value == 1: "\(value == 1)"
    case .bits(let width) where value >> width == 0: "(_ bv\(value) \(width))"
    case .bool, .bits, .array: nil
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
    depth += 1
    operands += 1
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
