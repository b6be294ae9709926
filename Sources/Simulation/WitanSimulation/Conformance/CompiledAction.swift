import WitanSpecification

/// An action of the specification in a form that is quick to evaluate.
final class CompiledAction: @unchecked Sendable {
  // Unchecked: the nodes never change.

  /// A formula, whose operands lie next to each other. It is made once, and lives as long as the
  /// process.
  struct Node {
    enum Kind {
      case zero, variable, state, all, quorum
      case fact(Facts.Name)
      case apply(Formula.Operator)
    }

    let kind: Kind
    /// The number of a variable or a table.
    var index = 0
    var count = 0
    // swift-format-ignore: NeverUseImplicitlyUnwrappedOptionals
    var operands: UnsafePointer<Node>!
    /// Whether the first operand is a member, which has tables of its own.
    var isOfMember = false

    init(_ formula: Formula) {
      switch formula.head {
      case .number: kind = .zero
      case .variable:
        kind = .variable
        index = variables.firstIndex(of: formula) ?? 0
      case .apply(let operation): kind = .apply(operation)
      case .all: kind = .all
      case .quorum: kind = .quorum
      case .call(let symbol):
        kind = Facts.Name(rawValue: symbol.name).map(Kind.fact) ?? .state
        index = tables.firstIndex(of: symbol.synced) ?? -1
        isOfMember = symbol.parameters.first == .member
      }
      let nodes = UnsafeMutableBufferPointer<Node>.allocate(capacity: formula.operands.count)
      count = nodes.initialize(fromContentsOf: formula.operands.map(Node.init))
      operands = UnsafePointer(nodes.baseAddress)
    }
  }

  private static let actions = Action.ofMembers + [.assume]
  private static let conditions = actions.flatMap(\.rules).map(\.condition)
  /// The state that some rule reads.
  static let tables = conditions.flatMap(\.symbols).filter { $0.place != .fixed }.map(\.synced)
    .distinct
  static let variables = (conditions + actions.flatMap(\.updates).map(\.target)).flatMap(\.parts)
    .filter { if case .variable = $0.head { true } else { false } }.distinct
  static let all = Dictionary(
    uniqueKeysWithValues: actions.map { (ObjectIdentifier($0), CompiledAction($0)) })

  let parameters: [Int]
  let rules: [Node]
  /// An update of many entries always clears them.
  let updates: [(target: Node, value: Node, condition: Node, isOfMany: Bool)]

  private init(_ action: Action) {
    parameters = action.parameters.map { Node($0).index }
    rules = action.rules.map { Node($0.condition) }
    updates = action.updates.filter { $0.target.symbol.map(Self.tables.contains) == true }.map {
      (
        Node($0.target), Node($0.value), Node($0.condition),
        $0.target.operands.contains(where: \.isUniversal)
      )
    }
  }
}

extension Symbol {
  /// Each step is followed by `sync`, so that the memory and the journal share their tables.
  fileprivate var synced: Symbol {
    var symbol = self
    if place == .journal { symbol.place = .memory }
    return symbol
  }
}
