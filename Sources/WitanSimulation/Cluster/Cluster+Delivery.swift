import Witan
import WitanCrypto
import WitanDraw

/// Delivery of messages.
extension Cluster {
  // MARK: Sending

  /// A replica sends a message, which its adversary may replace.
  mutating func send(_ message: consuming Message, from index: Int, to receiver: ReplicaID?) {
    guard !machines[index].isHonest else {
      let departure = hasCosts ? departure(of: message, from: index) : now
      transmit(message, from: index, to: receiver, at: departure)
      return
    }
    sendDishonestly(message, from: index, to: receiver)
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
    let place = packets.add(.message(message), from: index, size: size)
    let copies: Int
    if let receiver {
      let targets = homes(of: receiver)
      copies = targets.count
      if gossipNetwork == nil {
        route(place, from: index, to: targets, at: departure)
      } else {
        route(message, place, from: index, to: targets, at: departure)
      }
    } else {
      copies = machines.count - 1
      if gossipNetwork == nil {
        route(place, from: index, to: 0..<machines.count, at: departure)
      } else {
        route(message, place, from: index, to: Array(machines.indices), at: departure)
      }
    }
    if configuration.keepsLog { account.noteSent(message, copies: copies, size: size) }
    settleUnsent(place)
  }

  /// Sends a request that a machine made itself.
  mutating func sendRequest(
    _ request: Request, from index: Int, to receivers: [ReplicaID], at departure: Micros
  ) {
    let place = packets.add(.request(request), from: index, size: Self.clientMessageSize)
    route(place, from: index, to: receivers.flatMap(homes(of:)), at: departure)
    settleUnsent(place)
  }

  mutating func send(_ content: Packet.Content, from index: Int, _ client: Int) {
    let place = packets.add(content, from: index, size: Self.clientMessageSize)
    let departure = hasCosts ? spend(0, at: index) : now
    route(place, from: index, to: CollectionOfOne(machines.count + client), at: departure)
    settleUnsent(place)
  }

  /// The assumed size of messages from and to clients.
  static let clientMessageSize = 256

  mutating func route(
    _ place: UInt32, from index: Int, to targets: some Sequence<Int>, at departure: Micros
  ) {
    let message = network.nextMessage(from: index)
    let size = packets[place].size
    let own = index < machines.count ? machines[index].id : nil
    for target in targets
    where target != index && (target >= machines.count || machines[target].id != own) {
      let fate = network.fate(of: message, from: index, to: target, bytes: size, at: departure)
      if let clog = fate.clog {
        packets[place].pending += 1
        network.hold(place, for: target, in: clog)
        continue
      }
      guard let arrival = fate.arrival else {
        emitLoss(place, to: target)
        continue
      }
      if let bit = fate.flippedBit {
        damage(place, bit: bit, for: target, at: arrival)
      } else {
        schedule(place, for: target, at: arrival)
      }
      if let echo = fate.echo { schedule(place, for: target, at: echo) }
    }
  }

  @inline(__always)
  mutating func schedule(_ place: UInt32, for target: Int, at arrival: Micros) {
    packets[place].pending += 1
    queue.schedule(ScheduledEvent(.delivery, node: target, number: place).ticket, at: arrival)
  }

  /// Removes a packet that has no receivers.
  mutating func settleUnsent(_ place: UInt32) {
    if packets[place].pending == 0 { packets.remove(place) }
  }

  /// Delivers a packet with a flipped bit.
  private mutating func damage(_ place: UInt32, bit: UInt64, for target: Int, at arrival: Micros) {
    guard case .message(let message) = packets.content(at: place) else {
      // Damaged messages from and to clients are lost.
      return emitLoss(place, to: target)
    }
    var bytes = message.encoded
    let flipped = bit % UInt64(bytes.count * 8)
    bytes[Int(flipped / 8)] ^= 1 << UInt8(flipped % 8)
    let sender = packets[place].sender
    let damaged = packets.add(.frame(bytes), from: sender, size: bytes.count)
    schedule(damaged, for: target, at: arrival)
  }

  mutating func emitLoss(_ place: UInt32, to target: Int) {
    guard observed.contains(.deliveries), case .message(let message) = packets.content(at: place)
    else {
      return
    }
    let sender = packets[place].sender
    emit(.deliveries, target, .lost(message, from: sender))
  }

  // MARK: Arriving

  /// A packet arrives at a node, which may still be receiving earlier ones.
  mutating func arrive(_ event: ScheduledEvent) {
    guard network.hasNarrowNodes else { return receive(event) }
    let (node, place) = (event.node, event.number)
    guard let time = network.receipt(at: node, bytes: packets[place].size, now: now) else {
      emitLoss(place, to: node)
      return packets.settle(place)
    }
    queue.schedule(ScheduledEvent(.receipt, node: node, number: place).ticket, at: time)
  }

