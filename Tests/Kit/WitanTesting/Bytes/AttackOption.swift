/// An additional check of an attack, or an additional way to attack.
public struct AttackOption<App: Replicated>: Sendable {
  let change: @Sendable (inout AttackSettings<App>) -> Void

  /// A condition that holds in the first state and after each block.
  public static func invariant(
    _ name: String, _ holds: @escaping @Sendable (App) -> Bool
  ) -> Self {
    Self { $0.invariants.append((name, holds)) }
  }

  /// A simpler application that returns the same results. Its state isn't used.
  public static func model(_ model: some Replicated) -> Self { Self { $0.models.append(model) } }

  /// Pairs of operations whose order doesn't affect the state.
  public static func commuting(_ commute: @escaping @Sendable ([UInt8], [UInt8]) -> Bool) -> Self {
    Self { $0.commutations.append(commute) }
  }

  /// The processor time that `apply` may use for a request.
  public static func timeLimit(_ limit: Duration) -> Self { Self { $0.timeLimit = limit } }

  /// The largest size of the state: of the snapshot, or of the map's entries. By default it may grow
  /// by 1 MiB, and by 16 bytes for each byte of the operations.
  public static func stateLimit(bytes: Int) -> Self { Self { $0.stateLimit = bytes } }

  /// Queries whose answers are compared after each block, like results and states.
  public static func queries(_ queries: [[UInt8]]) -> Self { Self { $0.queries += queries } }

  /// An adversary that takes the place of half of the built-in ones. The name is one word.
  public static func adversary(_ name: String, _ adversary: some Adversary) -> Self {
    Self { $0.adversaries.append(Adversaries.Behaviour(name, adversary)) }
  }

  /// A checker for each cluster.
  public static func checker(_ make: @escaping @Sendable (CheckerContext) -> any Checker) -> Self {
    Self { $0.checkers.append(make) }
  }

  /// A condition for each scenario.
  public static func condition(_ condition: some NetworkCondition) -> Self {
    Self { $0.conditions.append(condition) }
  }
}

/// Link qualities and faults that are added to random scenarios. They become statements of the
/// scenario, and are shrunk and replayed like all others.
public protocol NetworkCondition: Sendable {
  func apply(to scenario: inout Scenario, _ draw: inout Draw)
}

struct AttackSettings<App: Replicated>: Sendable {
  var invariants: [(name: String, holds: @Sendable (App) -> Bool)] = []
  var models: [any Replicated] = []
  var commutations: [@Sendable ([UInt8], [UInt8]) -> Bool] = []
  var timeLimit: Duration?
  var stateLimit: Int?
  var queries: [[UInt8]] = []
  var adversaries: [Adversaries.Behaviour] = []
  var checkers: [@Sendable (CheckerContext) -> any Checker] = []
  var conditions: [any NetworkCondition] = []
}
