import CWitanSystem
import Witan
import WitanText

/// Accepts a node's connections, serves those of clients, and hands the others to its
/// ``MemberConnections``.
final class Exchange: @unchecked Sendable {
  // Unchecked: used only on the loop's thread once that runs.

  let members: MemberConnections
  let feeds: FeedConnections
  var listedClients: [ListedClient] = []
  private let addressFolder: String?
  private var addressFile: AddressFile?
  private let loop: EventLoop
  private let context: TLSContext
  private let connections: Connections
  private let signer: Signer
  private var clientFrameBytes: Int
  /// The connections of clients, each with the time at which it last sent a frame.
  private var clients: [UInt64: (origin: UInt64, usedAt: Micros, hasSpoken: Bool)] = [:]
  /// The latest clients that left. Their addresses still pay for the answers to their questions.
  private var left: [(number: UInt64, origin: UInt64)] = []
  private var guests: GuestLimits
  /// The bytes from and to clients since their buffers were last measured.
  private var traffic = 0
  private var events: [TransportEvent] = []
  /// The size of the frames among the events.
  private var eventBytes = 0
  private var deliver: (@Sendable ([TransportEvent]) -> Void)?

  /// The size of the frames that are delivered even before the loop's iteration has ended.
  static let deliveryBytes = 1 << 20

  init(
    _ loop: EventLoop, _ genesis: Genesis, identity: ReplicaID, key: Ed25519.SecretKey,
    peers: [ReplicaID: Address], sources: [ReplicaID: Address], addressFolder: String?,
    clientLimit: Int
  ) throws(WitanError) {
    self.loop = loop
    signer = Signer(key)
    context = try TLSContext(chain: genesis.digest, secret: key)
    connections = Connections(on: loop)
    members = MemberConnections(
      of: identity, among: genesis.members.members, at: peers, context, connections, on: loop)
    members.follows = !sources.isEmpty
    feeds = FeedConnections(to: sources, beside: members, context, connections, on: loop)
    self.addressFolder = addressFolder
    clientFrameBytes =
      AdmissionLimits(members: genesis.members.count, parameters: genesis.parameters)
      .clientFrameBytes
    // Clients leave enough descriptors for members, files and handshakes.
    let spare = witan_raise_file_limit() - GuestLimits.handshakes - 512
    guests = GuestLimits(connections: min(clientLimit, max(64, spare)))
  }

  /// Returns the address with the port that the system chose.
  func begin(
    at address: Address, advertising advertised: Address?,
    _ deliver: @escaping @Sendable ([TransportEvent]) -> Void
  ) throws(WitanError) -> Address {
    self.deliver = deliver
    loop.iterationEnded = { [unowned self] in
      connections.flush()
      deliverEvents()
    }
    let port: UInt16
    do {
      port = try connections.listen(at: address.resolved()) { [unowned self] in accept($0, $1) }
    } catch {
      throw WitanError.environment(
        "can't listen at \(address): \(error)", remedy: "choose another address")
    }
    let bound = Address(host: address.host, port: port)
    if let own = advertised ?? (bound.isWildcard ? nil : bound) {
      members.book.announce(own, by: signer, sequence: SystemClock.timeOfDay.rawValue)
    }
    if let addressFolder {
      addressFile = try AddressFile(in: addressFolder)
      members.remembered = addressFile?.read() ?? []
      saveAddressesRegularly()
    }
    members.start { [unowned self] in add($0) }
    feeds.start { [unowned self] in add($0) }
    return bound
  }

  /// A member that keeps announcing new addresses causes one write a second at most.
  private func saveAddressesRegularly() {
    addressFile?.save(members.book.records)
    loop.after(.seconds(1)) { [weak self] in self?.saveAddressesRegularly() }
  }

  private func add(_ event: TransportEvent) {
    events.append(event)
    guard case .frame(let frame, _) = event else { return }
    eventBytes += frame.count + AdmissionLimits.frameOverhead
    if eventBytes > Self.deliveryBytes { deliverEvents() }
  }

  private func deliverEvents() {
    guard !events.isEmpty else { return }
    deliver?(events)
    events.removeAll(keepingCapacity: true)
    eventBytes = 0
  }

  func limitFrames(to limits: FrameLimits) {
    clientFrameBytes = limits.clientFrameBytes
    members.limits = limits
  }

  func end() {
    deliver = nil
    addressFile?.save(members.book.records)
    addressFile?.close()
    members.stop()
    feeds.stop()
    connections.closeAll()
  }

  func sendAtOnce(_ frames: [OutgoingFrame]) {
    send(frames)
    connections.flush()
    // Delivering may wait for the caller's own thread.
    if !events.isEmpty { loop.submit {} }
  }

  func send(_ frames: [OutgoingFrame]) {
    for frame in frames {
      switch frame.receiver {
      case .replica(let id):
        if let direction = frame.feed {
          feeds.send(frame.bytes, to: id, direction)
        } else {
          members.send(
            frame.bytes, to: id, frame.isForwarded ? .calls : frame.isBulk ? .bulk : .votes)
        }
      case .client(let number):
        if Call.isQuestion(frame.bytes),
          let origin = connections[number]?.origin
            ?? left.last(where: { $0.number == number })?.origin
        {
          guests.charge(answer: frame.bytes, to: origin, at: SystemClock.uptime)
        }
        guard let connection = connections[number] else { continue }
        connections.send(frame.bytes, over: connection)
        // A faulty member chooses the size of what is forwarded, so the client doesn't pay for that.
        let debt = guests.charge(
          sent: frame.isForwarded ? 0 : frame.bytes.count, to: connection.origin,
          at: SystemClock.uptime)
        if debt > 0 { connections.pause(connection, for: debt) }
        limitBuffers(after: frame.bytes.count)
      }
    }
  }

