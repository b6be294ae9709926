/// Parses and evaluates conditions that untrusted users write. An application can use the same term
/// in a claim and evaluate it later, so that what was proved is also what runs.
extension Term {
  public struct ConditionError: Error, Equatable, CustomStringConvertible {
    public let description: String
  }

  /// Reads a condition about integers, like `amount <= 50 && spent + amount <= 200`.
  ///
  /// The condition may have up to 500 bytes and 64 operands. It consists of numbers, the
  /// `variables`, parentheses, and Swift's operators `* + - < <= == != >= > ! && ||`.
  ///
  /// Solvers make most of their mistakes with products of variables and with huge numbers. So the
  /// condition must be linear, and the magnitudes of its numbers must stay within 64 bits when it
  /// is multiplied out. `allowsProducts` lifts both limits: use it only for authors that you trust.
  public init(
    condition: String, over variables: [String], allowsProducts: Bool = false
  ) throws(ConditionError) {
    guard condition.utf8.count <= 500 else {
      throw ConditionError(description: "the condition exceeds 500 bytes")
    }
    var reader = ConditionReader(
      rest: Array(condition.utf8)[...], variables: variables, allowsProducts: allowsProducts)
    self = try reader.part().term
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
  /// `value` as an SMT-LIB literal of this sort. Returns nil if the sort has no such value, for
  /// example 2 as a Boolean.
  fileprivate func literal(_ value: some BinaryInteger) -> String? {
    switch self {
    case .int, .real, .signed, .unsigned:
      let number = Term.number(value, self)
      return number.mistake == nil ? number.text : nil
    case .bool where value == 0 || value == 1: return "\(value == 1)"
    case .bool, .array: return nil
    }
  }
}

private struct ConditionReader {
  struct Part {
    var term: Term
    var hasVariable = false
    /// An upper bound on the absolute value of each coefficient and of the constant when the term
    /// is multiplied out. It keeps huge numbers, with which solvers make mistakes, out of
    /// conditions.
    var magnitude: UInt64 = 0
  }

  var rest: ArraySlice<UInt8>
  let variables: [String]
  let allowsProducts: Bool
  var depth = 0
  var operands = 0

  /// The binary operators, grouped by ascending precedence. Each maps its Swift spelling to its
  /// name in SMT-LIB.
  private static let levels:
    [(operators: KeyValuePairs<String, String>, operand: Sort, result: Sort)] = [
      (["||": "or"], .bool, .bool), (["&&": "and"], .bool, .bool),
      (["<=": "<=", ">=": ">=", "==": "=", "!=": "distinct", "<": "<", ">": ">"], .int, .bool),
      (["+": "+", "-": "-"], .int, .int), (["*": "*"], .int, .int),
    ]

  mutating func part(level: Int = 0) throws(Term.ConditionError) -> Part {
    guard level < Self.levels.count else { return try operand() }
    let (operators, operand, result) = Self.levels[level]
    var left = try part(level: level + 1)
    while let name = operators.first(where: { take($0.key) })?.value {
      let right = try part(level: level + 1)
      let terms = [left.term, right.term]
      for term in terms { try require(operand, of: term) }
      if result == .int, !allowsProducts {
        left.magnitude = try magnitude(of: left, and: right, isProduct: name == "*")
      }
      left.hasVariable = left.hasVariable || right.hasVariable
      left.term = Term(.apply(name, terms), result)
    }
    return left
  }

  private func magnitude(
    of left: Part, and right: Part, isProduct: Bool
  ) throws(Term.ConditionError) -> UInt64 {
    if isProduct, left.hasVariable, right.hasVariable {
      throw expected("a constant factor", "before")
    }
    let (magnitude, overflows) =
      isProduct
      ? left.magnitude.multipliedReportingOverflow(by: right.magnitude)
      : left.magnitude.addingReportingOverflow(right.magnitude)
    guard !overflows else { throw expected("smaller numbers", "before") }
    return magnitude
  }

  private mutating func operand() throws(Term.ConditionError) -> Part {
    depth += 1
    operands += 1
    defer { depth -= 1 }
    guard depth <= 16, operands <= 64 else { throw expected("less nesting or fewer operands") }
    if take("!") { return Part(term: !(try require(.bool, of: try operand().term))) }
    if take("-") {
      var negated = try operand()
      negated.term = Term.number(0) - (try require(.int, of: negated.term))
      return negated
    }
    if take("(") {
      let inner = try part()
      guard take(")") else { throw expected("')'") }
      return inner
    }
    let word = String(decoding: rest.prefix { !" ()!&|<=>+-*".utf8.contains($0) }, as: UTF8.self)
    // Give the number zero a magnitude of 1. Otherwise a factor of zero would hide how large the
    // other factors are, although a solver may multiply those first.
    let found =
      variables.first { $0 == word }.map { Part(term: .int($0), hasVariable: true, magnitude: 1) }
      ?? Int(word).map { Part(term: .number($0), magnitude: max(1, UInt64($0.magnitude))) }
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
  func require(_ sort: Sort, of term: Term) throws(Term.ConditionError) -> Term {
    guard term.sort == sort else {
      throw expected(sort == .int ? "a number" : "a comparison", "before")
    }
    return term
  }

  func expected(_ part: String, _ place: String = "at") -> Term.ConditionError {
    Term.ConditionError(
      description: "the condition needs \(part) \(place) column \(rest.startIndex + 1)")
  }
}
