/// The reason why a formula can't be evaluated without a solver.
public enum EvaluationError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The named variable was given no value, or a value that doesn't fit its sort.
  case missingValue(String)
  /// The formula isn't well formed.
  case invalid(ScriptError.Reason)
  /// The formula contains a quantifier, a datatype or an uninterpreted function.
  case unsupported
  /// The formula divides a number by zero, for which SMT-LIB doesn't specify a result.
  case divisionByZero
  /// A number or a bit vector exceeds 128 bits.
  case overflow
  case tooLarge

  public var description: String {
    switch self {
    case .missingValue(let name): "\(name) needs a value of its sort"
    case .invalid(let reason): "\(reason)"
    case .unsupported: "only a solver can evaluate quantifiers, datatypes and open functions"
    case .divisionByZero: "it divides by zero"
    case .overflow: "a value exceeds 128 bits"
    case .tooLarge: "the formula is too large, or nested too deeply"
    }
  }
}

/// Evaluates the assertions of a script in which every constant has a definition. It works on the
/// same generated text that the solver would read.
///
/// Members can be penalised for voting for a claim that this type shows to be false. It therefore
/// uses no solver, gives the same result on every machine, and throws wherever it would have to
/// guess.
struct Evaluator {
  indirect enum Value: Sendable {
    case bool(Bool)
    /// An integer or a real.
    case number(Rational)
    case bits(BitVector)
    /// An array: the entries that were stored, and the value at all other indices. A later entry
    /// overrides an earlier one with the same index.
    case array([(index: Value, element: Value)], otherwise: Value)
  }

  private typealias Scope = [String: Value]

  private var definitions: [String: (parameters: [String], body: Expression)] = [:]
  private var scope = Scope()
  private var stepsLeft = 1 << 18
  private var depth = 0

  /// Whether all assertions of a script are true.
  static func satisfies(_ script: Script) throws(EvaluationError) -> Bool {
    var evaluator = Evaluator()
    for command in script.commands where command.kind == .definition || command.kind == .assertion {
      guard let parsed = Expression(command.text) else { throw .tooLarge }
      if command.kind == .definition {
        evaluator.definitions[parsed[1].word] = (parsed[2].items.map(\.head), parsed[4])
      } else if try !evaluator.isTrue(parsed[1]) {
        return false
      }
    }
    return true
  }

  private mutating func spend(_ steps: Int = 1) throws(EvaluationError) {
    stepsLeft -= steps
    guard stepsLeft > 0, depth <= Expression.depthLimit else { throw .tooLarge }
  }

  private mutating func isTrue(_ term: Expression) throws(EvaluationError) -> Bool {
    guard case .bool(let truth) = try value(of: term) else { throw .unsupported }
    return truth
  }

  private mutating func value(of term: Expression) throws(EvaluationError) -> Value {
    depth += 1
    defer { depth -= 1 }
    try spend()
    if let bound = scope[term.word] { return bound }
    if let literal = try Self.literal(term) { return literal }
    if let result = try valueOfSpecialForm(term) { return result }
    var values: [Value] = []
    for operand in term.operands { values.append(try value(of: operand)) }
    let function = term.items.first ?? term
    guard let (parameters, body) = definitions[function.word] else {
      return try apply(function, to: values)
    }
    let outer = exchange(&scope, with: Scope(zip(parameters, values)) { $1 })
    defer { scope = outer }
    return try value(of: body)
  }

  private static func literal(_ term: Expression) throws(EvaluationError) -> Value? {
    if let truth = Bool(term.word) { return .bool(truth) }
    if term.word.utf8.first?.isDigit == true { return .number(try Rational(term.word)) }
    return try BitVector(term).map(Value.bits)
  }

  /// Evaluates the forms that control how their operands are evaluated, such as `ite`, `let` and
  /// `and`. Returns nil for other terms. The logical operators short-circuit, so that a condition
  /// such as `y != 0 && x / y > 1` doesn't divide by zero.
  private mutating func valueOfSpecialForm(_ term: Expression) throws(EvaluationError) -> Value? {
    switch term.head {
    case "forall", "exists": throw .unsupported
    case "!": return try value(of: term[1])
    case "ite": return try value(of: isTrue(term[1]) ? term[2] : term[3])
    case "let":
      for binding in term[1].items { scope[binding.head] = try value(of: binding[1]) }
      return try value(of: term[2])
    case "and", "or", "=>":
      for operand in term.items.dropFirst().dropLast() {
        if try isTrue(operand) == (term.head == "or") { return .bool(term.head != "and") }
      }
      return try value(of: term[term.items.count - 1])
    default: return nil
    }
  }

  // MARK: Functions

  private mutating func apply(
    _ function: Expression, to values: [Value]
  ) throws(EvaluationError) -> Value {
    guard let first = values.first else { throw .unsupported }
    if function.head == "as", function[1].word == "const" { return .array([], otherwise: first) }
    switch (function.word, first) {
    case ("=", _):
      for other in values.dropFirst() where try !areEqual(first, other) { return .bool(false) }
      return .bool(true)
    case ("distinct", _):
      for (index, value) in values.enumerated() {
        for other in values[..<index] where try areEqual(value, other) { return .bool(false) }
      }
      return .bool(true)
    case ("not", .bool(let truth)): return .bool(!truth)
    case ("xor", _):
      return .bool(values.count { if case .bool(true) = $0 { true } else { false } } % 2 == 1)
    case ("select", _) where values.count == 2: return try element(of: first, at: values[1])
    case ("store", .array(let entries, let otherwise)) where values.count == 3:
      try spend(entries.count)
      return .array(entries + [(values[1], values[2])], otherwise: otherwise)
    case (_, .number(let number)):
      let others = values.dropFirst().compactMap { if case .number(let x) = $0 { x } else { nil } }
      return try number.applying(function.word, others)
    case (_, .bits(let bits)):
      let others = values.dropFirst().compactMap { if case .bits(let x) = $0 { x } else { nil } }
      return try bits.applying(function, others)
    default: throw .unsupported
    }
  }

  private mutating func element(of array: Value, at index: Value) throws(EvaluationError) -> Value {
    guard case .array(let entries, let otherwise) = array else { throw .unsupported }
    for entry in entries.reversed() where try areEqual(entry.index, index) { return entry.element }
    return otherwise
  }

  private mutating func areEqual(_ a: Value, _ b: Value) throws(EvaluationError) -> Bool {
    try spend()
    switch (a, b) {
    case (.bool(let x), .bool(let y)): return x == y
    case (.number(let x), .number(let y)): return x == y
    case (.bits(let x), .bits(let y)): return x == y
    case (.array(let entries, let otherwise), .array(let others, let other)):
      try spend(entries.count + others.count)
      for (index, _) in entries + others {
        if try !areEqual(element(of: a, at: index), element(of: b, at: index)) { return false }
      }
      if try areEqual(otherwise, other) { return true }
      // The arrays agree on all stored entries, but have different default values. With numbers as
      // indices, some index has no entry, so the arrays differ. With another index sort, the
      // entries might cover every index and make the defaults irrelevant, so give up.
      switch (entries + others).first?.index {
      case nil, .number: return false
      default: throw .unsupported
      }
    default: throw .unsupported
    }
  }
}
