/// One replica of a ``MockNetwork``: `network[2]`.
public struct MockNode<App: ReplicatedApplication> {
  let network: MockNetwork<App>
  public let index: Int

  var id: ReplicaID { ReplicaID(UInt32(index)) }

  // MARK: State

  public var isRunning: Bool { network.cluster.machines[index].state != .down }

  public var isByzantine: Bool { network.byzantine.contains(index) }

  /// The decided blocks that it has executed, in order. A replica that falls far behind fetches the
  /// state instead, and then lacks the blocks that it has skipped.
  public var blocks: [Block] { network.executed[index].sorted { $0.key < $1.key }.map(\.value) }

  /// Its own copy of all tables, which may be behind those of other replicas.
  public var state: Snapshot { network.cluster.machines[index].host.application.snapshot }

  /// The replicas against which it has evidence.
  public var convicted: [Int] {
    let evidence = network.cluster.replica(at: index).gatheredEvidence
    return Set(evidence.map { Int($0.culprit.rawValue) }).sorted()
  }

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
    try network.send(content, on: nil, from: index, to: [network[receiver].index])
  }

  // MARK: Receiving

  /// Subscribes to a topic. Without a handler, messages wait for ``takeMessages()``.
  public func subscribe(to topic: String, _ handler: ((MockMessage) -> Void)? = nil) {
    network.mailboxes[index].topics.insert(topic)
    network.mailboxes[index].handlers[topic] = handler
  }

  /// Unsubscribes from a topic.
  public func unsubscribe(from topic: String) {
    network.mailboxes[index].topics.remove(topic)
    network.mailboxes[index].handlers[topic] = nil
  }

  /// Handles messages sent to this node only, which otherwise wait for ``takeMessages()``.
  public func onMessage(_ handler: @escaping (MockMessage) -> Void) {
    network.mailboxes[index].handlers[nil] = handler
  }

  /// Removes and returns the messages that no handler received.
  public func takeMessages() -> [MockMessage] {
    exchange(&network.mailboxes[index].waiting, with: [])
  }

  // MARK: Peers

  /// Starts a discovery round now. The answers arrive as time passes.
  public func discoverPeers() { network.askForPeers(index) }

  /// The known peers, by their signed records.
  public var peers: [PeerRecord] { network.addressBooks[index].records }
}

/// A message that a node received.
public struct MockMessage: Hashable, Sendable {
  public let sender: Int
  /// The topic; nil for a message to this node only.
  public let topic: String?
  public let content: [UInt8]
  /// The time of arrival.
  public let time: Duration
}
