import Witan
import WitanDraw

/// Delivery of messages.
extension Cluster {
  // MARK: Sending

  /// A replica sends a message, which its adversary may replace.
  mutating func send(_ message: consuming Message, from index: Int, to receiver: ReplicaID?) {
    if !machines[index].isHonest { return sendDishonestly(message, from: index, to: receiver) }
    let departure = hasCosts ? departure(of: message, from: index) : now
    transmit(message, from: index, to: receiver, at: departure)
  }

  /// Sends a message to one replica or to all others.
  mutating func transmit(
    _ message: Message, from index: Int, to receiver: ReplicaID?, at departure: Micros
  ) {
    if observed.contains(.messages) { emit(.messages, index, .sent(message, to: receiver)) }
    // Messages that can't be relayed go directly to each replica.
    if gossipNetwork != nil, receiver == nil, message.mayBeRelayed {
      return gossip(message, from: index, at: departure)
    }
    let isWeighed =
      configuration.keepsLog || network.conditions.nodeBandwidth != nil
      || network.conditions.quality.bandwidth != nil
    let size = Self.size(of: message, isWeighed: isWeighed)
    let position = packets.add(.message(message), from: index, size: size)
    if let receiver {
      route(message, position, from: index, to: homes(of: receiver), at: departure)
    } else {
      route(message, position, from: index, to: 0..<machines.count, at: departure)
    }
    if configuration.keepsLog {
      let copies = receiver.map { homes(of: $0).count } ?? machines.count - 1
      statistics.recordSent(message, copies: copies, size: size)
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

  mutating func send(_ content: Packet.Content, from index: Int, _ client: Int) {
    let departure = hasCosts ? spend(0, at: index) : now
    post(content, from: index, to: CollectionOfOne(machines.count + client), at: departure)
  }

  /// The assumed size of messages from and to clients.
  static let clientMessageSize = 256

  mutating func route(
    _ position: UInt32, from index: Int, to targets: some Sequence<Int>, at departure: Micros
  ) {
    let message = network.nextMessage(from: index)
    let size = packets[position].size
    let own = index < machines.count ? machines[index].id : nil
    for target in targets
    where target != index && (target >= machines.count || machines[target].id != own) {
      let fate = network.fate(of: message, from: index, to: target, bytes: size, at: departure)
      if let clog = fate.clog {
        packets[position].pending += 1
        network.hold(position, for: target, in: clog)
        continue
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

  @inline(__always)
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
    guard observed.contains(.deliveries), case .message(let message) = packets.content(at: index)
    else {
      return
    }
    let sender = packets[index].sender
    emit(.deliveries, target, .lost(message, from: sender))
  }

  /// Loses a packet that has arrived.
  mutating func drop(_ index: UInt32, at node: Int) {
    emitLoss(index, to: node)
    packets.settle(index)
  }

  // MARK: Arriving

  /// A packet arrives at a node, which may still be receiving earlier ones.
  mutating func arrive(_ event: ScheduledEvent) {
    guard network.hasNarrowNodes else { return receive(event) }
    let (node, index) = (event.node, event.number)
    guard let time = network.receipt(at: node, bytes: packets[index].size, now: now) else {
      return drop(index, at: node)
    }
    queue.schedule(.receipt, node: node, number: index, at: time)
  }

  /// A node has received a packet.
  mutating func receive(_ event: ScheduledEvent) {
    let (node, index) = (event.node, event.number)
    if network.hasCuts, network.isCut(from: packets[index].sender, to: node) {
      return drop(index, at: node)
    }
    guard node < machines.count else { return arrive(index, atClient: node - machines.count) }
    guard isAwake(node) else {
      if machines[node].state == .paused { return machines[node].missed.append(event.ticket) }
      return drop(index, at: node)
    }
    let isStalled = !machines[node].disk.stalled.isEmpty && packets[index].sender < machines.count
    if isStalled || connectionKeys != nil && !hasConnection(for: index, to: node) {
      return drop(index, at: node)
    }
    if hasCosts, machines[node].isHonest { return enqueue(index, at: node) }
    hand(index, to: node)
  }

  /// Hands a packet to a running machine's replica.
  @inline(__always)
  mutating func hand(_ index: UInt32, to node: Int) {
    delivered += 1
    if let connections { open(index, at: node, over: connections) } else { open(index, at: node) }
    packets.settle(index)
  }

  /// Passes a packet to a replica, if it passes verification.
  mutating func open(_ position: UInt32, at index: Int) {
    let usesInbox = configuration.delivery == .inbox && machines[index].isHonest
    let horizon = machines[index].host.engine.replica.verifier.horizon
    if !packets.isJudged(position, by: horizon) {
      verifyPacket(at: position, using: machines[index].host.engine.replica.verifier)
    }
    if let message = packets.message(at: position) {
      if !machines[index].isHonest || observed.contains(.deliveries),
        !isHeard(message.value, in: position, at: index)
      {
        return
      }
      watchVote(message.value, at: index)
      return usesInbox ? queueFrame(position, at: index) : deliver(message, at: index)
    }
    // A message that fails verification never reaches the replica.
    emitLoss(position, to: index)
    guard !usesInbox else { return queueFrame(position, at: index) }
    switch packets.verification(at: position) {
    case .request(let request)?:
      emit(.deliveries, index, .requested(request.value))
      handle(.request(request), at: index)
    case .query(let query)?:
      handle(.query(query, from: UInt64(packets[position].sender)), at: index)
    case .refused(let rejection)?: emitRejection(rejection, position, at: index)
    case nil: break
    }
  }

  /// Passes a packet's bytes to the host, which has them checked in its own order.
  @inline(never)
  private mutating func queueFrame(_ position: UInt32, at index: Int) {
    let client = Inbox<[UInt8]>.Source.client(UInt64(packets[position].sender))
    let event: HostEvent
    switch packets.content(at: position) {
    case .message(let message):
      event = .frame(message.encoded, from: .replica(sender(of: position)))
    case .frame(let bytes): event = .frame(bytes, from: .replica(sender(of: position)))
    case .query(let query): event = .frame(Call.query(query).encoded, from: client)
    case .request(let request):
      emit(.deliveries, index, .requested(request))
      event = .frame(Call.request(request).encoded, from: client)
    case .reply, .answer: return
    }
    machines[index].host.checksAtOnce = configuration.cores
    handle(event, at: index)
  }

  /// Checks take up to two signatures' time, and end in any order, as on a node's threads.
  mutating func beginCheck(of frame: Unchecked, at index: Int) {
    machines[index].lastValidation &+= 1
    machines[index].checks[machines[index].lastValidation] = frame
    let span = Micros(machines[index].validationDraw.integer(in: 0...150))
    queue.schedule(.checked, node: index, number: machines[index].lastValidation, at: now + span)
  }

  mutating func endCheck(_ event: ScheduledEvent) {
    guard isAwake(event.node, for: event),
      let frame = machines[event.node].checks.removeValue(forKey: event.number)
    else { return }
    handle(.checked(frame.checked()), at: event.node)
  }

  private mutating func isHeard(_ message: Message, in position: UInt32, at index: Int) -> Bool {
    let sender = packets[position].sender
    emitDelivery(message, from: sender, to: index)
    return machines[index].isHonest || isHeard(message, from: sender, at: index)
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
  private mutating func sender(of index: UInt32) -> ReplicaID { machines[packets[index].sender].id }

  private mutating func emitRejection(_ rejection: Rejection, _ position: UInt32, at index: Int) {
    var signed: SignedStatement?
    if case .message(let message) = packets.content(at: position) { signed = message.signed }
    emit(
      .reports, index,
      .report(.rejected(rejection, kind: signed?.statement.kind, from: signed?.signer)))
  }

  // MARK: Traffic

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
}
