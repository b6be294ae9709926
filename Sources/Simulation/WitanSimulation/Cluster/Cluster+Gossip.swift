import Witan
import WitanDraw
import WitanGossip

/// Broadcasts over gossip, and followers.
extension Cluster {
  /// The way in which messages are broadcast.
  public enum Topology: Hashable, Sendable {
    /// Direct links between all nodes.
    case full
    /// Gossip among a few neighbours.
    case gossip(Gossip)
  }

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
    /// followers.
    public var turn: Micros = .milliseconds(500)
    /// The number of bootstrap nodes; 0 disables discovery: nodes know some neighbours from the
    /// start.
    public var bootstrap = 0
    /// The interval between discovery rounds.
    public var discoveryInterval: Micros = .seconds(1)
    /// The time that followers stay online, in microseconds; nil is for ever.
    public var stay: Distribution?
    /// The time that they are offline in between.
    public var absence = Distribution.exponential(mean: 60_000_000)

    public init() {}
  }

  /// The topic of messages between replicas.
  static let agreementTopic: Topic = 0
  /// The topic of decisions.
  package static let decisionsTopic: Topic = 1

  // MARK: Inspecting

  /// The state of all followers, machines first; empty if the configuration has none.
  public var followers: [Follower] { lightClients }

  /// The lowest height known to all correct followers that are up, machines included; nil without
  /// followers.
  public var followedByAll: SequenceNumber? {
    lightClients.indices.filter(isFollowing).map { lightClients[$0].height }.min()
  }

  private func isFollowing(_ lightClient: Int) -> Bool {
    isUp(node(of: lightClient))
      && (lightClient >= machines.count || machines[lightClient].adversary == nil)
  }

  /// The number of followers that are up, and of those that know a height.
  public func following(_ height: SequenceNumber) -> (present: Int, informed: Int) {
    let present = followerNodes.filter(isUp)
    return (present.count, present.count { lightClients[lightClient(of: $0)].height >= height })
  }

  /// The nodes that only follow. They come after machines and clients.
  public var followerNodes: Range<Int> {
    let first = machines.count + clients.count
    return first..<first + configuration.followers
  }

  public func isUp(_ node: Int) -> Bool {
    node < machines.count ? machines[node].isUp : gossipNetwork?.nodes[node].router != nil
  }

  /// The node of a follower state.
  private func node(of lightClient: Int) -> Int {
    lightClient < machines.count ? lightClient : lightClient + clients.count
  }

  /// The index of a node's follower state.
  func lightClient(of node: Int) -> Int { node < machines.count ? node : node - clients.count }

  /// The gossip neighbours of a node; empty in a full mesh.
  public func neighbours(of node: Int) -> [Int] { gossipNetwork?.neighbours(of: node) ?? [] }

  /// The number of messages sent over gossip, counting copies.
  public var gossiped: UInt64 { gossipNetwork?.sent ?? 0 }

  // MARK: Starting

  /// Links the nodes, and builds their meshes.
  mutating func beginGossip(_ gossip: Gossip) throws {
    let outsiders = machines.count + clients.count
    let nodes = outsiders + configuration.followers
    let draw = draw.split("gossip")
    let reachability = Reachability(
      count: nodes, private: gossip.nat, symmetric: gossip.symmetric, draw: draw)
    var gossipNetwork = try GossipNetwork(reachability, parameters: gossip.parameters, draw: draw)
    let members = Array(machines.indices)
    for node in members { gossipNetwork.nodes[node].topics = [Self.agreementTopic] }
    let all = members + Array(outsiders..<nodes)
    if configuration.followers > 0 {
      for node in all { gossipNetwork.nodes[node].topics.append(Self.decisionsTopic) }
      // Missing decisions can't be requested after this time.
      let timeout = gossip.parameters.heartbeat * UInt64(gossip.parameters.historyLength + 1)
      lightClients = Array(
        repeating: Follower(genesis: genesis, scheme: scheme, timeout: timeout),
        count: all.count)
    }
    if gossip.bootstrap > 0 {
      try beginDiscovery(gossip, among: all, gossipNetwork)
    } else {
      gossipNetwork.acquaint(members, draw: draw.split("members"))
      if configuration.followers > 0 {
        gossipNetwork.acquaint(all, draw: draw.split("everybody"))
      }
    }
    let present = all.filter { $0 >= machines.count || machines[$0].isUp }
    gossipNetwork.begin(with: present, over: &network, into: &queue)
    self.gossipNetwork = gossipNetwork
    for node in present { discoveryNetwork?.enter(node, at: 0, into: &queue) }
    if let stay = gossip.stay { beginChurn(stay: stay, absence: gossip.absence) }
  }

  // MARK: Publishing

  /// Broadcasts a message to all replicas.
  mutating func gossip(_ message: Message, from index: Int, at departure: Micros) {
    broadcasts += 1
    let payload = GossipPayload(.message(message, number: broadcasts), from: index)
    guard departure <= now else {
      // An adversary delays it.
      let packet = Transport<DirectMessage>.Packet(
        content: .payload(payload), sender: index, receiver: index, size: 0)
      return directMessages.schedule(packet, at: departure, into: &queue)
    }
    publish(payload, on: Self.agreementTopic, from: index)
  }

  mutating func publish(_ payload: GossipPayload, on topic: Topic, from index: Int) {
    gossipNetwork?.give(
      .publish(topic, payload.messageID, payload), to: index, at: now, over: &network, into: &queue)
    receivePayloads()
  }

  /// Schedules the announcement of a block to the followers. Members take turns.
  mutating func schedulePublication(_ sequence: SequenceNumber, at index: Int) {
    guard !lightClients.isEmpty, case .gossip(let gossip) = configuration.topology else { return }
    let members = UInt64(configuration.replicas)
    let rank = (UInt64(index) + members - sequence.rawValue % members) % members
    queue.schedule(
      .publication, node: index, number: UInt32(truncatingIfNeeded: sequence.rawValue),
      at: now + gossip.turn * rank)
  }

  /// Announces a decision, unless another member did.
  mutating func publishDecision(_ event: ScheduledEvent) {
    let index = event.node
    guard isAwake(index, for: event), machines[index].isHonest else { return }
    // The event holds the low half of the sequence number: the last executed one with it is meant.
    let executed = machines[index].host.engine.replica.executed.rawValue
    let behind = UInt64(UInt32(truncatingIfNeeded: executed) &- event.number)
    guard behind < executed else { return }
    let sequence = SequenceNumber(executed - behind)
    guard lightClients[index].height < sequence,
      let decision = machines[index].host.decision(at: sequence)
    else { return }
    let message = DecisionMessage(
      decision: decision, lineage: decision.certificate.epoch > 0 ? Array(lineage.suffix(1)) : [])
    _ = lightClients[index].receive(message, at: now)
    publish(GossipPayload(.decision(message), from: index), on: Self.decisionsTopic, from: index)
  }

  /// Remembers a change of epochs for later announcements.
  mutating func record(_ change: EpochChange) {
    guard change.certificate.epoch >= lineage.last?.certificate.epoch.next ?? 0 else { return }
    lineage.append(change)
  }

  // MARK: Receiving

  /// A message of a neighbour arrives at a node.
  mutating func receiveGossip(_ event: ScheduledEvent) {
    if isPaused(event.node, for: event) { return }
    gossipNetwork?.arrive(event.number, at: now, over: &network, into: &queue)
    receivePayloads()
  }

  /// A node maintains its meshes.
  mutating func heartbeat(_ event: ScheduledEvent) {
    if isPaused(event.node, for: event) { return }
    gossipNetwork?.beat(event, at: now, over: &network, into: &queue)
  }

  /// Whether a node is suspended. The event then waits for it.
  mutating func isPaused(_ node: Int, for event: ScheduledEvent) -> Bool {
    guard node < machines.count, machines[node].state == .paused else { return false }
    machines[node].missed.append(event.ticket)
    return true
  }

  private mutating func receivePayloads() {
    while let delivery = gossipNetwork?.nextDelivery() {
      receive(delivery.message.payload.content, by: delivery)
    }
  }

  private mutating func receive(
    _ content: GossipPayload.Content, by delivery: GossipNetwork.Delivery
  ) {
    let topic = delivery.message.topic
    switch content {
    case .message(let message, _): receiveBroadcast(.message(message), by: delivery)
    case .decision(let message):
      judge(delivery, lightClients[lightClient(of: delivery.node)].receive(message, at: now))
    case .signed(let message): judge(delivery, receive(message, on: topic, at: delivery.node))
    case .altered(let bytes) where topic == Self.agreementTopic:
      receiveBroadcast(.frame(bytes), by: delivery)
    case .altered(let bytes) where topic == Self.decisionsTopic:
      guard let read = try? DecisionMessage(decoding: bytes) else {
        return judge(delivery, .reject)
      }
      receive(.decision(read), by: delivery)
    case .altered(let bytes):
      guard let read = try? SignedMessage(decoding: bytes) else { return judge(delivery, .reject) }
      receive(.signed(read), by: delivery)
    }
  }

  private mutating func judge(_ delivery: GossipNetwork.Delivery, _ verdict: GossipValidation) {
    gossipNetwork?.give(
      .judged(delivery.message.id, verdict), to: delivery.node, at: now, over: &network,
      into: &queue)
  }

  /// A replica receives a broadcast. Neighbours receive it before the replica processes it.
  private mutating func receiveBroadcast(
    _ content: Packet.Content, by delivery: GossipNetwork.Delivery
  ) {
    let payload = delivery.message.payload
    let index = delivery.node
    // Twins ignore each other's messages. A changed message with its own ID as the sender is known
    // to be false.
    guard machines[index].id != machines[payload.sender].id else {
      if case .frame = content { return judge(delivery, .reject) }
      return judge(delivery, .accept)
    }
    let position = packets.add(content, from: payload.sender, size: payload.size)
    packets[position].pending = 1
    if configuration.keepsLog, case .message(let message) = content {
      statistics.recordSent(message, copies: 1, size: payload.size)
    }
    verifyPacket(at: position, using: machines[index].host.engine.replica.verifier)
    if case .refused(let rejection)? = packets.verification(at: position) {
      // Unknown members or epochs may be known elsewhere; false messages are false everywhere.
      var isFalse = rejection.provesFault || rejection == .badSignature
      // Unreadable messages aren't relayed.
      if case .malformed = rejection { isFalse = true }
      judge(delivery, isFalse ? .reject : .ignore)
    } else {
      judge(delivery, .accept)
    }
    delivered += 1
    if hasCosts { spend(work(on: position, at: index), at: index) }
    open(position, at: index)
    packets.settle(position)
  }

  // MARK: Direct messages

  /// A message to a single node that doesn't use its direct link.
  enum DirectMessage: Sendable {
    /// A message to be relayed.
    case message(Message, from: Int, to: Int)
    /// A broadcast that an adversary delays.
    case payload(GossipPayload)
    /// A signed message to one machine.
    case signed(SignedMessage, to: Int)
  }

  /// Sends a message to machines, through relays if necessary.
  mutating func route(
    _ message: Message, _ position: UInt32, from index: Int, to targets: some Sequence<Int>,
    at departure: Micros
  ) {
    if gossipNetwork == nil { return route(position, from: index, to: targets, at: departure) }
    for target in targets {
      switch path(from: index, to: target) {
      case .direct, .reversed, .punched:
        route(position, from: index, to: CollectionOfOne(target), at: departure)
      case .relayed(let relay):
        directMessages.send(
          .init(
            content: .message(message, from: index, to: target), sender: index,
            receiver: relay.offset, size: packets[position].size),
          at: departure, over: &network, into: &queue)
      case .none: break
      }
    }
  }

  func path(from index: Int, to target: Int) -> Reachability.Path {
    guard let gossipNetwork, index != target else { return .direct }
    // All nodes are connected to the relays.
    if gossipNetwork.relays.contains(NodeIndex(index)) { return .direct }
    return gossipNetwork.reachability.path(
      from: NodeIndex(index), to: NodeIndex(target),
      relays: gossipNetwork.relays.filter { $0.offset < machines.count })
  }

  /// Forwards a relayed message, or sends a delayed one.
  mutating func receiveDirect(_ event: ScheduledEvent) {
    let node = event.node
    if isPaused(node, for: event) { return }
    guard let packet = directMessages.take(event.number, over: network), isAwake(node) else {
      return
    }
    switch packet.content {
    case .payload(let payload): publish(payload, on: Self.agreementTopic, from: node)
    case .signed(let message, let receiver): receive(message, to: receiver, at: node)
    case .message(let message, let sender, let target):
      let entry = packets.add(.message(message), from: sender, size: packet.size)
      route(entry, from: node, to: CollectionOfOne(target), at: now)
      settleUnsent(entry)
    }
  }
}
