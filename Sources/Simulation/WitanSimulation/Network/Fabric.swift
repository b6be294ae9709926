import Witan
import WitanDraw

/// What all parts of a cluster share: virtual time, the network with its packets, and the log of
/// observations.
struct Fabric: Sendable {
  var now: Micros = 0
  var queue = EventQueue()
  /// The number of events so far, and of delivered packets.
  var events: UInt64 = 0
  var delivered = 0
  var network: Network
  var packets = PacketStore()
  var log: ObservationLog
  /// The replica of each machine, and the machines of each replica.
  var names: [ReplicaID]
  var homes: [[Int]]
  /// The machines that began as followers. A broadcast reaches only those that its sender knows as
  /// members.
  let followers: Range<Int>
  var seatedFollowers: [Int] = []
  /// The last observed partition of the machines.
  var parts: [Int] = []
  private var countsTraffic: Bool

  init(_ configuration: Cluster.Configuration, names: [ReplicaID], draw: Draw) {
    self.names = names
    followers = configuration.names - configuration.followers..<configuration.names
    homes = Array(repeating: [], count: configuration.names)
    for (machine, name) in names.enumerated() { homes[Int(name.rawValue)].append(machine) }
    network = Network(
      nodes: names.count + configuration.clients,
      conditions: configuration.conditions, draw: draw)
    log = ObservationLog(watching: configuration.watch, isDigested: configuration.keepsLog)
    countsTraffic = configuration.keepsLog
  }

  func homes(of id: ReplicaID) -> [Int] {
    let index = Int(id.rawValue)
    return homes.indices.contains(index) ? homes[index] : []
  }

  @inline(__always)
  mutating func emit(_ kind: Watch, _ node: Int, _ event: @autoclosure () -> Observation.Event) {
    guard log.observed.contains(kind) else { return }
    log.add(Observation(time: now, node: node, event: event()), of: kind, isSetup: events == 0)
  }

  // MARK: Packets

  /// Sends a message to one replica or to all others.
  mutating func transmit(
    _ message: Message, from index: Int, to receiver: ReplicaID?, at departure: Micros
  ) {
    if log.observed.contains(.messages) { emit(.messages, index, .sent(message, to: receiver)) }

    let isWeighed =
      countsTraffic || network.conditions.nodeBandwidth != nil
      || network.conditions.quality.bandwidth != nil
    let size = Self.size(of: message, isWeighed: isWeighed)
    let position = packets.add(.message(message), from: index, size: size)
    if let receiver {
      route(position, from: index, to: homes(of: receiver), at: departure)
    } else if followers.isEmpty {
      route(position, from: index, to: 0..<names.count, at: departure)
    } else {
      let members =
        Array(0..<followers.lowerBound) + seatedFollowers
        + Array(followers.upperBound..<names.count)
      route(position, from: index, to: members, at: departure)
    }
    if countsTraffic {
      let copies =
        receiver.map { homes(of: $0).count } ?? names.count - followers.count
        + seatedFollowers.count - 1
      log.statistics.recordSent(message, copies: copies, size: size)
    }
    settleUnsent(position)
  }

  /// Sends a message from or to a client.
  mutating func post(
    _ content: Packet.Content, from node: Int, to targets: some Sequence<Int>, at departure: Micros
  ) {
    let position = packets.add(content, from: node, size: Self.clientMessageSize)
    route(position, from: node, to: targets, at: departure)
    settleUnsent(position)
  }

  /// The assumed size of messages from and to clients.
  static let clientMessageSize = 256

  mutating func route(
    _ position: UInt32, from index: Int, to targets: some Sequence<Int>, at departure: Micros
  ) {
    let message = network.nextMessage(from: index)
    let size = packets[position].size
    let own = index < names.count ? names[index] : nil
    for target in targets
    where target != index && (target >= names.count || names[target] != own) {
      let fate = network.fate(of: message, from: index, to: target, bytes: size, at: departure)
      if let clog = fate.clog {
        packets[position].pending += 1
        network.hold(position, for: target, in: clog)
        continue
      }
      if fate.arrival == nil || fate.flippedBit != nil {
        breakConnection(between: index, target, at: departure)
      }
      guard let arrival = fate.arrival else {
        emitLoss(position, to: target)
        continue
      }
      if let bit = fate.flippedBit {
        damage(position, bit: bit, for: target, at: arrival)
      } else {
        schedule(position, for: target, at: arrival)
      }
      if let echo = fate.echo { schedule(position, for: target, at: echo) }
    }
  }

