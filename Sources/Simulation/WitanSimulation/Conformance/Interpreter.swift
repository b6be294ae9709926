import WitanSpecification

/// Holds the specification's state in one run, and performs actions on it. It evaluates the rules
/// and updates that the specification gives, and contains no rules of the protocol itself.
struct Interpreter: Sendable {
  struct Key: Hashable {
    var first = 0
    var second = 0

    func hash(into hasher: inout Hasher) { hasher.combine(first &* 0x1_0000_01B3 &+ second) }
  }

  /// The values of one symbol for one member, or for the network. A symbol without further
  /// arguments uses `value`. Any other uses `entries`, in which a missing entry means zero.
  struct Table {
    var value = 0
    var entries: [Key: Int] = [:]
  }

  private typealias Node = CompiledAction.Node

  var facts: Facts
  /// The state: one table for each symbol and member, at index `symbol * members + member`.
  var tables: [Table]
  private let members: Int
  private var variables = CompiledAction.variables.map { _ in 0 }

  init(_ facts: Facts) {
    self.facts = facts
    members = facts.isCorrect.count
    tables = Array(repeating: Table(), count: members * CompiledAction.tables.count)
  }

  /// The indices in `tables` of a member's tables for the symbols that `isWanted` selects.
  func places(of member: Int, where isWanted: (Symbol) -> Bool) -> [Int] {
    CompiledAction.tables.enumerated().filter { isWanted($1) }.map { $0.offset * members + member }
  }

  func value(named name: String, of member: Int) -> Int {
    tables[places(of: member) { $0.name == name }[0]].value
  }

  func value(named name: String, of member: Int, at height: Int) -> Int {
    tables[places(of: member) { $0.name == name }[0]].entries[Key(first: height)] ?? 0
  }

  /// An argument of the last action. After a rule about all members or heights has failed, its
  /// variable has the value for which it did.
  func variable(_ name: String) -> Int {
    let index = CompiledAction.variables.firstIndex {
      if case .variable(name, _) = $0.head { true } else { false }
    }
    return index.map { variables[$0] } ?? 0
  }

  /// Performs an action, or returns the index of the first rule that forbids it.
  mutating func perform(_ action: Action, _ arguments: SIMD4<Int>, isChecked: Bool = true) -> Int? {
    guard let compiled = CompiledAction.all[ObjectIdentifier(action)] else { return 0 }
    for index in compiled.parameters.indices {
      variables[compiled.parameters[index]] = arguments[index]
    }
    if isChecked, let broken = compiled.rules.firstIndex(where: { value($0) == 0 }) {
      return broken
    }
    for (target, new, condition, isOfMany) in compiled.updates {
      let (place, key) = locate(target)
      if isOfMany {
        // any order: whether an entry is cleared doesn't depend on the others
        for key in Array(tables[place].entries.keys) {
          variables[target.operands[1].index] = key.first
          if target.count > 2 { variables[target.operands[2].index] = key.second }
          if value(condition) == 1 { tables[place].entries[key] = nil }
        }
      } else if value(condition) == 1, case let new = value(new) {
        if let key { tables[place].entries[key] = new } else { tables[place].value = new }
      }
    }
    return nil
  }

  @inline(__always)
  private mutating func locate(_ node: Node) -> (place: Int, key: Key?) {
    let start = node.isOfMember ? 1 : 0
    let place = node.index * members + (node.isOfMember ? value(node.operands[0]) : 0)
    guard node.count > start else { return (place, nil) }
    return (
      place,
      Key(
        first: value(node.operands[start]),
        second: node.count > start + 1 ? value(node.operands[start + 1]) : 0)
    )
  }

  /// Evaluates a formula. All values are integers, with 1 for true and 0 for false.
  private mutating func value(_ node: Node) -> Int {
    // swift-format-ignore: NeverUseImplicitlyUnwrappedOptionals
    let part: UnsafePointer<Node>! = node.operands
    switch node.kind {
    case .zero: return 0
    case .variable: return variables[node.index]
    case .fact(let name):
      return facts.value(of: name, value(part[0]), node.count > 1 ? value(part[1]) : 0)
    case .state:
      let (place, key) = locate(node)
      guard let key else { return tables[place].value }
      return tables[place].entries[key] ?? 0
    case .apply(.and): return value(part[0]) == 0 ? 0 : value(part[1])
    case .apply(.or): return value(part[0]) == 1 ? 1 : value(part[1])
    case .apply(.not): return 1 - value(part[0])
    case .apply(.choice): return value(part[2 - value(part[0])])
    case .apply(.equal): return value(part[0]) == value(part[1]) ? 1 : 0
    case .apply(.less): return value(part[0]) < value(part[1]) ? 1 : 0
    case .apply(.next): return value(part[0]) &+ 1
    case .apply(.previous): return value(part[0]) &- 1
    case .all:
      var (low, high) = node.count == 2 ? (-1, members - 1) : (value(part[2]), value(part[3]))
      while low < high {
        low += 1
        variables[part[0].index] = low
        if value(part[1]) == 0 { return 0 }
      }
      return 1
    case .quorum:
      let epoch = value(part[2])
      var power = UInt64(0)
      var total = UInt64(0)
      guard epoch < facts.epochs.count else { return 0 }
      for member in 0..<members {
        variables[part[0].index] = member
        total += facts.epochs[epoch].powers[member]
        if value(part[1]) == 1 { power += facts.epochs[epoch].powers[member] }
      }
      return total > 0 && isQuorum(power, of: total) ? 1 : 0
    }
  }
}
