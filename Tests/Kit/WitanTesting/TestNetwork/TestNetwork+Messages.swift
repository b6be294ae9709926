import Witan
import WitanSimulation

/// The signed address of a node of a ``TestNetwork``. The address is the node's number.
public typealias PeerRecord = SignedAddress<ReplicaID>

/// A test's own messages, and discovery. Both use the links of the replicas.
extension TestNetwork {
  struct Mailbox {
    var topics: Set<String> = []
    /// By topic; nil is for messages to this node only.
    var handlers: [String?: (TestMessage) -> Void] = [:]
    var waiting: [TestMessage] = []
  }

  /// The reason why a message can't be sent.
  public enum MessageError: Error, Equatable, Sendable, CustomStringConvertible {
    case noSuchNode(Int)
    case down(Int)

    /// The problem and its remedy.
    public var description: String {
      switch self {
      case .noSuchNode(let node): "node \(node) doesn't exist"
      case .down(let node): "node \(node) isn't running; start it first"
      }
    }
  }

  func send(
    _ content: [UInt8], on topic: String?, from sender: Int, to receivers: [Int]
  ) throws(MessageError) {
    if let node = ([sender] + receivers).first(where: { !indices.contains($0) }) {
      throw .noSuchNode(node)
    }
    guard self[sender].isRunning else { throw .down(sender) }
    for receiver in receivers {
      transmit(content, from: sender, to: receiver) { network in
        let message = TestMessage(sender: sender, topic: topic, content: content, time: network.now)
        network.deliver(message, to: receiver)
      }
    }
  }

  private func deliver(_ message: TestMessage, to node: Int) {
    if let topic = message.topic, !mailboxes[node].topics.contains(topic) { return }
    if let handler = mailboxes[node].handlers[message.topic] { return handler(message) }
    mailboxes[node].waiting.append(message)
  }

  private func transmit(
    _ bytes: [UInt8], from sender: Int, to receiver: Int, onArrival: @escaping (TestNetwork) -> Void
  ) {
    for time in cluster.arrivals(ofBytes: bytes.count, from: sender, to: receiver) {
      schedule(at: time) { network in
        let isConnected = network.cluster.carries(from: sender, to: receiver)
        if isConnected, network[receiver].isRunning { onArrival(network) }
      }
    }
  }

  // MARK: Discovery

  /// Gives each node the address book that a real node has.
  func beginDiscovery() {
    let keys = cluster.genesis.members.members.map(\.key)
    addressBooks = indices.map { node in
      var book = AddressBook<ReplicaID>(
        network: cluster.genesis.digest, members: keys, scheme: cluster.scheme)
      book.announce(cluster.name(of: node), by: cluster.machines[node].signer, sequence: 1)
      return book
    }
    scheduleDiscovery()
  }

  private func scheduleDiscovery() {
    schedule(at: cluster.now + .seconds(1)) { network in
      for node in network where node.peers.count < network.count - 1 { node.discoverPeers() }
      network.scheduleDiscovery()
    }
  }

  func askForPeers(_ node: Int) {
    guard self[node].isRunning else { return }
    for peer in indices.prefix(configuration.bootstrap) where peer != node {
      sendAddresses(addressBooks[node].question, from: node, to: peer)
    }
  }

  private func sendAddresses(_ frame: [UInt8], from sender: Int, to receiver: Int) {
    transmit(frame, from: sender, to: receiver) { network in
      guard let answer = network.addressBooks[receiver].receive(frame) else { return }
      network.sendAddresses(answer, from: receiver, to: sender)
    }
  }
}
