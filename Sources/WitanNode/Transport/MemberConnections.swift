import Witan
import WitanCrypto
import WitanNetwork

/// Finds the members of a network, and keeps a node or client connected to them.
///
/// Both replicas of a pair dial, so it is enough if one can reach the other. If both succeed, the
/// connection that the higher ID opened stays.
final class MemberConnections {
  private struct Route: Hashable {
    let replica: ReplicaID
    let purpose: ConnectionPurpose
  }

  var book: AddressBook<Address>
  /// The origins at which members were last dialled or seen.
  private(set) var machines: Set<UInt64> = []
  private var origins: [ReplicaID: UInt64] = [:]
  /// Nil for a client.
  private let identity: ReplicaID?
  private let purposes: [ConnectionPurpose]
  private let configured: [ReplicaID: Address]
  private let context: TLSContext
  private let connections: Connections
  private let loop: EventLoop
  private var members: [Member]
  /// The members of the last two epochs: the former ones serve the state to the new ones.
  private var ids: [PublicKey: ReplicaID]
  private var open: [Route: Connection] = [:]
  private var dialers: [Route: Dialer] = [:]
  /// Limits the frames and TLS records on each route: many tiny ones would delay those of others.
  private var allowances: [Route: Allowance] = [:]
  /// Nil unless it runs.
  private var deliver: ((TransportEvent) -> Void)?

  /// The maximum size of an answer to a client, with the members of some epochs.
  private static let answerBytes = 16 << 20
  private static let allowance = Allowance(burst: 16_384, perSecond: 65_536)

  init(
    of identity: ReplicaID?, among members: [Member], at configured: [ReplicaID: Address],
    _ context: TLSContext, _ connections: Connections, on loop: EventLoop
  ) {
    (self.identity, self.members, self.configured) = (identity, members, configured)
    (self.context, self.connections, self.loop) = (context, connections, loop)
    purposes = identity == nil ? [.client] : [.votes, .bulk]
    ids = Self.ids(of: members)
    book = AddressBook(network: context.chain, members: members.map(\.key))
  }

  func start(_ deliver: @escaping (TransportEvent) -> Void) {
    self.deliver = deliver
    dial()
    askForAddresses(round: 0)
  }

  func stop() {
    deliver = nil
    for dialer in dialers.values { dialer.stop() }
  }

  /// Returns false, and drops the frame, if the replica has no connection.
  @discardableResult
  func send(_ frame: [UInt8], to replica: ReplicaID, _ purpose: ConnectionPurpose) -> Bool {
    let route = Route(replica: replica, purpose: purpose)
    guard let connection = open[route] else { return false }
    let dropped = connections.send(frame, over: connection)
    if dropped > 0 { deliver?(.dropped(replica, frames: dropped)) }
    return true
  }

  // MARK: Members

  func replica(with key: PublicKey?) -> ReplicaID? { key.flatMap { ids[$0] } }

  private static func ids(of members: [Member]) -> [PublicKey: ReplicaID] {
    Dictionary(members.map { ($0.key, $0.id) }) { _, last in last }
  }

  func admit(_ next: [Member]) {
    guard next != members else { return }
    // A key that was replaced may be stolen: it no longer speaks for its replica.
    let former = members.filter { member in !next.contains { $0.id == member.id } }
    let accepted = Self.ids(of: former + next)
    members = next
    for (route, connection) in open
    where connection.channel.peer.flatMap({ accepted[$0] }) != route.replica {
      connections.close(connection, ConnectionFailure("its key is no longer a member's"))
    }
    ids = accepted
    for route in dialers.keys where !ids.values.contains(route.replica) {
      dialers.removeValue(forKey: route)?.stop()
    }
    origins = origins.filter { ids.values.contains($0.key) }
    allowances = allowances.filter { ids.values.contains($0.key.replica) }
    book.admit(next.map(\.key))
    for (route, connection) in open where route.purpose != .bulk && lacksAddresses {
      connections.send(book.question, over: connection)
    }
    dial()
  }

  // MARK: Addresses

  private func key(of replica: ReplicaID) -> PublicKey? { ids.first { $0.value == replica }?.key }

  private func addresses(of replica: ReplicaID) -> [Address] {
    [configured[replica], key(of: replica).flatMap { book[$0] }].compactMap(\.self)
  }

  private var lacksAddresses: Bool {
    members.contains { $0.id != identity && addresses(of: $0.id).isEmpty }
  }

