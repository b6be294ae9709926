import Witan
import WitanDraw

/// A GossipSub v1.1 router of one node, as a value without I/O.
///
/// Messages are forwarded at once to the *mesh* of their topic, a few neighbours, and only
/// announced to some of the others, which can request them. Neighbours that send invalid messages
/// are banned. Peer scoring and peer exchange are left out: `Discovery` finds peers.
///
/// | input | effect |
/// |---|---|
/// | `connected`, `disconnected` | adds a neighbour, or removes it from all meshes |
/// | `subscribe`, `unsubscribe` | builds a mesh from known subscribers, or dissolves it |
/// | `publish` | sends to all subscribers, the mesh, or the fanout of a topic without subscription |
/// | `received` message | delivers a new message, and forwards it after its judgement |
/// | `received` control | grafts, prunes, announcements and requests, each limited per heartbeat |
/// | `heartbeat` | repairs meshes and announces recent messages |
/// | `judged` | forwards a valid message, or blames the neighbours that sent an invalid one |
///
/// Control messages must not be lost while a connection is open. Other messages may be lost:
/// announcements make up for that.
public struct GossipRouter<Payload: Sendable>: Sendable {
  public enum RPC: Sendable {
    case message(GossipMessage<Payload>)
    indirect case control(GossipControl)
  }

  /// The application's verdict on a message.
  public enum ValidationResult: Hashable, Sendable {
    /// Valid: forward it.
    case accept
    /// Don't forward it, and blame no neighbour.
    case ignore
    /// Invalid: its senders should have noticed.
    case reject
  }

  public enum Input: Sendable {
    /// A neighbour connected; outbound if this node dialled it.
    case connected(NodeIndex, isOutbound: Bool)
    case disconnected(NodeIndex)
    case subscribe(Topic)
    case unsubscribe(Topic)
    case publish(Topic, MessageID, Payload)
    case received(RPC, from: NodeIndex)
    /// The interval is ``GossipParameters/heartbeat``.
    case heartbeat
    case judged(MessageID, ValidationResult)
  }

  public enum Effect: Sendable {
    case send(RPC, to: NodeIndex)
    /// Pass a new message to the application.
    case deliver(GossipMessage<Payload>, from: NodeIndex)
    /// Close the connection to a neighbour that repeatedly sent invalid messages.
    case disconnect(NodeIndex)
  }

  /// The number of topics without own subscription that neighbours can name, which bounds memory.
  static var foreignTopicLimit: Int { 64 }
  /// The number of messages that can wait for a judgement. More are ignored, as in the
  /// specification's validation queue.
  static var pendingLimit: Int { 1_024 }

  public let node: NodeIndex
  public let parameters: GossipParameters

  var draw: Draw
  var peers = PeerTable()
  var topics: [TopicState] = []
  var seen: SeenMessages
  var history: MessageHistory<Payload>
  var pending: [Pending] = []
  var offenders: Offenders

  /// A message that waits for its judgement.
  struct Pending: Sendable {
    let message: GossipMessage<Payload>
    let from: NodeIndex
    /// Other neighbours that sent it.
    var others: [NodeIndex] = []
  }

  /// A router without neighbours and topics. Throws if the parameters contradict each other.
  public init(
    node: NodeIndex, parameters: GossipParameters, draw: Draw
  ) throws(InvalidGossipParameters) {
    try parameters.check()
    var salt = draw.split("gossip salt")
    self.node = node
    self.parameters = parameters
    self.draw = draw.split("gossip")
    seen = SeenMessages(salt: salt.next())
    offenders = Offenders(limit: parameters.offenceLimit, duration: parameters.ban)
    history = MessageHistory(length: parameters.historyLength, limit: parameters.maxHaveLength)
  }

  /// Handles an input and appends the effects for the host. Time must not go back.
  public mutating func handle(_ input: Input, at now: Micros, into effects: inout [Effect]) {
    switch input {
    case .received(let rpc, let peer): receive(rpc, from: peer, at: now, into: &effects)
    case .publish(let topic, let id, let payload):
      publish(GossipMessage(topic: topic, id: id, payload: payload), at: now, into: &effects)
    case .judged(let id, let judgement): judge(id, judgement, at: now, into: &effects)
    case .heartbeat: heartbeat(at: now, into: &effects)
    case .connected(let peer, let isOutbound):
      connect(peer, isOutbound: isOutbound, at: now, into: &effects)
    case .disconnected(let peer): disconnect(peer)
    case .subscribe(let topic): subscribe(topic, at: now, into: &effects)
    case .unsubscribe(let topic): unsubscribe(topic, at: now, into: &effects)
    }
  }
}

