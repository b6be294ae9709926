import WitanText

/// The signed address of a node of a ``MockNetwork``. The address is the node's number.
public typealias PeerRecord = SignedAddress<ReplicaID>

/// A test's own messages, and discovery. Both use the links of the replicas.
extension MockNetwork {
  struct Mailbox {
    var topics: Set<String> = []
    /// By topic; nil is for messages to this node only.
    var handlers: [String?: (MockMessage) -> Void] = [:]
    var waiting: [MockMessage] = []
  }

  func send(
    _ content: [UInt8], on topic: String?, from sender: Int, to receivers: [Int]
  ) throws {
    guard self[sender].isRunning else {
      throw WitanError("replica \(sender) has crashed", remedy: "restart it first")
    }
    for receiver in receivers {
      transmit(content, from: sender, to: receiver) { network in
        let message = MockMessage(sender: sender, topic: topic, content: content, time: network.now)
        network.deliver(message, to: receiver)
      }
    }
  }

  private func deliver(_ message: MockMessage, to node: Int) {
    if let topic = message.topic, !mailboxes[node].topics.contains(topic) { return }
    if let handler = mailboxes[node].handlers[message.topic] { return handler(message) }
    mailboxes[node].waiting.append(message)
  }

  private func transmit(
    _ bytes: [UInt8], from sender: Int, to receiver: Int, onArrival: @escaping (MockNetwork) -> Void
  ) {
    for time in cluster.fabric.arrivals(ofBytes: bytes.count, from: sender, to: receiver) {
      schedule(at: time) { network in
        let isConnected = network.cluster.fabric.carries(from: sender, to: receiver)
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
    // The first two are the bootstrap nodes, whose addresses all know.
    for peer in indices.prefix(2) where peer != node {
      sendAddresses(addressBooks[node].question, from: node, to: peer)
    }
  }

  private func sendAddresses(_ frame: [UInt8], from sender: Int, to receiver: Int) {
    transmit(frame, from: sender, to: receiver) { network in
      guard let answer = network.addressBooks[receiver].onFrame(frame) else { return }
      network.sendAddresses(answer, from: receiver, to: sender)
    }
  }
}
