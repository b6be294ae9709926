import Witan
import WitanDraw
import WitanGossip
import WitanSimulation

/// Creates a simulated network for a test, whose last nodes are Byzantine.
///
/// ```swift
/// let network = try createTestNetwork(nodes: 10, byzantine: 3)
/// try network.start()
/// try network[1].subscribe(to: "blocks") { print("\($0.sender) sent \($0.content)") }
/// network.run(for: .seconds(5))
/// try network[0].broadcast([1, 2, 3], on: "blocks")
/// network.run(for: .seconds(1))
/// ```
public func createTestNetwork(
  nodes: Int, byzantine: Int = 0, seed: UInt64 = 1
) throws -> TestNetwork {
  try TestNetwork(.init(nodes: nodes, byzantine: byzantine, seed: seed))
}

/// A simulated network with a handle for each node: shipped replicas with gossip, in one thread and
/// virtual time.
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
    public var adversaries = ["false-neighbour", "equivocating-leader", "double-voter"]
    /// The number of bootstrap nodes.
    public var bootstrap = 2
    /// The configuration of gossip. Its own number of bootstrap nodes is ignored.
    public var gossip = Cluster.Gossip()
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

  /// The maximum number of nodes.
  public static let nodeLimit = Cluster.discoveryLimit
  /// The maximum number of topics, which routers remember.
  public static let topicLimit = 64

  public let configuration: Configuration
  /// The simulated cluster. Changes to it affect the nodes.
  public var cluster: Cluster
  private var oracle: Oracle
  /// The topics by name. Their numbers follow those of the replicas' topics.
  private var topics: [String] = []
  private var listeners: [Listeners]

  private struct Listeners {
    var topics: [String: (TestMessage) -> Void] = [:]
    var direct: ((TestMessage) -> Void)?
    var inbox: [TestMessage] = []
  }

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
    listeners = Array(repeating: Listeners(), count: configuration.nodes)
    cluster = try Cluster(configuration.cluster)
    oracle = Oracle(watching: &cluster)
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
      guard let next = cluster.nextTime(), next <= limit else { break }
      cluster.step()
      oracle.watch(&cluster)
      callHandlers()
    }
    cluster.run(until: limit)
    return isDone()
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

  // MARK: Receiving

  func number(of topic: String) throws(TopicError) -> Topic {
    let index: Int
    if let known = topics.firstIndex(of: topic) {
      index = known
    } else {
      guard topics.count < Self.topicLimit else { throw .tooManyTopics }
      index = topics.count
      topics.append(topic)
    }
    return Topic(Cluster.decisionsTopic.rawValue + 1 + UInt16(index))
  }

  private func name(of topic: Topic?) -> String? {
    topic.map { topics[Int($0.rawValue) - Int(Cluster.decisionsTopic.rawValue) - 1] }
  }

  func listen(_ node: Int, to topic: String?, _ handler: ((TestMessage) -> Void)?) {
    if let topic {
      listeners[node].topics[topic] = handler
    } else {
      listeners[node].direct = handler
    }
  }

  func takeInbox(of node: Int) -> [TestMessage] {
    defer { listeners[node].inbox.removeAll() }
    return listeners[node].inbox
  }

  private func callHandlers() {
    for received in cluster.takeMessages() {
      let node = received.node
      let message = TestMessage(
        sender: received.message.author, topic: name(of: received.message.topic),
        content: received.message.content, time: Duration(received.time))
      let handler =
        message.topic.map { listeners[node].topics[$0] } ?? listeners[node].direct
      if let handler {
        handler(message)
      } else {
        if listeners[node].inbox.count == TestNode.inboxLimit {
          listeners[node].inbox.removeFirst()
        }
        listeners[node].inbox.append(message)
      }
    }
  }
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
    var gossip = gossip
    gossip.bootstrap = bootstrap
    cluster.gossip = gossip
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