  private func accept(_ socket: Int32, _ peer: SocketAddress) {
    guests.reserved = members.peerAddresses
    let role = Channel.Role.server { [unowned self] in
      members.keys.owner(of: $0) != nil || feeds.owner(of: $0) != nil
    }
    // Open connections follow a change of the limit.
    let limit = { [unowned self] (purpose: ConnectionPurpose) -> Int in
      switch purpose {
      case .client: clientFrameBytes
      case .feed: Feed.questionBytes
      case .votes, .bulk, .calls: Bounds.frameBytes
      }
    }
    guard guests.allowsHandshake(from: peer.origin, at: SystemClock.uptime),
      let channel = try? Channel(
        context, role, queueLimit: 0, frameLimit: limit)
    else {
      witan_close(socket)
      return
    }
    let connection = connections.add(socket, channel, origin: peer.origin) {
      [unowned self] in handle($0, $1, from: peer)
    }
    if let number = guests.beginHandshake(connection.number, from: peer.origin),
      let displaced = connections[number]
    {
      connections.close(displaced, ConnectionError("too many handshakes are in progress"))
    }
  }

  private func handle(
    _ connection: Connection, _ event: Connections.Event, from peer: SocketAddress
  ) {
    switch event {
    case .opened, .closed: guests.endHandshake(connection.number)
    case .frame, .read: break
    }
    guard connection.channel.isOpen else { return }
    guard let purpose = connection.channel.purpose else {
      // TLS lets a handshake succeed in which no protocol was offered.
      return connections.close(connection, ConnectionError("it names no protocol"))
    }
    switch purpose {
    case .client: serve(connection, event, from: peer)
    case .feed: feeds.handle(connection, event)
    case .votes, .bulk, .calls: members.handle(connection, event)
    }
  }

  // MARK: Clients

  private func serve(_ connection: Connection, _ event: Connections.Event, from peer: SocketAddress)
  {
    switch event {
    case .opened:
      connection.channel.queueLimit = ConnectionPurpose.client.queueLimit
      guests.add(connection.origin)
      events.append(.clientJoined(connection.number, address: connection.origin))
      clients[connection.number] = (connection.origin, SystemClock.uptime, false)
      guard let origin = guests.crowding else { return }
      let idlest = clients.lazy.filter { $0.value.origin == origin }.min {
        ($0.value.usedAt, $0.key) < ($1.value.usedAt, $1.key)
      }
      if let idlest = idlest.flatMap({ connections[$0.key] }) {
        evict(idlest, because: "too many clients are connected")
      }
    case .frame(let frame):
      let isFirst = clients[connection.number]?.hasSpoken == false
      clients[connection.number] = (connection.origin, SystemClock.uptime, true)
      // Only the first frame can be a hello, so that a connection costs one signature check at most.
      if isFirst, case .hello(let key, let signature)? = try? TunnelFrame(decoding: frame) {
        return greet(connection, from: peer, as: key, signature)
      }
      guard !members.onAddressFrame(frame, from: connection),
        !Call.isQuestion(frame)
          || guests.allowsQuestion(from: connection.origin, at: SystemClock.uptime)
      else { return }
      add(.frame(frame, from: .client(connection.number)))
    case .read(let bytes, let pieces):
      let debt = guests.charge(
        bytes: bytes, pieces: pieces, to: connection.origin, at: SystemClock.uptime)
      guard let debt else {
        return connections.close(connection, ConnectionError("its address sends too much"))
      }
      if debt > 0 { connections.pause(connection, for: debt) }
      limitBuffers(after: bytes)
    case .closed:
      guard clients.removeValue(forKey: connection.number) != nil else { return }
      guests.remove(connection.origin)
      left = left.suffix(255) + [(connection.number, connection.origin)]
      events.append(.clientLeft(connection.number))
    }
  }

  /// Reports a client that the operator has listed. A proved key takes its own turns, even behind a
  /// shared address.
  private func greet(
    _ connection: Connection, from peer: SocketAddress, as key: PublicKey, _ signature: Signature
  ) {
    if listedClients.contains(where: { $0.includes(key) }),
      let binding = connection.channel.binding,
      TunnelFrame.helloBytesToSign(on: binding, chain: context.chain).withUnsafeBytes({
        SignatureScheme.ed25519.verifies(signature, of: $0, by: key)
      })
    {
      events.append(.clientListed(connection.number, sender: key.senderNumber))
    } else if listedClients.contains(where: { $0.includes(peer) }) {
      events.append(.clientListed(connection.number, sender: connection.origin))
    }
  }

  /// Closes the connections that hold most memory, if all together hold too much.
  private func limitBuffers(after bytes: Int) {
    traffic += bytes
    guard traffic > GuestLimits.uncountedBytes else { return }
    traffic = 0
    let open = clients.keys.compactMap { connections[$0] }
    let limit = GuestLimits.bufferedBytes(forFramesOf: clientFrameBytes)
    var total = 0
    for connection in open.sorted(by: { $0.bufferedBytes < $1.bufferedBytes }) {
      total += connection.bufferedBytes
      guard total > limit else { continue }
      evict(connection, because: "clients hold too much memory")
    }
  }

  private func evict(_ connection: Connection, because reason: String) {
    events.append(.clientEvicted)
    connections.close(connection, ConnectionError(reason))
  }
}
