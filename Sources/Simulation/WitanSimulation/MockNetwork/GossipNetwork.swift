import Witan
import WitanDraw
import WitanGossip

/// A gossip network: a ``GossipRouter`` for each node, the links between them, and the messages on
/// their way.
///
/// The owner provides the network and the event queue, passes on the events, and verifies
/// deliveries:
///
/// ```
///            publish                      nextDelivery      judge
///  owner ───────────────▶ router ─ RPC ─▶ Transport ─▶ router ───────────▶ owner ─────▶ router ─▶ …
/// ```
///
/// Links are established at once; handshakes aren't modelled. A link closes when one of its nodes
/// stops, or when a control message can't get through. It is dialled again at a later heartbeat.
struct GossipNetwork: Sendable {
  typealias Router = GossipRouter<GossipPayload>

  /// A new message for a node's application.
  struct Delivery: Sendable {
    let node: Int
    let message: GossipMessage<GossipPayload>
  }

  struct Node: Sendable {
    /// Nil while the node is down, or if it doesn't gossip.
    var router: Router?
    /// The topics to subscribe to at the start.
    var topics: [Topic] = []
    /// The peers that it dials again and again.
    var dials: [Int] = []
    /// The peers that it must not connect to.
    var shunned: [Int] = []
    /// The number of stops. Heartbeats of earlier lives are ignored.
    var life: UInt32 = 0
    /// Changes or drops relayed messages.
    var misbehaviour: GossipMisbehaviour?
  }

  let parameters: GossipParameters
  var nodes: [Node]
  var reachability: Reachability
  /// The number of messages sent, without control messages.
  private(set) var sent: UInt64 = 0
  var transport = Transport<Router.RPC>(.gossip)
  private let draw: Draw
  private var deliveries: [Delivery] = []
  private var effects: [Router.Effect] = []
  /// The messages sent during the setup, which arrive at once; nil afterwards.
  private var prelude: [(rpc: Router.RPC, from: Int, to: Int)]?
  /// Dialable nodes that relay messages between nodes that can't dial each other.
  let relays: [NodeIndex]
  private static let relayLimit = 4
  /// The maximum number of neighbours of a dialled node: three times the average, to protect
  /// bootstrap nodes.
  private var neighbourLimit: Int { 6 * parameters.degree }

  /// Creates nodes that are all down. Throws if the parameters are invalid.
  init(_ reachability: Reachability, parameters: GossipParameters, draw: Draw) throws {
    var parameters = parameters
    // The application verifies messages before they are relayed.
    parameters.awaitsValidation = true
    try parameters.check()
    self.parameters = parameters
    self.reachability = reachability
    self.draw = draw.split("overlay")
    nodes = Array(repeating: Node(), count: reachability.classes.count)
    relays = reachability.classes.indices.lazy.filter { reachability.classes[$0] == .open }
      .prefix(Self.relayLimit).map { NodeIndex($0) }
  }

  func neighbours(of node: Int) -> [Int] { nodes[node].router?.neighbours.map(\.offset) ?? [] }

  /// The next delivery, which the owner must verify.
  mutating func nextDelivery() -> Delivery? {
    deliveries.isEmpty ? nil : deliveries.removeFirst()
  }

  // MARK: Starting and stopping

  /// Starts nodes with established links and meshes.
  mutating func begin(
    with members: some Sequence<Int>, over network: inout Network, into queue: inout EventQueue
  ) {
    prelude = []
    for node in members { enter(node, at: 0, over: &network, into: &queue) }
    for node in members { redial(node, at: 0, over: &network, into: &queue) }
    arriveAtOnce(over: &network, into: &queue)
    // A full mesh may refuse a graft; a second heartbeat finds others.
    for _ in 0..<2 {
      for node in members {
        give(.heartbeat, to: node, at: 0, over: &network, into: &queue)
        arriveAtOnce(over: &network, into: &queue)
      }
    }
    prelude = nil
  }

  private mutating func arriveAtOnce(over network: inout Network, into queue: inout EventQueue) {
    while let said = prelude, !said.isEmpty {
      prelude = []
      for word in said {
        give(
          .received(word.rpc, from: NodeIndex(word.from)), to: word.to, at: 0, over: &network,
          into: &queue)
      }
    }
  }

  /// A node starts, dials its peers, and subscribes to its topics.
  mutating func enter(
    _ node: Int, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    guard nodes[node].router == nil else { return }
    let life = nodes[node].life
    let draw = draw.split("router", UInt64(node) << 32 | UInt64(life))
    // The parameters were checked in init.
    nodes[node].router = try? Router(node: NodeIndex(node), parameters: parameters, draw: draw)
    var phase = draw.split("phase")
    let wait = Micros(phase.integer(in: 0...parameters.heartbeat.rawValue - 1))
    queue.schedule(.heartbeat, node: node, number: life, at: now + wait)
    for topic in nodes[node].topics {
      give(.subscribe(topic), to: node, at: now, over: &network, into: &queue)
    }
    if prelude == nil { redial(node, at: now, over: &network, into: &queue) }
  }

