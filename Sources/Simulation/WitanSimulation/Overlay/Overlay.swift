import Witan
import WitanDraw
import WitanGossip

/// Gossip among a cluster's machines and listeners: decisions, and messages on topics. The
/// replicas' own messages never use it.
struct Overlay: Sendable {
  let gossip: Cluster.Gossip
  let genesis: Genesis
  let scheme: SignatureScheme
  let machineCount: Int
  let listenerNodes: Range<Int>
  /// The keys of the machines, and then those of the listeners.
  let signers: [Signer]
  let draw: Draw

  var gossipNetwork: GossipNetwork
  /// Nil if nodes know their neighbours from the start.
  var discoveryNetwork: DiscoveryNetwork?
  var acquaintanceDraw: Draw
  var churns: [Churn] = []
  /// The chain that each machine and each listener knows; empty without listeners.
  var listeners: [Listener] = []
  private var lineage: [EpochChange] = []
  /// Messages to single machines.
  private var directMessages = Transport<(message: SignedMessage, receiver: Int)>(.relay)
  private var sentMessages: UInt64 = 0
  var receivedMessages: [Cluster.ReceivedMessage] = []

  /// Links the nodes, and builds their meshes.
  init(
    _ gossip: Cluster.Gossip, of genesis: Genesis, scheme: SignatureScheme, signers: [Signer],
    asleep: NodeSet, draw: Draw, on fabric: inout Fabric
  ) throws {
    self.gossip = gossip
    self.genesis = genesis
    self.scheme = scheme
    self.signers = signers
    self.draw = draw
    acquaintanceDraw = draw.split("acquaintance")
    machineCount = fabric.names.count
    listenerNodes = fabric.network.nodes - (signers.count - machineCount)..<fabric.network.nodes
    let draw = draw.split("gossip")
    let reachability = Reachability(
      count: fabric.network.nodes, private: gossip.nat, symmetric: gossip.symmetric, draw: draw)
    gossipNetwork = try GossipNetwork(reachability, parameters: gossip.parameters, draw: draw)
    let members = Array(0..<machineCount)
    let all = members + Array(listenerNodes)
    if !listenerNodes.isEmpty {
      for node in all { gossipNetwork.nodes[node].topics = [Cluster.decisionsTopic] }
      // Missing decisions can't be requested after this time.
      let timeout = gossip.parameters.heartbeat * UInt64(gossip.parameters.historyLength + 1)
      listeners = Array(
        repeating: Listener(genesis: genesis, scheme: scheme, timeout: timeout), count: all.count)
    }
    if gossip.bootstrap > 0 {
      try beginDiscovery(among: all)
    } else {
      gossipNetwork.acquaint(members, draw: draw.split("members"))
      if !listenerNodes.isEmpty { gossipNetwork.acquaint(all, draw: draw.split("everybody")) }
    }
    let present = all.filter { !asleep.contains($0) }
    gossipNetwork.begin(with: present, over: &fabric.network, into: &fabric.queue)
    for node in present { discoveryNetwork?.enter(node, at: 0, into: &fabric.queue) }
    if let stay = gossip.stay { beginChurn(stay: stay, absence: gossip.absence, on: &fabric) }
  }

  /// The index of a node among `listeners` and `signers`.
  func listener(at node: Int) -> Int {
    node < machineCount ? node : node - listenerNodes.lowerBound + machineCount
  }

  func signer(of node: Int) -> Signer { signers[listener(at: node)] }

  func isUp(_ node: Int) -> Bool { gossipNetwork.nodes[node].router != nil }

  // MARK: Events

  mutating func handle(_ event: ScheduledEvent, on fabric: inout Fabric) {
    switch event.kind {
    case .gossip:
      gossipNetwork.arrive(event.number, at: fabric.now, over: &fabric.network, into: &fabric.queue)
      receivePayloads(on: &fabric)
    case .heartbeat:
      gossipNetwork.beat(event, at: fabric.now, over: &fabric.network, into: &fabric.queue)
    case .relay:
      guard let packet = directMessages.take(event.number, over: fabric.network), isUp(event.node)
      else { return }
      receive(packet.content.message, to: packet.content.receiver, at: event.node, on: &fabric)
    case .acquaintance: receiveDiscovery(event, on: &fabric)
    case .discovery: discoverPeers(event, on: &fabric)
    case .churn: comeOrGo(event, on: &fabric)
    default: break
    }
  }

