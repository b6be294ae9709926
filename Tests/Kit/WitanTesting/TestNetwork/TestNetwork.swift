import Witan
import WitanDraw
import WitanSimulation

/// Creates a simulated network for a test, whose last nodes are Byzantine.
///
/// ```swift
/// let network = try createTestNetwork(nodes: 10, byzantine: 3)
/// try network.start()
/// network[1].subscribe(to: "blocks") { print("\($0.sender) sent \($0.content)") }
/// try network[0].broadcast([1, 2, 3], on: "blocks")
/// network.run(for: .seconds(1))
/// ```
public func createTestNetwork(
  nodes: Int, byzantine: Int = 0, seed: UInt64 = 1
) throws -> TestNetwork {
  try TestNetwork(.init(nodes: nodes, byzantine: byzantine, seed: seed))
}

/// A simulated network with a handle for each node: shipped replicas in one thread and virtual
/// time.
///
/// Time passes only in ``run(for:)`` and ``run(for:until:)``. Handlers are called between two
/// events, and may use the network.
public final class TestNetwork {
  /// The configuration of a network.
  public struct Configuration: Hashable, Sendable {
    /// The number of nodes.
    public var nodes: Int
    /// The number of Byzantine nodes: the last ones.
    public var byzantine: Int
    /// Their adversaries in turn, by name: see `Adversaries`.
    public var adversaries = ["liar", "equivocating-leader", "double-voter"]
    /// The number of bootstrap nodes.
    public var bootstrap = 2
    /// The conditions of the network.
    public var conditions = Conditions()
    /// The protocol parameters.
    public var parameters = Parameters.withoutDelays
    /// The seed of all random choices.
    public var seed: UInt64

    /// A network with a latency of 10 to 50 ms.
    public init(nodes: Int, byzantine: Int = 0, seed: UInt64 = 1) {
      self.nodes = nodes
      self.byzantine = byzantine
      self.seed = seed
      conditions.quality.latency = .uniform(low: 10_000, high: 50_000)
    }
  }

  /// An invalid configuration.
  public enum Impossible: Error, Equatable, Sendable, CustomStringConvertible {
    /// The number of nodes is out of range.
    case nodes(Int)
    /// The number of Byzantine nodes is out of range.
    case byzantine(Int, of: Int)
    /// There is no such adversary.
    case adversary(String)
    /// Discovery needs a bootstrap node.
    case bootstrap(Int)

    /// The problem and its remedy.
    public var description: String {
      switch self {
      case .nodes(let count):
        "\(count) nodes are not possible; give 1 to \(TestNetwork.nodeLimit)"
      case .byzantine(let count, let nodes):
        "\(count) of \(nodes) nodes can't be Byzantine; give 0 to \(nodes)"
      case .adversary(let name):
        "'\(name)' isn't an adversary; see Adversaries.all"
      case .bootstrap(let count):
        "\(count) bootstrap nodes are too few; give at least 1"
      }
    }
  }

  /// The maximum number of nodes. Each of them keeps the records of all others.
  public static let nodeLimit = 1_024

  public let configuration: Configuration
  /// The simulated cluster. Changes to it affect the nodes.
  public var cluster: Cluster
  private var oracle: Oracle
  var mailboxes: [Mailbox]
  var addressBooks: [AddressBook<ReplicaID>] = []
  /// Arrivals of messages and rounds of discovery, the next one last.
  private var agenda: [(time: Micros, action: (TestNetwork) -> Void)] = []

  /// Creates a network whose nodes aren't started.
  public init(_ configuration: Configuration) throws {
    guard (1...Self.nodeLimit).contains(configuration.nodes) else {
      throw Impossible.nodes(configuration.nodes)
    }
    guard (0...configuration.nodes).contains(configuration.byzantine) else {
      throw Impossible.byzantine(configuration.byzantine, of: configuration.nodes)
    }
    guard configuration.bootstrap > 0 else { throw Impossible.bootstrap(configuration.bootstrap) }
    for name in configuration.adversaries where Adversaries.named(name) == nil {
      throw Impossible.adversary(name)
    }
    self.configuration = configuration
    mailboxes = Array(repeating: Mailbox(), count: configuration.nodes)
    cluster = try Cluster(configuration.cluster)
    oracle = Oracle(watching: &cluster)
    beginDiscovery()
  }

  /// What the checkers of safety have found so far.
  public var violations: [Violation] { oracle.violations }

  // MARK: Nodes

  public func start() throws { for node in self { try node.start() } }

  /// The nodes that aren't Byzantine.
  public var honest: [TestNode] { filter { !$0.isByzantine } }

  /// The Byzantine nodes.
  public var byzantine: [TestNode] { filter(\.isByzantine) }

  // MARK: Time

  public var now: Duration { Duration(cluster.now) }

  public func run(for span: Duration) { _ = run(for: span) { false } }

  /// Runs until a condition holds, at most for a span; returns whether it holds.
  @discardableResult
  public func run(for span: Duration, until isDone: () -> Bool) -> Bool {
    let limit = cluster.now + Micros(span)
    while true {
      if isDone() { return true }
      if let next = cluster.nextTime(), next <= Swift.min(limit, agenda.last?.time ?? limit) {
        cluster.step()
        oracle.watch(&cluster)
      } else if let next = agenda.last?.time, next <= limit {
        cluster.run(until: next)
        agenda.removeLast().action(self)
      } else {
        break
      }
    }
    cluster.run(until: limit)
    return isDone()
  }

  func schedule(at time: Micros, _ action: @escaping (TestNetwork) -> Void) {
    let place = agenda.lastIndex { $0.time > time }.map { $0 + 1 } ?? 0
    agenda.insert((time, action), at: place)
  }

  // MARK: Conditions

  /// The conditions of the network.
  public var conditions: Conditions {
    get { cluster.conditions }
    set { cluster.conditions = newValue }
  }

  /// Splits the network into groups.
  public func partition(_ groups: [[Int]]) {
    cluster.partition(groups.map { group in group.map { ReplicaID(UInt32(clamping: $0)) } })
  }

  /// Removes all partitions, and the conditions of single nodes.
  public func heal() { cluster.heal() }

  /// Sends an operation to all replicas, which execute it in the agreed order.
  public func submit(_ operation: KeyValueStore.Command) { cluster.submit(operation) }
}

extension TestNetwork: RandomAccessCollection {
  public var startIndex: Int { 0 }

  public var endIndex: Int { configuration.nodes }

  public subscript(index: Int) -> TestNode { TestNode(network: self, index: index) }
}

extension TestNetwork.Configuration {
  /// The configuration of the cluster.
  fileprivate var cluster: Cluster.Configuration {
    var cluster = Cluster.Configuration(replicas: nodes, seed: seed)
    cluster.conditions = conditions
    cluster.parameters = parameters
    cluster.asleep = NodeSet(0..<nodes)
    cluster.watch = []
    for (turn, node) in (nodes - byzantine..<nodes).enumerated() where !adversaries.isEmpty {
      let name = adversaries[turn % adversaries.count]
      cluster.adversaryRoles.append(AdversaryRole(name, machines: [node]))
    }
    return cluster
  }
}