  /// A node has received a packet.
  mutating func receive(_ event: ScheduledEvent) {
    let (node, place) = (event.node, event.number)
    if network.hasCuts, network.isCut(from: packets[place].sender, to: node) {
      emitLoss(place, to: node)
      return packets.settle(place)
    }
    guard node < machines.count else { return arrive(place, atClient: node - machines.count) }
    guard isAwake(node) else {
      if machines[node].state == .paused { return machines[node].missed.append(event.ticket) }
      emitLoss(place, to: node)
      return packets.settle(place)
    }
    let isStalled = !machines[node].disk.stalled.isEmpty && packets[place].sender < machines.count
    if isStalled || connectionKeys != nil && !hasConnection(for: place, to: node) {
      emitLoss(place, to: node)
      return packets.settle(place)
    }
    if hasCosts, machines[node].isHonest { return enqueue(place, at: node) }
    hand(place, to: node)
  }

  /// Hands a packet to a running machine's replica.
  @inline(__always)
  mutating func hand(_ place: UInt32, to node: Int) {
    delivered += 1
    if let connections { open(place, at: node, over: connections) } else { open(place, at: node) }
    packets.settle(place)
  }

  /// Passes a packet to a replica, if it passes verification.
  mutating func open(_ place: UInt32, at index: Int) {
    let usesInbox = configuration.delivery == .inbox && machines[index].isHonest
    if !packets.isJudged(place, by: machines[index].host.engine.replica.verifier.horizon) {
      form(machines[index].host.engine.replica.verifier, opinionOn: place)
    }
    if let message = packets.message(at: place) {
      if !machines[index].isHonest || observed.contains(.deliveries),
        !isHeard(message.value, in: place, at: index)
      {
        return
      }
      watchVote(message.value, at: index)
      return usesInbox ? queueFrame(place, at: index) : deliver(message, at: index)
    }
    guard !usesInbox else { return queueFrame(place, at: index) }
    switch packets.opinion(at: place) {
    case .request(let request)?:
      emit(.deliveries, index, .requested(request.value))
      handle(.request(request), at: index)
    case .query(let query)?: handle(.query(query, from: UInt64(packets[place].sender)), at: index)
    case .refused(let rejection)?: emitRejection(rejection, place, at: index)
    case nil: break
    }
  }

  /// Passes a packet's bytes to the host, which has them checked in its own order.
  @inline(never)
  private mutating func queueFrame(_ place: UInt32, at index: Int) {
    let client = Inbox<[UInt8]>.Source.client(UInt64(packets[place].sender))
    let event: HostEvent
    switch packets.content(at: place) {
    case .message(let message): event = .frame(message.encoded, from: .replica(sender(of: place)))
    case .frame(let bytes): event = .frame(bytes, from: .replica(sender(of: place)))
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
    machines[index].looked &+= 1
    machines[index].checks[machines[index].looked] = frame
    let span = Micros(machines[index].lookDraw.integer(in: 0...150))
    let event = ScheduledEvent(.checked, node: index, number: machines[index].looked)
    queue.schedule(event.ticket, at: now + span)
  }

  mutating func endCheck(_ event: ScheduledEvent) {
    guard isAwake(event.node, for: event),
      let frame = machines[event.node].checks.removeValue(forKey: event.number)
    else { return }
    handle(.checked(frame.checked()), at: event.node)
  }

  private mutating func isHeard(_ message: Message, in place: UInt32, at index: Int) -> Bool {
    let sender = packets[place].sender
    emitDelivery(message, from: sender, to: index)
    return machines[index].isHonest || isHeard(message, from: sender, at: index)
  }

  /// Verifies a packet, and stores the result.
  mutating func form(_ verifier: Verifier, opinionOn place: UInt32) {
    var message: Verified<Message>?
    var opinion: Packet.Opinion?
    do throws(Rejection) {
      switch packets.content(at: place) {
      case .message(let unchecked):
        message = try verifier.verify(unchecked, from: sender(of: place))
      case .frame(let bytes): message = try verifier.verify(frame: bytes, from: sender(of: place))
      case .request(let request): opinion = .request(try verifier.verify(request))
      case .query(let query): opinion = .query(try verifier.verify(query))
      case .reply, .answer: throw .unsolicited
      }
    } catch {
      opinion = .refused(error)
    }
    packets.keep(message, opinion, by: verifier.horizon, at: place)
  }

  /// The replica at the other end of the connection.
  private func sender(of place: UInt32) -> ReplicaID { machines[packets[place].sender].id }

  private mutating func emitRejection(_ rejection: Rejection, _ place: UInt32, at index: Int) {
    var signed: SignedStatement?
    if case .message(let message) = packets.content(at: place) { signed = message.signed }
    emit(
      .reports, index,
      .report(.rejected(rejection, kind: signed?.statement.kind, from: signed?.signer)))
  }

  // MARK: Traffic

  /// The size of a message. If sizes aren't needed, only votes have one, to avoid encoding the
  /// others.
  private static func size(of message: Message, isWeighed: Bool) -> Int {
    switch message {
    case .prepare, .commit, .checkpoint, .fetchBlock: voteSize
    default: isWeighed ? message.encoded.count : 0
    }
  }

  private static let voteSize: Int = {
    let signer = SimulatedAuthority(seed: 0).signer(0)
    let statement = Statement(.prepare, epoch: 0, digest: .zero)
    return Message.prepare(statement.signed(by: 0, with: signer, chain: .zero)).encoded.count
  }()
}