  /// Drops a message that waited for a suspended machine, which has now crashed.
  mutating func discard(_ event: ScheduledEvent, on fabric: Fabric) {
    switch event.kind {
    case .gossip: _ = gossipNetwork.transport.take(event.number, over: fabric.network)
    case .relay: _ = directMessages.take(event.number, over: fabric.network)
    default: _ = discoveryNetwork?.transport.take(event.number, over: fabric.network)
    }
  }

  /// Sends the messages that clogs have held.
  mutating func release(on fabric: inout Fabric) {
    gossipNetwork.transport.release(at: fabric.now, over: &fabric.network, into: &fabric.queue)
    discoveryNetwork?.transport.release(at: fabric.now, over: &fabric.network, into: &fabric.queue)
    directMessages.release(at: fabric.now, over: &fabric.network, into: &fabric.queue)
  }

  // MARK: Gossip

  /// Prepares the announcements of a machine's blocks and epochs.
  mutating func follow(_ report: Report, of host: Host, at index: Int, on fabric: inout Fabric) {
    if case .executed(let execution) = report {
      schedulePublication(execution.sequence, at: index, on: &fabric)
    }
    if case .enteredEpoch(let epoch, _) = report, epoch > 0, let change = host.change(to: epoch),
      change.certificate.epoch >= lineage.last?.certificate.epoch.next ?? 0
    {
      lineage.append(change)
    }
  }

  mutating func subscribe(_ node: Int, to topic: Topic, _ isWanted: Bool, on fabric: inout Fabric) {
    guard gossipNetwork.nodes[node].topics.contains(topic) != isWanted else { return }
    gossipNetwork.nodes[node].topics.removeAll { $0 == topic }
    if isWanted { gossipNetwork.nodes[node].topics.append(topic) }
    gossipNetwork.give(
      isWanted ? .subscribe(topic) : .unsubscribe(topic), to: node, at: fabric.now,
      over: &fabric.network, into: &fabric.queue)
  }

  mutating func publish(
    _ payload: GossipPayload, to topic: Topic, from index: Int, on fabric: inout Fabric
  ) {
    gossipNetwork.give(
      .publish(topic, payload.messageID, payload), to: index, at: fabric.now, over: &fabric.network,
      into: &fabric.queue)
    receivePayloads(on: &fabric)
  }

  /// Schedules the announcement of a block to the listeners. Members take turns.
  mutating func schedulePublication(
    _ sequence: SequenceNumber, at index: Int, on fabric: inout Fabric
  ) {
    let members = UInt64(genesis.members.count)
    let rank = (UInt64(index) + members - sequence.rawValue % members) % members
    fabric.queue.schedule(
      .publication, node: index, number: UInt32(truncatingIfNeeded: sequence.rawValue),
      at: fabric.now + gossip.turn * rank)
  }

  /// Announces a decision, unless another member did.
  mutating func publishDecision(_ event: ScheduledEvent, of host: Host, on fabric: inout Fabric) {
    let index = event.node

    // The event holds the low half of the sequence number: the last executed one with it is meant.
    let executed = host.engine.replica.executed.rawValue
    let behind = UInt64(UInt32(truncatingIfNeeded: executed) &- event.number)
    guard behind < executed else { return }
    let sequence = SequenceNumber(executed - behind)
    guard listeners[index].height < sequence,
      let decision = host.decision(at: sequence)
    else { return }
    let message = DecisionMessage(
      decision: decision, lineage: decision.certificate.epoch > 0 ? Array(lineage.suffix(1)) : [])
    _ = listeners[index].receive(message, at: fabric.now)
    publish(
      GossipPayload(.decision(message), from: index), to: Cluster.decisionsTopic, from: index,
      on: &fabric)
  }

