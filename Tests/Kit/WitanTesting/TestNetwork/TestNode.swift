import Witan
import WitanDraw
import WitanGossip
import WitanSimulation

/// A handle for a node of a ``TestNetwork``.
public struct TestNode {
  /// The maximum number of waiting messages; the oldest are dropped.
  public static let inboxLimit = 4_096

  public let network: TestNetwork
  public let index: Int

  // MARK: Life

  /// Starts the node, from its disk if it ran before.
  public func start() throws { try network.cluster.restart(ReplicaID(UInt32(index))) }

  /// Crashes the node, which loses all that isn't on its disk.
  public func stop() { network.cluster.crash(ReplicaID(UInt32(index))) }

  public var isRunning: Bool { network.cluster.isUp(index) }

  public var isByzantine: Bool {
    index >= network.configuration.nodes - network.configuration.byzantine
  }

  /// Its replica.
  public var replica: Replica { network.cluster.replica(at: index) }

  // MARK: Sending

  /// Signs a prepare, a commit or a checkpoint message, and sends it to the replicas of all other nodes. The node
  /// counts as faulty from then on.
  public func broadcast(_ vote: Statement) { network.cluster.broadcast(vote, from: index) }

  /// Publishes a signed message on a topic.
  public func broadcast(_ content: [UInt8], on topic: String) throws {
    try network.cluster.publish(content, on: network.number(of: topic), from: index)
  }

  /// Sends a message to one node. It may be lost.
  public func send(_ content: [UInt8], to receiver: Int) throws {
    try network.cluster.deliver(content, from: index, to: receiver)
  }

  /// Sends a message to one node. It may be lost.
  public func send(_ content: [UInt8], to receiver: TestNode) throws {
    try send(content, to: receiver.index)
  }

  // MARK: Receiving

  /// Subscribes to a topic. Without a handler, messages wait for ``takeMessages()``.
  public func subscribe(to topic: String, _ handler: ((TestMessage) -> Void)? = nil) throws {
    try network.cluster.subscribe(index, to: network.number(of: topic))
    network.listen(index, to: topic, handler)
  }

  /// Unsubscribes from a topic.
  public func unsubscribe(from topic: String) throws {
    try network.cluster.unsubscribe(index, from: network.number(of: topic))
    network.listen(index, to: topic, nil)
  }

  /// Handles messages sent to this node only, which otherwise wait for ``takeMessages()``.
  public func onMessage(_ handler: @escaping (TestMessage) -> Void) {
    network.listen(index, to: nil, handler)
  }

  /// Removes and returns the messages that no handler received.
  public func takeMessages() -> [TestMessage] { network.takeInbox(of: index) }

  // MARK: Peers

  /// Starts a discovery round now. The answers arrive as time passes.
  public func discoverPeers() { network.cluster.discoverPeers(index) }

  /// The known peers, by their signed records.
  public var peers: [PeerRecord] { network.cluster.peers(of: index) }

  /// The connected peers.
  public var neighbours: [TestNode] {
    network.cluster.neighbours(of: index).map { TestNode(network: network, index: $0) }
  }

  // MARK: Conditions

  /// Replaces the conditions of the network for this node's links; nil restores them.
  public func setConditions(_ quality: LinkQuality?) {
    network.cluster.setQuality(quality, of: index)
  }
}

/// A message that a node received.
public struct TestMessage: Hashable, Sendable {
  /// The sender, by its signature.
  public let sender: Int
  /// The topic; nil for a message to this node only.
  public let topic: String?
  public let content: [UInt8]
  /// The time of arrival.
  public let time: Duration
}

extension TestNetwork {
  /// A limit of the network.
  public enum TopicError: Error, Hashable, Sendable, CustomStringConvertible {
    /// There are too many topics.
    case tooManyTopics

    /// The problem.
    public var description: String {
      "there are \(TestNetwork.topicLimit) topics already, which is the maximum"
    }
  }
}
