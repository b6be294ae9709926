import Witan
import WitanDraw
import WitanSimulation

/// A handle for a node of a ``TestNetwork``.
public struct TestNode {
  public let network: TestNetwork
  public let index: Int

  // MARK: Life

  /// Starts the node, from its disk if it ran before.
  public func start() throws { try network.cluster.restart(ReplicaID(UInt32(index))) }

  /// Crashes the node, which loses all that isn't on its disk.
  public func stop() { network.cluster.crash(ReplicaID(UInt32(index))) }

  public var isRunning: Bool { network.cluster.standing(of: index) != .down }

  public var isByzantine: Bool {
    index >= network.configuration.nodes - network.configuration.byzantine
  }

  /// Its replica.
  public var replica: Replica { network.cluster.replica(at: index) }

  // MARK: Sending

  /// Signs a prepare, a commit or a checkpoint message, and sends it to the replicas of all other nodes. The node
  /// counts as faulty from then on.
  public func broadcast(_ vote: Statement) { network.cluster.broadcast(vote, from: index) }

  /// Sends a message to the other nodes that subscribe to a topic. Each copy may be lost.
  public func broadcast(_ content: [UInt8], on topic: String) throws {
    try network.send(content, on: topic, from: index, to: network.indices.filter { $0 != index })
  }

  /// Sends a message to one node. It may be lost.
  public func send(_ content: [UInt8], to receiver: Int) throws {
    try network.send(content, on: nil, from: index, to: [receiver])
  }

  /// Sends a message to one node. It may be lost.
  public func send(_ content: [UInt8], to receiver: TestNode) throws {
    try send(content, to: receiver.index)
  }

  // MARK: Receiving

  /// Subscribes to a topic. Without a handler, messages wait for ``takeMessages()``.
  public func subscribe(to topic: String, _ handler: ((TestMessage) -> Void)? = nil) {
    network.mailboxes[index].topics.insert(topic)
    network.mailboxes[index].handlers[topic] = handler
  }

  /// Unsubscribes from a topic.
  public func unsubscribe(from topic: String) {
    network.mailboxes[index].topics.remove(topic)
    network.mailboxes[index].handlers[topic] = nil
  }

  /// Handles messages sent to this node only, which otherwise wait for ``takeMessages()``.
  public func onMessage(_ handler: @escaping (TestMessage) -> Void) {
    network.mailboxes[index].handlers[nil] = handler
  }

  /// Removes and returns the messages that no handler received.
  public func takeMessages() -> [TestMessage] {
    exchange(&network.mailboxes[index].waiting, with: [])
  }

  // MARK: Peers

  /// Starts a discovery round now. The answers arrive as time passes.
  public func discoverPeers() { network.askForPeers(index) }

  /// The known peers, by their signed records.
  public var peers: [PeerRecord] { network.addressBooks[index].records }

  // MARK: Conditions

  /// Replaces the conditions of the network for this node's links; nil restores them.
  public func setConditions(_ quality: LinkQuality?) {
    network.cluster.setQuality(quality, of: index)
  }
}

/// A message that a node received.
public struct TestMessage: Hashable, Sendable {
  public let sender: Int
  /// The topic; nil for a message to this node only.
  public let topic: String?
  public let content: [UInt8]
  /// The time of arrival.
  public let time: Duration
}
