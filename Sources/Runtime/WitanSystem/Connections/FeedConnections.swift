import Witan

/// The connections between followers and their sources.
///
/// A follower dials, and proves its key. Its source proves nothing, since all that it sends is
/// certified. Blocks and pages therefore leave only over accepted connections, and only questions
/// go over dialled ones.
package final class FeedConnections {
  /// The number of followers that one node feeds. Each of them takes the memory of a queue.
  package static let followerLimit = 32

  private let sources: [ReplicaID: Address]
  private let members: MemberConnections
  private let context: TLSContext
  private let connections: Connections
  private let loop: EventLoop
  private var followers: [PublicKey: ReplicaID] = [:]
  private var accepted: [ReplicaID: Connection] = [:]
  private var dialers: [ReplicaID: Dialer] = [:]
  /// Allowances outlast a connection, so that a peer can't reset its own by reconnecting.
  private var questions: [ReplicaID: Allowance] = [:]
  private var answers: [ReplicaID: Allowance] = [:]
  /// Nil before `start` and after `stop`.
  private var deliver: ((TransportEvent) -> Void)?

  package init(
    to sources: [ReplicaID: Address], beside members: MemberConnections, _ context: TLSContext,
    _ connections: Connections, on loop: EventLoop
  ) {
    self.sources = sources
    self.members = members
    self.context = context
    self.connections = connections
    self.loop = loop
  }

  package func start(_ deliver: @escaping (TransportEvent) -> Void) {
    self.deliver = deliver
    for (id, address) in sources { dialers[id] = dialer(for: id, at: address) }
    if !sources.isEmpty { askForAddresses(round: 0) }
  }

  package func stop() {
    deliver = nil
    for dialer in dialers.values { dialer.stop() }
  }

  package func send(_ frame: [UInt8], to replica: ReplicaID, _ direction: Feed.Direction) {
    guard
      let connection = direction == .toSource ? dialers[replica]?.connection : accepted[replica],
      connection.channel.isOpen
    else { return }
    // A member that asks for a feed only has to learn of its seat.
    if let limits = members.limits, isFollower(connection) {
      connection.channel.queueLimit = limits.queueBytes
    }
    connections.send(frame, over: connection)
  }

  // MARK: Followers

  /// The replica for which a key may ask for a feed. A follower may not know yet that it has become
  /// a member.
  package func owner(of key: PublicKey) -> ReplicaID? {
    members.keys.members.first { $0.key == key }?.id ?? followers[key]
  }

  private func isFollower(_ connection: Connection) -> Bool {
    connection.channel.peer.flatMap { followers[$0] } != nil
  }

  package func admit(followers next: [Member]) {
    followers = Dictionary(next.map { ($0.key, $0.id) }) { first, _ in first }
    closeFormerFollowers()
  }

  package func closeFormerFollowers() {
    for (id, connection) in accepted where connection.channel.peer.flatMap(owner) != id {
      accepted[id] = nil
      connections.close(connection, ConnectionError("it is no longer a follower"))
    }
  }

  /// Handles an event of a connection that a follower has opened.
  package func handle(_ connection: Connection, _ event: Connections.Event) {
    guard let id = connection.channel.peer.flatMap(owner) else {
      return connections.close(connection, ConnectionError("its key isn't a follower's"))
    }
    switch event {
    case .opened:
      guard accepted[id] != nil || accepted.count < Self.followerLimit else {
        return connections.close(
          connection, ConnectionError("this node feeds too many followers"))
      }
      connection.channel.queueLimit = ConnectionPurpose.feed.queueLimit
      guard let earlier = accepted.updateValue(connection, forKey: id) else { return }
      connections.close(earlier, ConnectionError("there is another connection"))
    case .frame(let frame):
      if Feed.direction(of: frame) == .toSource {
        deliver?(.frame(frame, from: .replica(id)))
      } else {
        _ = members.onAddressFrame(frame, from: connection)
      }
    case .read(_, let pieces):
      let debt = questions[id, default: Allowance(burst: 512, perSecond: 512)].charge(
        pieces, at: SystemClock.uptime)
      limit(connection, owing: debt)
    case .closed: if accepted[id] === connection { accepted[id] = nil }
    }
  }

  private func limit(_ connection: Connection, owing debt: Micros) {
    guard debt < .seconds(1) else {
      return connections.close(connection, ConnectionError("it sends too many frames"))
    }
    if debt > 0 { connections.pause(connection, for: debt) }
  }

  // MARK: Sources

  private func dialer(for id: ReplicaID, at address: Address) -> Dialer {
    Dialer(connections, on: loop) {
      [address]
    } _: { [unowned self] () throws(ConnectionError) in
      let role = Channel.Role.client(.feed, server: PublicKey()) { _ in true }
      return try Channel(context, role, queueLimit: ConnectionPurpose.feed.queueLimit) {
        [unowned self] _ in
        members.limits?.replicaFrameBytes ?? Bounds.frameBytes
      }
    } _: { [unowned self] connection, event in
      handle(connection, event, ofSource: id)
    } unreachable: { [unowned self] address, reason in
      deliver?(.unreachable(id, at: address, reason: reason.description))
    }
  }

  private func handle(
    _ connection: Connection, _ event: Connections.Event, ofSource id: ReplicaID
  ) {
    switch event {
    case .opened: connections.send(members.book.question, over: connection)
    case .frame(let frame):
      if members.isMember, members.isConnected(to: id) {
        // A source proves no key. An impostor's frames would use up the room and the account of
        // that member's votes.
        connections.pause(connection, for: .seconds(1))
      } else if Feed.direction(of: frame) == .toFollower {
        deliver?(.frame(frame, from: .replica(id)))
      } else {
        _ = members.onAddressFrame(frame, from: connection)
      }
    case .read(let bytes, let pieces):
      let debt = answers[id, default: MemberConnections.allowance].charge(
        pieces + bytes >> 11, at: SystemClock.uptime)
      limit(connection, owing: debt)
    case .closed: break
    }
  }

  /// A follower needs the members' addresses for its clients, and for the day on which it gets a
  /// seat.
  private func askForAddresses(round: Int) {
    let isAnyMissing = members.book.records.count < members.keys.members.count
    if AddressBook<Address>.shouldAskForAddresses(
      inRound: round, isAnyMissing: isAnyMissing && !members.isMember)
    {
      for id in sources.keys { send(members.book.question, to: id, .toSource) }
    }
    loop.after(.seconds(1)) { [weak self] in self?.askForAddresses(round: round + 1) }
  }
}