  /// Asks one member after the other, each second while any is missing.
  private func askForAddresses(round: Int) {
    let others = members.filter { $0.id != identity }
    let reached = others.compactMap { open[Route(replica: $0.id, purpose: purposes[0])] }
    if !reached.isEmpty, reached.count < others.count || round.isMultiple(of: 61) {
      connections.send(book.question, over: reached[round % reached.count])
    }
    loop.after(.seconds(1)) { [weak self] in self?.askForAddresses(round: round + 1) }
  }

  /// Returns false if the frame isn't about addresses.
  func takeAddresses(_ frame: [UInt8], from connection: Connection) -> Bool {
    guard AddressBook<Address>.handles(frame) else { return false }
    // A client has no address, and must not cause signature checks here.
    guard connection.channel.peer != nil || frame.count < Signature.byteCount,
      connection.addressFrames.take(at: SystemClock.uptime)
    else { return true }
    if let answer = book.receive(frame) { connections.send(answer, over: connection) }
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
    guard deliver != nil else { return }
    for id in members.map(\.id) where id != identity {
      for route in purposes.map({ Route(replica: id, purpose: $0) })
      where open[route] == nil && dialers[route] == nil && !addresses(of: id).isEmpty {
        dialers[route] = dialer(for: route)
      }
    }
  }

  private func dialer(for route: Route) -> Dialer {
    let (id, purpose) = (route.replica, route.purpose)
    return Dialer(connections, on: loop, after: isPreferred(over: id) ? 0 : Dialer.firstPause) {
      [unowned self] in
      addresses(of: id)
    } _: { [unowned self] () throws(ConnectionFailure) in
      guard let key = key(of: id) else { throw ConnectionFailure("\(id) is no longer a member") }
      return try Channel(context, .client(purpose, server: key), queueLimit: purpose.queueLimit) {
        $0 == .client ? Self.answerBytes : Bounds.frameBytes
      }
    } _: { [unowned self] connection, event in
      // Also if the attempt failed: the member may be flooded, and have to dial this side.
      if case .closed = event { note(connection.origin, of: id) }
      handle(connection, event)
    } unreachable: { [unowned self] address, reason in
      if purpose != .bulk { deliver?(.unreachable(id, at: address, reason: reason.description)) }
    }
  }

  private func note(_ origin: UInt64, of replica: ReplicaID) {
    if origins.updateValue(origin, forKey: replica) != origin { machines = Set(origins.values) }
  }

  /// Handles an event of a connection that either side has opened.
  func handle(_ connection: Connection, _ event: Connections.Event) {
    guard connection.channel.isOpen, let purpose = connection.channel.purpose else { return }
    guard let id = replica(with: connection.channel.peer) else {
      return connections.close(connection, ConnectionFailure("its key is no longer a member's"))
    }
    let route = Route(replica: id, purpose: purpose)
    switch event {
    case .opened: opened(connection, on: route)
    case .frame(let frame):
      if !takeAddresses(frame, from: connection) { deliver?(.frame(frame, from: .replica(id))) }
    case .read(let bytes, var pieces):
      // Clients decode on this thread.
      if identity == nil { pieces += bytes >> 10 }
      let debt = allowances[route, default: Self.allowance].charge(pieces, at: SystemClock.uptime)
      // A member that reconnects isn't paused, and its debt grows.
      guard debt < .seconds(1) else {
        return connections.close(connection, ConnectionFailure("it sends too many frames"))
      }
      if debt > 0 { connections.pause(connection, for: debt) }
    case .closed(let reason):
      guard open[route] === connection else { return }
      open[route] = nil
      if purpose != .bulk { deliver?(.disconnected(id, reason: reason.description)) }
      dial()
    }
  }

  private func opened(_ connection: Connection, on route: Route) {
    note(connection.origin, of: route.replica)
    let duplicate = ConnectionFailure("there is another connection")
    let (earlier, own) = (open[route], dialers[route]?.connection)
    let isPreferred = isPreferred(over: route.replica)
    if earlier != nil, earlier === own, isPreferred {
      return connections.close(connection, duplicate)
    }
    open[route] = connection
    if let earlier { connections.close(earlier, duplicate) }
    if connection !== own { dialers.removeValue(forKey: route)?.stop() }
    guard route.purpose != .bulk else { return }
    if identity != nil || lacksAddresses { connections.send(book.question, over: connection) }
    if earlier == nil { deliver?(.connected(route.replica)) }
  }
}