  private mutating func receivePayloads(on fabric: inout Fabric) {
    while let delivery = gossipNetwork.nextDelivery() {
      receive(delivery.message.payload.content, by: delivery, on: &fabric)
    }
  }

  private mutating func receive(
    _ content: GossipPayload.Content, by delivery: GossipNetwork.Delivery, on fabric: inout Fabric
  ) {
    let topic = delivery.message.topic
    switch content {
    case .decision(let message):
      judge(
        delivery, listeners[listener(at: delivery.node)].receive(message, at: fabric.now),
        on: &fabric)
    case .signed(let message):
      judge(delivery, validate(message, of: topic, at: delivery.node, on: &fabric), on: &fabric)
    case .altered(let bytes) where topic == Cluster.decisionsTopic:
      guard let read = try? DecisionMessage(decoding: bytes) else {
        return judge(delivery, .reject, on: &fabric)
      }
      receive(.decision(read), by: delivery, on: &fabric)
    case .altered(let bytes):
      guard let read = try? SignedMessage(decoding: bytes) else {
        return judge(delivery, .reject, on: &fabric)
      }
      receive(.signed(read), by: delivery, on: &fabric)
    }
  }

  private mutating func judge(
    _ delivery: GossipNetwork.Delivery, _ verdict: GossipValidation, on fabric: inout Fabric
  ) {
    gossipNetwork.give(
      .judged(delivery.message.id, verdict), to: delivery.node, at: fabric.now,
      over: &fabric.network,
      into: &fabric.queue)
  }

  func path(from index: Int, to target: Int) -> Reachability.Path {
    guard index != target else { return .direct }
    // All nodes are connected to the relays.
    if gossipNetwork.relays.contains(NodeIndex(index)) { return .direct }
    return gossipNetwork.reachability.path(
      from: NodeIndex(index), to: NodeIndex(target),
      relays: gossipNetwork.relays.filter { $0.offset < machineCount })
  }

  // MARK: Signed messages

  mutating func sign(_ content: [UInt8], on topic: Topic?, by node: Int) -> SignedMessage {
    sentMessages += 1
    return SignedMessage(
      author: node, number: sentMessages, topic: topic, content: content, signedBy: signers[node],
      network: genesis.digest)
  }

  /// Sends a message to a machine, through a relay if necessary.
  mutating func send(
    _ message: SignedMessage, from node: Int, to receiver: Int, on fabric: inout Fabric
  ) {
    let next: Int
    switch path(from: node, to: receiver) {
    case .direct, .reversed, .punched: next = receiver
    case .relayed(let relay): next = relay.offset
    case .none: return
    }
    directMessages.send(
      .init(
        content: (message, receiver), sender: node, receiver: next,
        size: message.encoded.count),
      at: fabric.now, over: &fabric.network, into: &fabric.queue)
  }

  /// A message arrives at its receiver, or at a relay.
  mutating func receive(
    _ message: SignedMessage, to receiver: Int, at node: Int, on fabric: inout Fabric
  ) {
    guard node == receiver else { return send(message, from: node, to: receiver, on: &fabric) }
    if isAuthentic(message) {
      receivedMessages.append(
        Cluster.ReceivedMessage(time: fabric.now, node: node, message: message))
    }
  }

  /// A message arrives over gossip; returns the verdict for the router.
  mutating func validate(
    _ message: SignedMessage, of topic: Topic, at node: Int, on fabric: inout Fabric
  ) -> GossipValidation {
    guard message.topic == topic, isAuthentic(message) else { return .reject }
    receivedMessages.append(Cluster.ReceivedMessage(time: fabric.now, node: node, message: message))
    return .accept
  }

  private func isAuthentic(_ message: SignedMessage) -> Bool {
    (0..<machineCount).contains(message.author)
      && message.isAuthentic(
        scheme, by: signers[message.author].publicKey, network: genesis.digest)
  }
}
