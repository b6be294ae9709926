/// The kind of a value. Each kind has a zero: false, view 0, the genesis, no new-view.
package enum Sort: String, CaseIterable, Sendable {
  case bool, member, quorum, epoch, view, height, block, checkpoint, viewChange, newView
}

/// A function whose values are fixed, or part of the state. All state begins as zero.
package struct Symbol: Hashable, Sendable {
  package enum Place: Sendable { case fixed, network, memory, journal }

  package let name: String
  package var place: Place
  package let parameters: [Sort]
  package let result: Sort

  init(_ name: String, _ place: Place, _ parameters: Sort..., is result: Sort = .bool) {
    self.name = name
    self.place = place
    self.parameters = parameters
    self.result = result
  }

  func callAsFunction(_ arguments: Formula...) -> Formula { Formula(.call(self), arguments) }
}

/// An expression of first-order logic, which a solver can reason about and a simulator can
/// evaluate.
package struct Formula: Hashable, Sendable {
  package enum Operator: String, Sendable {
    case and, or, not
    case choice = "ite"
    case equal = "="
    case less = "<"
    case next = "+ 1"
    case previous = "+ (- 1)"
  }

  package enum Head: Hashable, Sendable {
    case number(Int, Sort)
    case variable(String, Sort)
    case call(Symbol)
    case apply(Operator)
    /// A variable, a condition, and perhaps the variable's exclusive lower and inclusive upper
    /// bound.
    case all
    /// A variable for members, a condition that a quorum of them satisfies, and their epoch.
    case quorum
  }

  package let head: Head
  package let operands: [Formula]

  init(_ head: Head, _ operands: [Formula] = []) {
    self.head = head
    self.operands = operands
  }

  init(_ name: String, _ sort: Sort) { self.init(.variable(name, sort)) }

  var next: Formula { Formula(.apply(.next), [self]) }
  var previous: Formula { Formula(.apply(.previous), [self]) }

  /// This formula and all that it contains.
  package var parts: [Formula] { [self] + operands.flatMap(\.parts) }

  package var symbol: Symbol? { if case .call(let symbol) = head { symbol } else { nil } }

  /// Whether this is a variable in capitals, which stands for all values.
  package var isUniversal: Bool {
    if case .variable(let name, _) = head { name.first?.isUppercase == true } else { false }
  }

  static prefix func ! (a: Self) -> Self { Formula(.apply(.not), [a]) }
  static func && (a: Self, b: Self) -> Self { Formula(.apply(.and), [a, b]) }
  static func || (a: Self, b: Self) -> Self { Formula(.apply(.or), [a, b]) }
  static func ==> (a: Self, b: Self) -> Self { !a || b }
  static func === (a: Self, b: Self) -> Self { Formula(.apply(.equal), [a, b]) }
  static func < (a: Self, b: Self) -> Self { Formula(.apply(.less), [a, b]) }
  static func <= (a: Self, b: Self) -> Self { !(b < a) }

  func then(_ a: Self, else b: Self) -> Self { Formula(.apply(.choice), [self, a, b]) }

  func lies(above low: Self, upTo high: Self) -> Self { low < self && self <= high }
}

/// Implication.
infix operator ==> : TernaryPrecedence

func all(_ variable: Formula, _ condition: Formula) -> Formula {
  Formula(.all, [variable, condition])
}

func all(
  _ variable: Formula, above low: Formula, upTo high: Formula, _ condition: Formula
) -> Formula {
  Formula(.all, [variable, condition, low, high])
}

func some(_ variable: Formula, _ condition: Formula) -> Formula { !all(variable, !condition) }

/// A step that may happen whenever its rules hold.
package final class Action: Sendable {
  /// An assignment to all entries that match the target and the condition.
  package struct Update: Sendable {
    package let target: Formula
    package let value: Formula
    package let condition: Formula
  }

  package let name: String
  package let parameters: [Formula]
  package let rules: [(name: String, condition: Formula)]
  /// Each one sees the results of those before it.
  package let updates: [Update]

  init(
    _ name: String, _ parameters: Formula..., if rules: KeyValuePairs<String, Formula> = [:],
    then updates: [Update]
  ) {
    self.name = name
    self.parameters = parameters
    self.updates = updates
    self.rules = rules.map { ("\(name).\($0)", $1) }
  }
}

let always = !Formula(.number(0, .bool))

func set(
  _ target: Formula, to value: Formula = always, if condition: Formula = always
) -> Action.Update {
  Action.Update(target: target, value: value, condition: condition)
}

func clear(_ target: Formula, if condition: Formula = always) -> Action.Update {
  set(target, to: Formula(.number(0, target.symbol?.result ?? .bool)), if: condition)
}

/// A formula that holds in every reachable state.
struct Invariant: Sendable {
  enum Method {
    /// It holds at first, and each action preserves it.
    case steps
    /// The same, and each step is proved by induction on the height `H`, from zero upwards.
    case stepsAndHeights
    /// It follows from earlier invariants in the same state.
    case consequence
  }

  let name: String
  let method: Method
  /// The other invariants that its proof may use. With all of them, a solver loses its way.
  /// One that ends in `!` is used only for the same values of the variables that the two share.
  let basis: [Substring]
  let formula: Formula

  init(_ name: String, by method: Method = .steps, using basis: String = "", _ formula: Formula) {
    self.name = name
    self.method = method
    self.formula = formula
    self.basis = basis.split(separator: " ")
  }
}

extension Formula {
  package var symbols: [Symbol] { parts.compactMap(\.symbol) }
  var universals: [Formula] { parts.filter(\.isUniversal).distinct }

  /// Quantifies the variables in capitals.
  func closed(except fixed: [Formula] = []) -> Formula {
    universals.filter { !fixed.contains($0) }.reduce(self) { all($1, $0) }
  }

  var sort: Sort { if case .variable(_, let sort) = head { sort } else { symbol?.result ?? .bool } }

  /// The same about the journal instead of the memory.
  var inJournal: Formula {
    var symbol = symbol
    if symbol?.place == .memory { symbol?.place = .journal }
    return Formula(symbol.map(Head.call) ?? head, operands.map(\.inJournal))
  }
}

extension Symbol {
  var entries: Formula {
    Formula(.call(self), parameters.enumerated().map { Formula("X\($0)", $1) })
  }
}

extension Array where Element: Hashable {
  /// The first occurrence of each element.
  package var distinct: Self {
    var seen: Set<Element> = []
    return filter { seen.insert($0).inserted }
  }
}
