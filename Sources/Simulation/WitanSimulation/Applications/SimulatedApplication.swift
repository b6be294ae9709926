import Witan
import WitanDraw

/// An application with the operations that its clients send. Clusters and scenarios run one.
///
/// ```swift
/// var scenario = Scenario()
/// scenario.application = SimulatedApplication("notebook", Notebook()) { draw in
///   [draw.integer(in: 97...122)]
/// }
/// ```
///
/// Applications with the same name are equal.
public struct SimulatedApplication: Hashable, Sendable {
  /// The name in scenario files: one word.
  public let name: String
  package let workload: any Workload

  package init(_ name: String, workload: any Workload) {
    self.name = name
    self.workload = workload
  }

  /// An application whose clients draw each operation from the run's seed.
  public init(
    _ name: String, _ application: some Replicated,
    operation: @escaping @Sendable (inout Draw) -> [UInt8]
  ) {
    self.init(name, workload: OperationWorkload(application: application) { operation(&$1) })
  }

  /// An application whose clients send these operations in turn, and then start again. Without
  /// operations they send nothing.
  public init(_ name: String, _ application: some Replicated, operations: [[UInt8]]) {
    let workload = OperationWorkload(application: application) { number, _ in
      operations.isEmpty ? nil : operations[Int(number % UInt64(operations.count))]
    }
    self.init(name, workload: workload)
  }

  /// A key-value store.
  public static let store = Self("store", workload: StoreWorkload(needsDeposit: false))
  /// A key-value store whose clients pay a deposit, so that validity depends on the state.
  public static let deposits = Self("deposits", workload: StoreWorkload(needsDeposit: true))

  public static func == (one: Self, other: Self) -> Bool { one.name == other.name }

  public func hash(into hasher: inout Hasher) { hasher.combine(name) }

  /// Whether it is the built-in ledger.
  var hasClaims: Bool { workload.hasClaims }

  var isBuiltIn: Bool { workload.isBuiltIn }
}

/// The applications and additional adversaries that scenarios can name.
public struct Catalogue: Sendable {
  public var applications: [SimulatedApplication]
  /// Adversaries besides ``Adversaries/all``.
  public var adversaries: [Adversaries.Behaviour]

  public init(
    applications: [SimulatedApplication] = [.store, .deposits],
    adversaries: [Adversaries.Behaviour] = []
  ) {
    self.applications = applications
    self.adversaries = adversaries
  }
}