  /// A node stops, which closes its links.
  mutating func leave(
    _ node: Int, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    guard nodes[node].router != nil else { return }
    for peer in neighbours(of: node) {
      close(node, peer, at: now, over: &network, into: &queue)
    }
    nodes[node].router = nil
    nodes[node].shunned = []
    nodes[node].life &+= 1
    reachability.restarted(NodeIndex(node))
  }

  // MARK: Events

  /// A heartbeat is due: closes cut links, dials again, and calls the router.
  mutating func beat(
    _ event: ScheduledEvent, at now: Micros, over network: inout Network,
    into queue: inout EventQueue
  ) {
    let node = event.node
    guard nodes[node].router != nil, nodes[node].life == event.number else { return }
    queue.schedule(event.ticket, at: now + parameters.heartbeat)
    if !network.cuts.isEmpty {
      for peer in neighbours(of: node)
      where network.isCut(from: node, to: peer) || network.isCut(from: peer, to: node) {
        close(node, peer, at: now, over: &network, into: &queue)
      }
    }
    redial(node, at: now, over: &network, into: &queue)
    give(.heartbeat, to: node, at: now, over: &network, into: &queue)
  }

  /// A message of a neighbour arrives.
  mutating func arrive(
    _ index: UInt32, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    guard let packet = transport.take(index, over: network) else { return }
    give(
      .received(packet.content, from: NodeIndex(packet.sender)), to: packet.receiver, at: now,
      over: &network, into: &queue)
  }

  // MARK: Actions

  mutating func give(
    _ input: Router.Input, to node: Int, at now: Micros, over network: inout Network,
    into queue: inout EventQueue
  ) {
    var list: [Router.Effect] = []
    swap(&list, &effects)
    nodes[node].router?.handle(input, at: now, into: &list)
    for effect in list { perform(effect, of: node, at: now, over: &network, into: &queue) }
    list.removeAll(keepingCapacity: true)
    swap(&list, &effects)
  }

  private mutating func perform(
    _ effect: Router.Effect, of node: Int, at now: Micros, over network: inout Network,
    into queue: inout EventQueue
  ) {
    switch effect {
    case .send(let rpc, let peer):
      send(rpc, from: node, to: peer.offset, at: now, over: &network, into: &queue)
    case .deliver(let message, _): deliveries.append(Delivery(node: node, message: message))
    case .disconnect(let peer):
      if !nodes[node].shunned.contains(peer.offset) { nodes[node].shunned.append(peer.offset) }
      close(node, peer.offset, at: now, over: &network, into: &queue)
    }
  }

  private mutating func send(
    _ rpc: Router.RPC, from node: Int, to peer: Int, at now: Micros, over network: inout Network,
    into queue: inout EventQueue
  ) {
    if prelude != nil {
      prelude?.append((rpc, node, peer))
      return
    }
    let packet: Transport<Router.RPC>.Packet
    switch rpc {
    case .message(let message):
      guard let message = falsified(message, by: node, at: now) else { return }
      sent += 1
      packet = .init(
        content: .message(message), sender: node, receiver: peer, size: message.payload.size)
    case .control(let control):
      packet = .init(content: rpc, sender: node, receiver: peer, size: control.size, isStream: true)
    }
    let isCarried = transport.send(packet, at: now, over: &network, into: &queue)
    if !isCarried { close(node, peer, at: now, over: &network, into: &queue) }
  }

  /// The message that a node relays, which may be changed; nil drops it.
  private mutating func falsified(
    _ message: GossipMessage<GossipPayload>, by node: Int, at now: Micros
  ) -> GossipMessage<GossipPayload>? {
    guard let word = nodes[node].misbehaviour?.strike(at: now) else { return message }
    guard word & 1 == 1 else { return nil }
    let payload = message.payload.altered(by: word >> 1)
    return GossipMessage(topic: message.topic, id: payload.messageID, payload: payload)
  }

  // MARK: Links

  /// Dials all peers that aren't connected.
  mutating func redial(
    _ node: Int, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    for peer in nodes[node].dials {
      link(node, peer, at: now, over: &network, into: &queue)
    }
  }

  /// Links two nodes if they may and can connect.
  mutating func link(
    _ caller: Int, _ callee: Int, at now: Micros, over network: inout Network,
    into queue: inout EventQueue
  ) {
    let (near, far) = (NodeIndex(caller), NodeIndex(callee))
    guard nodes[caller].router?.isNeighbour(far) == false,
      let guests = nodes[callee].router?.neighbourCount, guests < neighbourLimit,
      !nodes[caller].shunned.contains(callee), !nodes[callee].shunned.contains(caller),
      !network.isCut(from: caller, to: callee), !network.isCut(from: callee, to: caller)
    else { return }
    // Relays are for direct messages: neighbours can be chosen.
    guard reachability.isLinkable(near, far, relays: relays) else { return }
    reachability.dialled(near, far)
    reachability.dialled(far, near)
    give(
      .connected(far, isOutbound: true), to: caller, at: now,
      over: &network, into: &queue)
    give(
      .connected(near, isOutbound: false), to: callee, at: now,
      over: &network, into: &queue)
  }

  mutating func close(
    _ a: Int, _ b: Int, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    transport.close(a, b)
    give(.disconnected(NodeIndex(b)), to: a, at: now, over: &network, into: &queue)
    give(.disconnected(NodeIndex(a)), to: b, at: now, over: &network, into: &queue)
  }
}