// MARK: - Queries

extension GossipRouter {
  public var neighbours: [NodeIndex] { peers.slots.map { peers[$0].node }.sorted() }

  public func mesh(of topic: Topic) -> [NodeIndex] {
    guard let index = index(of: topic) else { return [] }
    return topics[index].mesh.map { peers[$0].node }.sorted()
  }

  public func subscribers(of topic: Topic) -> [NodeIndex] {
    guard let index = index(of: topic) else { return [] }
    return topics[index].subscribers.map { peers[$0].node }.sorted()
  }
}

// MARK: - Neighbours and topics

extension GossipRouter {
  private mutating func connect(
    _ peer: NodeIndex, isOutbound: Bool, at now: Micros, into effects: inout [Effect]
  ) {
    guard peer != node, peers.slot(of: peer) == nil else { return }
    let slot = peers.insert(peer, isOutbound: isOutbound)
    if offenders.isBanned(peer, at: now) { return ban(slot, into: &effects) }
    var control = GossipControl()
    for topic in topics where topic.isJoined {
      control.subscriptions.append(.init(topic.topic, isSubscribed: true))
    }
    send(control, to: slot, into: &effects)
  }

  private mutating func ban(_ slot: Int, into effects: inout [Effect]) {
    peers[slot].isBanned = true
    effects.append(.disconnect(peers[slot].node))
  }

  /// Counts an invalid message against the neighbour that sent it.
  mutating func blame(_ peer: NodeIndex, at now: Micros, into effects: inout [Effect]) {
    offenders.record(peer, at: now)
    guard let slot = peers.slot(of: peer), !peers[slot].isBanned,
      offenders.isBanned(peer, at: now)
    else { return }
    ban(slot, into: &effects)
  }

  private mutating func disconnect(_ peer: NodeIndex) {
    guard let slot = peers.slot(of: peer) else { return }
    for index in topics.indices { topics[index].dismiss(slot) }
    peers.remove(slot)
  }

  private mutating func subscribe(_ topic: Topic, at now: Micros, into effects: inout [Effect]) {
    let index = index(adding: topic)
    guard !topics[index].isJoined else { return }
    topics[index].isJoined = true
    announce(topic, isSubscribed: true, into: &effects)
    // Neighbours of the fanout come first: they already get this node's messages.
    for slot in topics[index].fanout where mayGraft(slot, topic: index, at: now) {
      topics[index].mesh.insert(slot)
    }
    topics[index].fanout.removeAll()
    let room = max(0, parameters.degree - topics[index].mesh.count)
    for slot in candidates(topic: index, at: now).prefix(room) {
      topics[index].mesh.insert(slot)
    }
    var control = GossipControl()
    control.graft = [topic]
    for slot in topics[index].mesh { send(control, to: slot, into: &effects) }
  }

  private mutating func unsubscribe(_ topic: Topic, at now: Micros, into effects: inout [Effect]) {
    guard let index = index(of: topic), topics[index].isJoined else { return }
    topics[index].isJoined = false
    announce(topic, isSubscribed: false, into: &effects)
    for slot in topics[index].mesh {
      let prune = prune(
        slot, topic: index, backoff: parameters.unsubscribeBackoff, at: now)
      var control = GossipControl()
      control.prune = [prune]
      send(control, to: slot, into: &effects)
    }
  }

  private func announce(_ topic: Topic, isSubscribed: Bool, into effects: inout [Effect]) {
    var control = GossipControl()
    control.subscriptions = [.init(topic, isSubscribed: isSubscribed)]
    for slot in peers.slots { send(control, to: slot, into: &effects) }
  }

  func send(_ control: GossipControl, to slot: Int, into effects: inout [Effect]) {
    guard !control.isEmpty else { return }
    effects.append(.send(.control(control), to: peers[slot].node))
  }

  /// Linear search is fastest, since there are few topics.
  func index(of topic: Topic) -> Int? { topics.firstIndex { $0.topic == topic } }

  mutating func index(adding topic: Topic) -> Int {
    if let index = index(of: topic) { return index }
    topics.append(TopicState(topic: topic))
    return topics.count - 1
  }
}
