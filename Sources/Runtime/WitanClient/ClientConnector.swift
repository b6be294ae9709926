import Witan
import WitanText

/// Carries the frames of a ``ClientLink`` along its ``ClientRoute``. It runs on the link's thread.
final class ClientConnector {
  enum Event {
    /// `authenticatedKey` is nil if the frame has come through another node.
    case frame([UInt8], from: ReplicaID, authenticatedKey: PublicKey?)
    /// This node can be reached now.
    case reached(ReplicaID)
    /// Frames to or from this node may have been lost.
    case lost(ReplicaID)
    /// No call can succeed over this route.
    case failed(ClientError.Objection)
  }

  /// A frame for some members.
  struct Outgoing {
    let frame: [UInt8]
    let receivers: [ReplicaID]
    /// The key of the client that has signed it, if it is one of the link's.
    var client: PublicKey?
    /// Until there is a connection, only the latest frame in each slot of a client is kept.
    var slot: UInt64 = 0
    var session = 0
    /// See `ClientEngine.waitingSince(in:)`.
    var waitingSince: Micros?
    /// The party whose turn the frame takes at a node in this process. By default its client.
    var sender: UInt64?
  }

  let replicas: MemberConnections
  private let route: ClientRoute
  private let chain: Digest
  private let loop: EventLoop
  private let connections: Connections
  private let log: LogFunction
  private var members: Membership
  private var handle: (Event) -> Void = { _ in }
  /// Nil unless the route leads through other nodes.
  private var choice: NodeChoice<PublicKey?>?
  /// The node that has passed on the latest response.
  private var lastForwarder: ReplicaID?
  private var unsent: [ReplicaID: [PublicKey?: [UInt64: Outgoing]]] = [:]
  /// The nodes with a connection, those at whose address another network has answered, and those
  /// that have refused to forward.
  private var connected: Set<ReplicaID> = []
  private var foreign: Set<ReplicaID> = []
  private var refusing: Set<ReplicaID> = []

  init(
    _ route: ClientRoute, among members: Membership, chain: Digest, on loop: EventLoop,
    log: @escaping LogFunction
  ) throws(WitanError) {
    self.route = route
    self.members = members
    self.chain = chain
    self.loop = loop
    self.log = log
    connections = Connections(on: loop)
    replicas = MemberConnections(
      of: nil, among: members.members, at: route.addresses,
      try TLSContext(chain: chain, secret: nil), connections, on: loop)
    guard case .through(let nodes, let signer, _) = route else { return }
    guard !nodes.isEmpty else {
      throw WitanError("there is no node to call through", remedy: "give a member's address")
    }
    choice = NodeChoice(nodes.keys.sorted())
    replicas.keepsToConfigured = true
    replicas.greet = { [connections] connection in
      let signed = TunnelFrame.helloBytesToSign(on: connection.channel.binding ?? [], chain: chain)
      let signature = signed.withUnsafeBytes { signer.sign($0) }
      connections.send(TunnelFrame.hello(signer.publicKey, signature).encoded, over: connection)
    }
  }

  /// Keeps the connections open until the loop stops.
  func run(_ handle: @escaping (Event) -> Void) {
    self.handle = handle
    if case .local(let connection) = route {
      handle(.reached(connection.node))
      return loop.run()
    }
    loop.iterationEnded = { [unowned self] in connections.flush() }
    replicas.foundOtherNetwork = { [unowned self] in recordOtherNetwork(at: $0) }
    replicas.start { [unowned self] in onTransportEvent($0) }
    loop.run()
    replicas.stop()
    connections.closeAll()
  }

  /// Whether a node passes the frames on.
  var isForwarded: Bool { if case .direct = route { false } else { true } }

  func admit(_ next: Membership) {
    members = next
    if case .local = route { return }
    replicas.admit(next.members)
  }

  func remove(_ client: PublicKey) {
    choice?.forgetAttempt(of: client)
    for replica in unsent.keys { unsent[replica]?[client] = nil }
  }

  /// Moves on to the next node, because a relayed request or a question has had no result through the present one.
  func recordStall() { if let node = choice?.current { choice?.switchAway(from: node) } }