  mutating func schedule(_ index: UInt32, for target: Int, at arrival: Micros) {
    packets[index].pending += 1
    queue.schedule(.delivery, node: target, number: index, at: arrival)
  }

  /// Removes a packet that has no receivers.
  mutating func settleUnsent(_ index: UInt32) {
    if packets[index].pending == 0 { packets.remove(index) }
  }

  /// Delivers a packet with a flipped bit.
  private mutating func damage(_ index: UInt32, bit: UInt64, for target: Int, at arrival: Micros) {
    emitLoss(index, to: target)
    // Damaged messages from and to clients don't arrive at all.
    guard case .message(let message) = packets.content(at: index) else { return }
    var bytes = message.encoded
    let flipped = bit % UInt64(bytes.count * 8)
    bytes[Int(flipped / 8)] ^= 1 << UInt8(flipped % 8)
    let sender = packets[index].sender
    let damaged = packets.add(.frame(bytes), from: sender, size: bytes.count)
    schedule(damaged, for: target, at: arrival)
  }

  mutating func emitLoss(_ index: UInt32, to target: Int) {
    guard log.observed.contains(.deliveries),
      case .message(let message) = packets.content(at: index)
    else {
      return
    }
    let sender = packets[index].sender
    emit(.deliveries, target, .lost(message, from: sender))
  }

  /// Loses a packet that has arrived.
  mutating func drop(_ index: UInt32, at node: Int) {
    breakConnection(between: packets[index].sender, node, at: now)
    emitLoss(index, to: node)
    packets.settle(index)
  }

  /// Verifies a packet, and stores the result.
  mutating func verifyPacket(at index: UInt32, using verifier: Verifier) {
    var message: Verified<Message>?
    var verification: Packet.Verification?
    do throws(Rejection) {
      switch packets.content(at: index) {
      case .message(let unchecked):
        message = try verifier.verify(unchecked, from: sender(of: index))
      case .frame(let bytes): message = try verifier.verify(frame: bytes, from: sender(of: index))
      case .request(let request): verification = .request(try verifier.verify(request))
      case .query(let query): verification = .query(try verifier.verify(query))
      case .reply, .answer: throw .unsolicited
      }
    } catch {
      verification = .refused(error)
    }
    packets.keep(message, verification, by: verifier.horizon, at: index)
  }

  /// The replica at the other end of the connection.
  mutating func sender(of index: UInt32) -> ReplicaID { names[packets[index].sender] }

  /// The size of a message. If sizes aren't needed, only votes have one, to avoid encoding the
  /// others.
  private static func size(of message: Message, isWeighed: Bool) -> Int {
    switch message {
    case .prepare, .commit, .checkpoint, .fetchBlock, .proved: voteSize
    default: isWeighed ? message.encoded.count : 0
    }
  }

  private static let voteSize: Int = {
    let signer = SimulatedAuthority(seed: 0).signer(0)
    let statement = Statement(.prepare, epoch: 0, digest: .zero)
    return Message.prepare(statement.signed(by: 0, with: signer, chain: .zero)).encoded.count
  }()

  /// Removes the faults of a cause, or all of them, and sends the packets that they held.
  mutating func mend(_ cause: Int?) {
    let freed = network.mend(cause)
    for (index, receiver) in freed {
      let sender = packets[index].sender
      let message = network.nextMessage(from: sender)
      let fate = network.fate(
        of: message, from: sender, to: receiver, bytes: packets[index].size, at: now)
      if let clog = fate.clog {
        network.hold(index, for: receiver, in: clog)
      } else if let arrival = fate.arrival {
        queue.schedule(.delivery, node: receiver, number: index, at: arrival)
      } else {
        packets.settle(index)
      }
    }
  }

  /// A real connection loses a frame only when it breaks, which its client notices.
  mutating func breakConnection(between one: Int, _ other: Int, at time: Micros) {
    let client = max(one, other) - names.count
    guard client >= 0 else { return }
    queue.schedule(.brokenConnection, node: client, number: UInt32(min(one, other)), at: time)
  }
}
