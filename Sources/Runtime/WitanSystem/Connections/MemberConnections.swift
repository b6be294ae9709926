import Witan

/// Finds the members of a network, and keeps a node or client connected to them.
///
/// Both replicas of a pair dial, so it is enough if one can reach the other. If both succeed, the
/// connection that the higher ID opened stays. A connection with another key than the member's
/// current one (see `MemberKeys`) is a fallback: it is used only while there is no regular one.
package final class MemberConnections {
  private struct Route: Hashable {
    let replica: ReplicaID
    let purpose: ConnectionPurpose
    var rank = Rank.regular
  }

  /// The connections to one replica, best first. Each rank has its own place and allowance, so that
  /// a stolen key can't use up those of its successor.
  private enum Rank: CaseIterable { case regular, dialledFallback, acceptedFallback }

  package var book: AddressBook<Address>
  /// The origins at which members were last dialled or seen.
  package private(set) var peerAddresses: Set<UInt64> = []
  private var origins: [ReplicaID: UInt64] = [:]
  /// Nil for a client.
  private let identity: ReplicaID?
  private let purposes: [ConnectionPurpose]
  private let configured: [ReplicaID: Address]
  private let context: TLSContext
  private let connections: Connections
  private let loop: EventLoop
  package private(set) var keys: MemberKeys
  private var open: [Route: Connection] = [:]
  private var dialers: [Route: Dialer] = [:]
  /// Limits the frames and TLS records on each route: many tiny ones would delay those of others.
  private var allowances: [Route: Allowance] = [:]
  /// Limits the early attempts to dial, which a faulty member can cause by closing its connection.
  private var hurries = Allowance(burst: 1, perSecond: 1)
  /// A client's only use of a fallback: it asks for the changes of members and for addresses, which
  /// are signed.
  package var lineage: (question: () -> [UInt8], onAnswer: ([UInt8]) -> Void)?
  /// The limits for the connections between a node and other members.
  package var limits: FrameLimits? {
    didSet { for (route, connection) in open { limit(connection, for: route.purpose) } }
  }
  /// Whether a lost connection is replaced. Idle clients would otherwise evict each other from a
  /// full node without end.
  package var isNeeded: () -> Bool = { true }
  /// Called after each attempt that has found a node of another network at a replica's address.
  package var foundOtherNetwork: ((ReplicaID) -> Void)?
  /// Whether this node has sources. It then dials members only while it is one of them.
  package var follows = false
  /// Whether a client connects only to the replicas whose addresses it was given.
  package var keepsToConfigured = false
  /// Called with each connection of a client before anything is sent over it.
  package var greet: ((Connection) -> Void)?
  /// The addresses from before a restart, as an answer. Some may be those of members that the node
  /// doesn't know yet.
  package var remembered: [UInt8] = []
  /// Nil before `start` and after `stop`.
  private var deliver: ((TransportEvent) -> Void)?

  /// The maximum size of an answer to a client, with the members of some epochs.
  private static let answerBytes = 16 << 20
  static let allowance = Allowance(burst: 16_384, perSecond: 65_536)
  /// The time after which a dialled fallback ends: the member may be at another of its addresses.
  private static let fallbackTime: Micros = .seconds(10)

  package init(
    of identity: ReplicaID?, among members: [Member], at configured: [ReplicaID: Address],
    _ context: TLSContext, _ connections: Connections, on loop: EventLoop
  ) {
    self.identity = identity
    keys = MemberKeys(members)
    self.configured = configured
    self.context = context
    self.connections = connections
    self.loop = loop
    purposes = identity == nil ? [.client] : [.votes, .bulk, .calls]
    book = AddressBook(network: context.chain, members: members.map(\.key))
  }

  package func start(_ deliver: @escaping (TransportEvent) -> Void) {
    self.deliver = deliver
    _ = book.onFrame(remembered)
    dial()
    askForAddresses(round: 0)
  }

  package func stop() {
    deliver = nil
    for dialer in dialers.values { dialer.stop() }
  }

  /// Returns false, and drops the frame, if the replica has no connection.
  @discardableResult
  package func send(_ frame: [UInt8], to replica: ReplicaID, _ purpose: ConnectionPurpose) -> Bool {
    func ranked(_ rank: Rank) -> Connection? {
      rank == .regular || identity != nil
        ? open[Route(replica: replica, purpose: purpose, rank: rank)] : nil
    }
    guard let connection = ranked(.regular) ?? ranked(.dialledFallback) ?? ranked(.acceptedFallback)
    else {
      for dialer in dialers.values where identity == nil { dialer.wake() }
      return askGuide(frame, insteadOf: replica)
    }
    guard let key = connection.channel.peer,
      keys.owner(of: key, dialled: replica)?.standing.allowsSending(Self.kind(of: frame)) == true
    else { return false }
    let dropped = connections.send(frame, over: connection)
    if dropped > 0 { deliver?(.dropped(replica, frames: dropped)) }
    return true
  }

  /// All members that a replica knows may have left. Its questions for their successors then go to
  /// another peer.
  private func askGuide(_ frame: [UInt8], insteadOf replica: ReplicaID) -> Bool {
    guard identity != nil, MemberKeys.Standing.unknown.allowsSending(Self.kind(of: frame)) else {
      return false
    }
    let hasLeft = !keys.members.contains { $0.id == replica }
    let guides = open.filter {
      $0.key.purpose == .votes && (hasLeft || $0.key.rank == .dialledFallback)
    }
    guard let guide = guides.randomElement()?.value else { return false }
    connections.send(frame, over: guide)
    return true
  }

  // MARK: Members

  /// The kind of the message in a frame. It follows the version.
  private static func kind(of frame: [UInt8]) -> StatementKind? {
    frame.dropFirst().first.flatMap { StatementKind(rawValue: $0) }
  }

  func isConnected(to replica: ReplicaID) -> Bool {
    open[Route(replica: replica, purpose: .votes, rank: .regular)] != nil
  }

  /// The key that the other side of a client's connection to a replica has proved.
  package func authenticatedKey(of replica: ReplicaID) -> PublicKey? {
    open[Route(replica: replica, purpose: .client)]?.channel.peer
  }

  var isMember: Bool { keys.members.contains { $0.id == identity } }

  package func admit(_ next: [Member]) {
    guard next != keys.members else { return }
    var admitted = keys
    admitted.advance(to: next)
    // Closed while the keys are those that gave them their routes. Either side may dial again.
    for (route, connection) in open {
      let owner = connection.channel.peer.flatMap { admitted.owner(of: $0) }
      if route.rank != .regular || owner?.id != route.replica || owner?.standing != .current {
        connections.close(connection, ConnectionError("the members' keys have changed"))
      }
    }
    keys = admitted
    stopDiallingOthers()
    origins = origins.filter { keys.key(of: $0.key) != nil }
    // A replaced key may have run up a debt.
    allowances = [:]
    book.setMembers(next.map(\.key))
    _ = book.onFrame(remembered)
    for (route, connection) in open where route.purpose.isPrimary && lacksAddresses {
      connections.send(book.question, over: connection)
    }
    dial()
  }

  package func dismissFormerMembers() {
    let present = Set(keys.members.map(\.id))
    // Closed while the keys are those that gave them their routes.
    for (route, connection) in open where !present.contains(route.replica) {
      connections.close(connection, ConnectionError("it is no longer a member"))
    }
    keys.dismissFormerMembers()
    stopDiallingOthers()
  }

  private func stopDiallingOthers() {
    for route in dialers.keys where keys.key(of: route.replica) == nil || follows && !isMember {
      dialers.removeValue(forKey: route)?.stop()
    }
  }

  // MARK: Addresses

  private func addresses(of replica: ReplicaID) -> [Address] {
    [configured[replica], keys.key(of: replica).flatMap { book[$0] }].compactMap(\.self)
  }

  private var lacksAddresses: Bool {
    wanted.contains { addresses(of: $0).isEmpty }
  }

  /// The members to which this side needs a connection.
  private var wanted: [ReplicaID] {
    keys.members.map(\.id).filter {
      $0 != identity && (!keepsToConfigured || configured[$0] != nil)
    }
  }

  /// Asks one member after the other, each second while any is missing.
  private func askForAddresses(round: Int) {
    let others = wanted
    let reached = others.compactMap { open[Route(replica: $0, purpose: purposes[0])] }
    let asks = AddressBook<Address>.shouldAskForAddresses(
      inRound: round, isAnyMissing: reached.count < others.count)
    if asks, !reached.isEmpty {
      connections.send(book.question, over: reached[round % reached.count])
    }
    loop.after(.seconds(1)) { [weak self] in self?.askForAddresses(round: round + 1) }
  }

  /// Returns false if the frame isn't about addresses.
  package func onAddressFrame(_ frame: [UInt8], from connection: Connection) -> Bool {
    guard AddressBook<Address>.handles(frame) else { return false }
    // A client has no address, and must not cause signature checks here.
    guard connection.channel.peer != nil || frame.count < Signature.byteCount,
      connection.addressFrames.take(at: SystemClock.uptime)
    else { return true }
    if let answer = book.onFrame(frame) { connections.send(answer, over: connection) }
    if connection.channel.peer != nil { dial() }
    return true
  }

  // MARK: Connections

  /// Whether this side's connection stays if both sides open one.
  private func isPreferred(over replica: ReplicaID) -> Bool {
    identity.map { $0 > replica } ?? true
  }

  /// Dials the members that have an address and no connection.
  private func dial() {
    guard deliver != nil, !follows || isMember else { return }
    // The only addresses may be those of members that this side doesn't know yet.
    let guides = open.isEmpty ? Array(configured.keys) : []
    for id in wanted + guides where id != identity {
      for route in purposes.map({ Route(replica: id, purpose: $0) })
      where open[route] == nil && dialers[route] == nil && !addresses(of: id).isEmpty {
        dialers[route] = dialer(for: route)
        dialers[route]?.isNeeded = isNeeded
      }
    }
  }

  private func dialer(for route: Route) -> Dialer {
    let id = route.replica
    let purpose = route.purpose
    return Dialer(connections, on: loop, after: isPreferred(over: id) ? 0 : Dialer.firstPause) {
      [unowned self] in
      addresses(of: id)
    } _: { [unowned self] () throws(ConnectionError) in
      let role = Channel.Role.client(purpose, server: keys.key(of: id) ?? PublicKey()) { [keys] in
        purpose == .client || keys.owner(of: $0, dialled: id) != nil
      }
      return try Channel(context, role, queueLimit: purpose.queueLimit) {
        $0 == .client ? Self.answerBytes : Bounds.frameBytes
      }
    } _: { [unowned self] connection, event in
      // Also if the attempt failed: the member may be flooded, and have to dial this side.
      if case .closed = event { record(connection.origin, of: id) }
      if case .closed(.otherNetwork) = event { foundOtherNetwork?(id) }
      handle(connection, event, dialled: id)
    } unreachable: { [unowned self] address, reason in
      if purpose.isPrimary { deliver?(.unreachable(id, at: address, reason: reason.description)) }
    }
  }

  private func record(_ origin: UInt64, of replica: ReplicaID) {
    if origins.updateValue(origin, forKey: replica) != origin {
      peerAddresses = Set(origins.values)
    }
  }

  /// Handles an event of a connection that either side has opened.
  package func handle(
    _ connection: Connection, _ event: Connections.Event, dialled: ReplicaID? = nil
  ) {
    guard connection.channel.isOpen, let purpose = connection.channel.purpose else { return }
    guard let key = connection.channel.peer,
      let (id, standing) = keys.owner(of: key, dialled: dialled)
    else {
      return connections.close(connection, ConnectionError("its key is no longer a member's"))
    }
    var route = Route(replica: id, purpose: purpose)
    if standing != .current { route.rank = dialled == nil ? .acceptedFallback : .dialledFallback }
    switch event {
    case .opened:
      limit(connection, for: purpose)
      if route.rank == .regular {
        opened(connection, on: route)
      } else {
        openedFallback(connection, on: route)
      }
    case .frame(let frame) where identity == nil && route.rank != .regular:
      guard !onAddressFrame(frame, from: connection) else { return }
      if connection.addressFrames.take(at: SystemClock.uptime) { lineage?.onAnswer(frame) }
    case .frame(let frame):
      guard standing.allowsReceiving(Self.kind(of: frame)) else { return }
      if !onAddressFrame(frame, from: connection) { deliver?(.frame(frame, from: .replica(id))) }
    case .read(let bytes, var pieces):
      // Clients decode on this thread, and nodes only decrypt.
      pieces += bytes >> (identity == nil ? 10 : 11)
      let debt = allowances[route, default: Self.allowance].charge(pieces, at: SystemClock.uptime)
      // A member that reconnects isn't paused, and its debt grows.
      guard debt < .seconds(1) else {
        return connections.close(connection, ConnectionError("it sends too many frames"))
      }
      if debt > 0 { connections.pause(connection, for: debt) }
    case .closed(let reason):
      guard open[route] === connection else { return }
      open[route] = nil
      guard route.rank == .regular else { return }
      if purpose.isPrimary {
        deliver?(.disconnected(id, reason: reason.description))
        makeUpForLoss(of: id, reason)
      }
      dial()
    }
  }

  private func makeUpForLoss(of replica: ReplicaID, _ reason: ConnectionError) {
    // The other connections have probably vanished too, but are too idle to notice it.
    for purpose in purposes where reason == .replaced && !purpose.isPrimary {
      if let other = open[Route(replica: replica, purpose: purpose)] {
        connections.close(other, reason)
      }
    }
    // In a rolling restart, the member that was down before is back now, and needed for a quorum.
    guard hurries.take(at: SystemClock.uptime) else { return }
    for (route, dialer) in dialers where route.replica != replica { dialer.hurry() }
  }

  private func limit(_ connection: Connection, for purpose: ConnectionPurpose) {
    connection.channel.queueLimit = limits?.queueBytes(for: purpose) ?? purpose.queueLimit
    connection.channel.keptFrameBytes = limits?.replicaFrameBytes ?? .max
  }

  private func opened(_ connection: Connection, on route: Route) {
    record(connection.origin, of: route.replica)
    let duplicate = ConnectionError("there is another connection")
    let earlier = open[route]
    let own = dialers[route]?.connection
    let isPreferred = isPreferred(over: route.replica)
    if earlier != nil, earlier === own, isPreferred {
      return connections.close(connection, duplicate)
    }
    open[route] = connection
    greet?(connection)
    for rank in Rank.allCases where rank != .regular {
      let fallback = open[Route(replica: route.replica, purpose: route.purpose, rank: rank)]
      if let fallback { connections.close(fallback, duplicate) }
    }
    if let earlier { connections.close(earlier, duplicate) }
    if connection !== own { dialers.removeValue(forKey: route)?.stop() }
    if route.purpose == .calls { deliver?(.acceptsCalls(route.replica)) }
    guard route.purpose.isPrimary else { return }
    if identity != nil || lacksAddresses { connections.send(book.question, over: connection) }
    if identity != nil { stopDiallingOthers() }
    if earlier == nil { deliver?(.connected(route.replica)) }
  }

  private func openedFallback(_ connection: Connection, on route: Route) {
    let failure = ConnectionError("its key isn't the member's latest known one")
    guard open[Route(replica: route.replica, purpose: route.purpose)] == nil else {
      return connections.close(connection, failure)
    }
    if let earlier = open.updateValue(connection, forKey: route) {
      connections.close(earlier, failure)
    }
    guard route.rank == .dialledFallback else { return }
    if let lineage {
      for question in [lineage.question(), book.question] {
        connections.send(question, over: connection)
      }
    }
    loop.after(Self.fallbackTime) { [weak self] in
      guard let self, open[route] === connection else { return }
      connections.close(connection, failure)
      guard route.purpose.isPrimary else { return }
      deliver?(.disconnected(route.replica, reason: failure.description))
    }
  }
}