  /// Call this if the frame that is being handled has ended a client's wait.
  func recordProgress(of client: PublicKey, session: Int) {
    if let lastForwarder {
      choice?.recordProgress(of: client, session: session, through: lastForwarder)
    }
  }

  // MARK: Sending

  /// With `keeping`, a frame that finds no connection is sent once there is one. Otherwise its call
  /// would wait for its next repetition.
  func send(_ outgoing: Outgoing, keeping: Bool = true) {
    var missed: [ReplicaID] = []
    switch route {
    case .direct:
      missed = outgoing.receivers.filter { !replicas.send(outgoing.frame, to: $0, .client) }
    case .through(_, _, let lane):
      guard let node = node(for: outgoing) else { return }
      let frame = TunnelFrame.forward(outgoing.frame, to: outgoing.receivers, lane)
      if !replicas.send(frame.encoded, to: node, .client) { missed = [node] }
    case .local(let connection):
      let sender = outgoing.sender ?? outgoing.client?.senderNumber ?? 0
      connection.forward(outgoing.frame, outgoing.receivers, sender)
    }
    for node in missed where keeping {
      unsent[node, default: [:]][outgoing.client, default: [:]][outgoing.slot] = outgoing
    }
  }

  /// The chosen node, or another one while that is of no use.
  private func node(for outgoing: Outgoing) -> ReplicaID? {
    let chosen = choice?.node(
      for: outgoing.client, session: outgoing.session, waitingSince: outgoing.waitingSince,
      at: SystemClock.uptime)
    let usable = connected.subtracting(refusing)
    return chosen.map { usable.contains($0) ? $0 : usable.min() ?? $0 }
  }

  private func sendKeptFrames(to node: ReplicaID) {
    // Any node can forward the frames that were meant for another.
    for key in isForwarded ? Array(unsent.keys) : [node] {
      for outgoing in (unsent.removeValue(forKey: key) ?? [:]).values.flatMap(\.values) {
        if isForwarded { send(outgoing) } else { replicas.send(outgoing.frame, to: node, .client) }
      }
    }
  }

  // MARK: Receiving

  private func onTransportEvent(_ event: TransportEvent) {
    switch event {
    case .frame(let frame, .replica(let id)) where isForwarded:
      switch try? TunnelFrame(decoding: frame) {
      case .forwarded(let response, let member):
        lastForwarder = id
        handle(.frame(response, from: member, authenticatedKey: nil))
      case .refused: recordRefusal(by: id)
      default: break
      }
    case .frame(let frame, .replica(let id)):
      handle(.frame(frame, from: id, authenticatedKey: replicas.authenticatedKey(of: id)))
    case .disconnected(let id, _):
      connected.remove(id)
      choice?.switchAway(from: id)
      handle(.lost(id))
    case .connected(let id):
      connected.insert(id)
      refusing.remove(id)
      foreign = []
      handle(.reached(id))
      sendKeptFrames(to: id)
    case .unreachable(let id, let address, let reason):
      // A client with few nodes depends on each of them.
      log(isForwarded ? .warning : .notice, "can't reach \(id) at \(address): \(reason)")
    default: break
    }
  }

  private func recordRefusal(by node: ReplicaID) {
    let isNew = refusing.insert(node).inserted
    if isNew { log(.warning, "\(node) doesn't forward calls for this client") }
    choice?.switchAway(from: node)
    if refusing.isSuperset(of: route.addresses.keys) {
      handle(.failed(.notListed))
    } else if isNew {
      handle(.lost(node))
    }
  }

  /// Ends all calls if the network of this genesis is gone, as after a recovery. One faulty member
  /// must not be able to cause that, so it takes all given addresses, or more than f voting power.
  private func recordOtherNetwork(at replica: ReplicaID) {
    foreign.insert(replica)
    guard connected.isEmpty,
      foreign.isSuperset(of: route.addresses.keys)
        || members.quorum.includesCorrect(members.power(of: foreign))
    else { return }
    foreign = []
    log(.error, "\(ClientError.Objection.otherNetwork)")
    handle(.failed(.otherNetwork))
  }
}

extension PublicKey {
  /// The number under which this key takes its turns at a node that forwards its calls.
  package var senderNumber: UInt64 { bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
}
