import Witan
import WitanGossip

/// Signed messages between nodes, for users of `TestNetwork`.
extension Cluster {
  /// The reason why a message can't be sent.
  public enum MessageError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The cluster has a full mesh.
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
      case .noGossip: "the cluster has no gossip; configure a gossip topology"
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

  /// Publishes a message on a topic.
  public mutating func publish(
    _ content: [UInt8], on topic: Topic, from node: Int
  ) throws(MessageError) {
    try check(topic)
    let message = try write(content, on: topic, by: node)
    publish(GossipPayload(.signed(message), from: node), on: topic, from: node)
  }

  /// Sends a message to one machine. It may be lost.
  public mutating func deliver(
    _ content: [UInt8], from node: Int, to receiver: Int
  ) throws(MessageError) {
    guard machines.indices.contains(receiver) else { throw .noSuchNode(receiver) }
    let message = try write(content, on: nil, by: node)
    guard node != receiver else { return }
    send(message, from: node, to: receiver)
  }

  /// Subscribes a machine to a topic, also after restarts.
  public mutating func subscribe(_ node: Int, to topic: Topic) throws(MessageError) {
    try check(topic)
    guard machines.indices.contains(node) else { throw .noSuchNode(node) }
    guard gossipNetwork?.nodes[node].topics.contains(topic) == false else { return }
    gossipNetwork?.nodes[node].topics.append(topic)
    gossipNetwork?.give(.subscribe(topic), to: node, at: now, over: &network, into: &queue)
  }

  /// Unsubscribes a machine from a topic.
  public mutating func unsubscribe(_ node: Int, from topic: Topic) throws(MessageError) {
    try check(topic)
    guard machines.indices.contains(node) else { throw .noSuchNode(node) }
    gossipNetwork?.nodes[node].topics.removeAll { $0 == topic }
    gossipNetwork?.give(.unsubscribe(topic), to: node, at: now, over: &network, into: &queue)
  }

  /// Removes and returns the received messages.
  public mutating func takeMessages() -> [ReceivedMessage] {
    defer { receivedMessages.removeAll(keepingCapacity: true) }
    return receivedMessages
  }

  /// The neighbours in a node's mesh for a topic.
  public func mesh(of node: Int, on topic: Topic) -> [Int] {
    gossipNetwork?.nodes[node].router?.mesh(of: topic).map(\.offset) ?? []
  }

  private func check(_ topic: Topic) throws(MessageError) {
    guard gossipNetwork != nil else { throw .noGossip }
    guard topic > Self.decisionsTopic else { throw .reserved(topic) }
  }

  private mutating func write(
    _ content: [UInt8], on topic: Topic?, by node: Int
  ) throws(MessageError) -> SignedMessage {
    guard gossipNetwork != nil else { throw .noGossip }
    guard machines.indices.contains(node) else { throw .noSuchNode(node) }
    guard machines[node].state == .running else { throw .down(node) }
    guard content.count <= SignedMessage.contentLimit else { throw .tooLong(content.count) }
    sentMessages += 1
    return SignedMessage(
      author: node, number: sentMessages, topic: topic, content: content,
      signedBy: machines[node].signer, network: genesis.digest)
  }

  /// Sends a message to a machine, through a relay if necessary.
  private mutating func send(_ message: SignedMessage, from node: Int, to receiver: Int) {
    let next: Int
    switch path(from: node, to: receiver) {
    case .direct, .reversed, .punched: next = receiver
    case .relayed(let relay): next = relay.offset
    case .none: return
    }
    directMessages.send(
      .init(
        content: .signed(message, to: receiver), sender: node, receiver: next,
        size: message.encoded.count),
      at: now, over: &network, into: &queue)
  }

  /// A message arrives at its receiver, or at a relay.
  mutating func receive(_ message: SignedMessage, to receiver: Int, at node: Int) {
    guard node == receiver else { return send(message, from: node, to: receiver) }
    if isAuthentic(message) {
      receivedMessages.append(ReceivedMessage(time: now, node: node, message: message))
    }
  }

  /// A message arrives over gossip; returns the verdict for the router.
  mutating func receive(
    _ message: SignedMessage, on topic: Topic, at node: Int
  ) -> GossipValidation {
    guard message.topic == topic, isAuthentic(message) else { return .reject }
    receivedMessages.append(ReceivedMessage(time: now, node: node, message: message))
    return .accept
  }

  private func isAuthentic(_ message: SignedMessage) -> Bool {
    machines.indices.contains(message.author)
      && message.isAuthentic(
        scheme, by: machines[message.author].signer.publicKey, network: genesis.digest)
  }
}
