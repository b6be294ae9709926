import Witan
import WitanDraw
import WitanGossip

/// Listeners, discovery, and signed messages between machines.
extension Cluster {
  /// The configuration of gossip and discovery.
  ///
  /// Messages to a single node use a direct link, or a relay if neither can dial the other. Damaged
  /// messages are detected by the link, and lost.
  public struct Gossip: Hashable, Sendable {
    /// The parameters of the router.
    public var parameters = GossipParameters()
    /// The share of nodes behind a NAT.
    public var nat = 0.0
    /// The share of those that can't be reached by hole punching either.
    public var symmetric = 0.25
    /// The time that a member waits for each one before it in line to announce a decision to the
    /// listeners.
    public var turn: Micros = .milliseconds(500)
    /// The number of bootstrap nodes; 0 disables discovery: nodes know some neighbours from the
    /// start.
    public var bootstrap = 0
    /// The interval between discovery rounds.
    public var discoveryInterval: Micros = .seconds(1)
    /// The time that listeners stay online, in microseconds; nil is for ever.
    public var stay: Distribution?
    /// The time that they are offline in between.
    public var absence = Distribution.exponential(mean: 60_000_000)

    public init() {}
  }

  /// The reason why a message can't be sent.
  public enum MessageError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The cluster has no overlay.
    case noGossip
    case noSuchNode(Int)
    case down(Int)
    /// The topic is used by replicas.
    case reserved(Topic)
    /// The content is too long.
    case tooLong(Int)

    /// The problem and its remedy.
    public var description: String {
      switch self {
      case .noGossip: "the cluster has no gossip; add it to the configuration"
      case .noSuchNode(let node): "node \(node) doesn't exist"
      case .down(let node): "node \(node) isn't running; start it first"
      case .reserved(let topic): "topic \(topic) is reserved for replicas; use 2 or higher"
      case .tooLong(let count):
        "\(count) bytes are too many; send at most \(SignedMessage.contentLimit)"
      }
    }
  }

  /// A message that a machine received.
  public struct ReceivedMessage: Hashable, Sendable {
    public let time: Micros
    /// The receiver.
    public let node: Int
    public let message: SignedMessage
  }

  /// The topic of decisions.
  package static let decisionsTopic: Topic = 1
  /// The maximum number of nodes with discovery. Each of them keeps the records of all others.
  package static let discoveryLimit = 1_024

  // MARK: Listeners

  /// The state of all listeners, machines first; empty if the configuration has none.
  public var listeners: [Listener] { overlay?.listeners ?? [] }

  /// The nodes that only follow. They come after machines and clients.
  public var listenerNodes: Range<Int> { overlay?.listenerNodes ?? 0..<0 }

  /// The lowest height known to all correct listeners that are up, machines included; nil without
  /// listeners.
  public var heardByAll: SequenceNumber? {
    guard let overlay, !overlay.listeners.isEmpty else { return nil }
    let nodes = machines.indices.filter { machines[$0].isHonest } + listenerNodes
    return nodes.filter(isUp).map { overlay.listeners[overlay.listener(at: $0)].height }.min()
  }

  /// The number of listeners that are up, and of those that know a height.
  public func listening(_ height: SequenceNumber) -> (present: Int, informed: Int) {
    guard let overlay else { return (0, 0) }
    let present = listenerNodes.filter(overlay.isUp)
    return (
      present.count, present.count { overlay.listeners[overlay.listener(at: $0)].height >= height }
    )
  }

  public func isUp(_ node: Int) -> Bool {
    node < machines.count ? machines[node].isUp : overlay?.isUp(node) ?? false
  }

  // MARK: Neighbours

  /// The gossip neighbours of a node.
  public func neighbours(of node: Int) -> [Int] {
    overlay?.gossipNetwork.neighbours(of: node) ?? []
  }

  /// The neighbours in a node's mesh for a topic.
  public func mesh(of node: Int, on topic: Topic) -> [Int] {
    overlay?.gossipNetwork.nodes[node].router?.mesh(of: topic).map(\.offset) ?? []
  }

  /// The number of messages sent over gossip, counting copies.
  public var gossiped: UInt64 { overlay?.gossipNetwork.sent ?? 0 }

  /// The signed records of other nodes that a node keeps; empty without discovery.
  public func peers(of node: Int) -> [PeerRecord] {
    overlay?.discoveryNetwork?.known(to: node) ?? []
  }

  /// Has a node look for peers now.
  public mutating func discoverPeers(_ node: Int) {
    guard node >= machines.count || machines[node].state == .running else { return }
    overlay?.discoveryNetwork?.ask(node, at: fabric.now, over: &fabric.network, into: &fabric.queue)
  }

  // MARK: Messages

  /// Publishes a message on a topic.
  public mutating func publish(
    _ content: [UInt8], on topic: Topic, from node: Int
  ) throws(MessageError) {
    let message = try sign(content, on: topic, by: node)
    overlay?.publish(
      GossipPayload(.signed(message), from: node), to: topic, from: node, on: &fabric)
  }

  /// Sends a message to one machine. It may be lost.
  public mutating func deliver(
    _ content: [UInt8], from node: Int, to receiver: Int
  ) throws(MessageError) {
    try check(receiver, nil)
    let message = try sign(content, on: nil, by: node)
    if node != receiver { overlay?.send(message, from: node, to: receiver, on: &fabric) }
  }

  /// Subscribes a machine to a topic, also after restarts.
  public mutating func subscribe(_ node: Int, to topic: Topic) throws(MessageError) {
    try check(node, topic)
    overlay?.subscribe(node, to: topic, true, on: &fabric)
  }

  public mutating func unsubscribe(_ node: Int, from topic: Topic) throws(MessageError) {
    try check(node, topic)
    overlay?.subscribe(node, to: topic, false, on: &fabric)
  }

  /// Removes and returns the received messages.
  public mutating func takeMessages() -> [ReceivedMessage] {
    defer { overlay?.receivedMessages = [] }
    return overlay?.receivedMessages ?? []
  }

  private func check(_ node: Int, _ topic: Topic?) throws(MessageError) {
    guard overlay != nil else { throw .noGossip }
    if let topic, topic <= Self.decisionsTopic { throw .reserved(topic) }
    guard machines.indices.contains(node) else { throw .noSuchNode(node) }
  }

  private mutating func sign(
    _ content: [UInt8], on topic: Topic?, by node: Int
  ) throws(MessageError) -> SignedMessage {
    try check(node, topic)
    guard machines[node].state == .running else { throw .down(node) }
    guard content.count <= SignedMessage.contentLimit else { throw .tooLong(content.count) }
    guard let message = overlay?.sign(content, on: topic, by: node) else { throw .noGossip }
    return message
  }
}
