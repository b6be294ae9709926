import Witan
import WitanDraw

/// Delivery of messages.
extension Cluster {
  // MARK: Sending

  /// A replica sends a message, which its adversary may replace.
  mutating func send(_ message: consuming Message, from index: Int, to receiver: ReplicaID?) {
    if receiver == nil, !fabric.followers.isEmpty { findSeatedFollowers(knownTo: index) }
    if !machines[index].isHonest { return sendDishonestly(message, from: index, to: receiver) }
    let departure = hasCosts ? departure(of: message, from: index) : fabric.now
    fabric.transmit(message, from: index, to: receiver, at: departure)
  }

  /// A client's connection has the number of its node.
  mutating func send(_ content: Packet.Content, from index: Int, over connections: [UInt64]) {
    let receivers = connections.filter { $0 >= machines.count && $0 < Self.stranger }.map {
      Int($0)
    }
    let departure = hasCosts ? spend(0, at: index) : fabric.now
    fabric.post(content, from: index, to: receivers, at: departure)
  }

  // MARK: Arriving

  /// A packet arrives at a node, which may still be receiving earlier ones.
  mutating func arrive(_ event: ScheduledEvent) {
    guard fabric.network.hasNarrowNodes else { return receive(event) }
    let node = event.node
    let index = event.number
    guard
      let time = fabric.network.receipt(
        at: node, bytes: fabric.packets[index].size, now: fabric.now)
    else {
      return fabric.drop(index, at: node)
    }
    fabric.queue.schedule(.receipt, node: node, number: index, at: time)
  }

  /// A node has received a packet.
  mutating func receive(_ event: ScheduledEvent) {
    let node = event.node
    let index = event.number
    if fabric.network.hasCuts, fabric.network.isCut(from: fabric.packets[index].sender, to: node) {
      return fabric.drop(index, at: node)
    }
    if !faultPlan.losses.isEmpty, case .message(let message) = fabric.packets.content(at: index),
      machines[fabric.packets[index].sender].isHonest,
      faultPlan.losses.contains(where: {
        $0.receivers.contains(node) && $0.kinds.contains(message.kind)
      })
    {
      return fabric.drop(index, at: node)
    }
    guard node < machines.count else {
      let key = provedKey(for: index)
      return clients.receive(index, at: node - machines.count, provedKey: key, on: &fabric)
    }
    guard isAwake(node) else {
      if machines[node].state == .paused { return machines[node].missed.append(event.ticket) }
      return fabric.drop(index, at: node)
    }
    if connectionKeys != nil,
      connectionKeys?.carries(
        fabric.packets.content(at: index), from: fabric.packets[index].sender, to: node,
        among: machines) == false
    {
      return fabric.drop(index, at: node)
    }
    if administration.isActive || configuration.parameters.epochLength > 0,
      lacksConnection(for: index, to: node)
    {
      return fabric.drop(index, at: node)
    }
    if hasCosts, machines[node].isHonest { return enqueue(index, at: node) }
    hand(index, to: node)
  }

  /// The key that the sender of a reply has proved to the client's connection. A faulty machine that
  /// replies in a correct member's name has stolen that member's retired key, if there is one.
  private func provedKey(for packet: UInt32) -> PublicKey? {
    guard case .reply(let reply) = fabric.packets.content(at: packet) else { return nil }
    let sender = fabric.packets[packet].sender
    let verifier = machines[sender].host.engine.replica.verifier
    let named = verifier.members(of: reply.statement.epoch)?.members.first { $0.id == reply.signer }
    func keys(of machine: Int) -> [PublicKey] {
      ([machines[machine].signer] + machines[machine].laterSigners).map(\.publicKey)
    }
    let own = keys(of: sender)
    guard let named, let home = fabric.homes(of: named.id).first else { return own[0] }
    return own.contains(named.key)
      ? named.key : keys(of: home).prefix { $0 != named.key }.last ?? own[0]
  }

  /// Whether one of two correct machines has closed the other's connection, because that was
  /// removed. Faulty machines keep theirs, so that they can attack the replica.
  private mutating func lacksConnection(for packet: UInt32, to receiver: Int) -> Bool {
    switch fabric.packets.content(at: packet) {
    // Feeds and administrators have connections of their own.
    case .message(.feed), .request: return false
    default: break
    }
    let sender = fabric.packets[packet].sender
    guard sender < machines.count, machines[sender].isHonest, machines[receiver].isHonest else {
      return false
    }
    return machines[sender].host.hasDismissed(fabric.names[receiver])
      || machines[receiver].host.hasDismissed(fabric.names[sender])
  }

  /// Hands a packet to a running machine's replica.
  @inline(__always)
  mutating func hand(_ index: UInt32, to node: Int) {
    fabric.delivered += 1
    if machines[node].host.engine.isTraced { checkArrival(index, at: node) }
    if let connections { open(index, at: node, over: connections) } else { open(index, at: node) }
    fabric.packets.settle(index)
  }

  /// Passes a packet to a replica, if it passes verification.
  mutating func open(_ position: UInt32, at index: Int) {
    let usesInbox = configuration.delivery == .inbox && machines[index].isHonest
    if usesInbox, !fabric.log.observed.contains(.deliveries) {
      return queueFrame(position, at: index)
    }
    let horizon = machines[index].host.engine.replica.verifier.horizon
    if !fabric.packets.isJudged(position, by: horizon) {
      fabric.verifyPacket(at: position, using: machines[index].host.engine.replica.verifier)
    }
    if let message = fabric.packets.message(at: position) {
      if !machines[index].isHonest || fabric.log.observed.contains(.deliveries),
        !isHeard(message.value, in: position, at: index)
      {
        return
      }
      return usesInbox ? queueFrame(position, at: index) : deliver(message, at: index)
    }
    // A message that fails verification never reaches the replica.
    fabric.emitLoss(position, to: index)
    guard !usesInbox else { return queueFrame(position, at: index) }
    switch fabric.packets.verification(at: position) {
    case .request(let request)?:
      remember(.request(request.value), at: index)
      fabric.emit(.deliveries, index, .requested(request.value))
      handle(.request(request, from: UInt64(fabric.packets[position].sender)), at: index)
    case .query(let query)?:
      remember(.query(query.value), at: index)
      handle(.query(query, from: UInt64(fabric.packets[position].sender)), at: index)
    case .refused(let rejection)?: emitRejection(rejection, position, at: index)
    case nil: break
    }
  }

  /// Passes a packet's bytes to the host, which has them checked in its own order.
  @inline(never)
  private mutating func queueFrame(_ position: UInt32, at index: Int) {
    var source = FrameSource.client(UInt64(fabric.packets[position].sender))
    switch fabric.packets.content(at: position) {
    case .message, .frame: source = .replica(fabric.sender(of: position))
    case .request(let request): fabric.emit(.deliveries, index, .requested(request))
    case .query, .reply, .answer: break
    }
    if case .client(let connection) = source, connection >= machines.count {
      let offset = (Int(connection) - machines.count) % configuration.clientsPerAddress
      machines[index].host.handle(
        .clientJoined(connection, machine: connection - UInt64(offset)),
        at: machines[index].clock.moment(at: fabric.now))
    }
    machines[index].host.handle(
      .frame(fabric.packets.frame(at: position), from: source),
      at: machines[index].clock.moment(at: fabric.now))
    scheduleTurn(of: index)
  }

  /// Like a node, a machine takes all frames that have arrived before it acts on any.
  mutating func scheduleTurn(of index: Int) {
    guard !exchange(&machines[index].hasTurn, with: true) else { return }
    fabric.queue.schedule(.turn, node: index, at: fabric.now)
  }

  mutating func takeTurn(_ event: ScheduledEvent) {
    guard isAwake(event.node, for: event) else { return }
    machines[event.node].hasTurn = false
    perform(at: event.node)
  }

  private mutating func isHeard(_ message: Message, in position: UInt32, at index: Int) -> Bool {
    let sender = fabric.packets[position].sender
    fabric.log.addDelivery(of: message, from: sender, to: index, at: fabric.now)
    return machines[index].isHonest || isHeard(message, from: sender, at: index)
  }

  private mutating func remember(_ call: Call, at index: Int) {
    if !machines[index].isHonest {
      attackers.coalitions[machines[index].coalition].remember(call: call)
    }
  }

  private mutating func emitRejection(_ rejection: Rejection, _ position: UInt32, at index: Int) {
    var signed: SignedStatement?
    if case .message(let message) = fabric.packets.content(at: position) { signed = message.signed }
    fabric.emit(
      .reports, index,
      .report(.rejected(rejection, kind: signed?.statement.kind, from: signed?.signer)))
  }
}

extension Cluster {
  /// Passes a packet of another machine through a connection.
  @inline(never)
  mutating func open(
    _ position: UInt32, at index: Int, over connections: any SimulatedConnections
  ) {
    let frame: (bytes: [UInt8], isDamaged: Bool)
    switch fabric.packets.content(at: position) {
    case .message(let message): frame = (message.encoded, false)
    case .frame(let bytes): frame = (bytes, true)
    case .request, .query, .reply, .answer: return open(position, at: index)
    }
    let sender = fabric.packets[position].sender
    let arrived = connections.carry(
      frame.bytes, from: (sender, machines[sender].life), to: (index, machines[index].life),
      isDamaged: frame.isDamaged)
    for bytes in arrived {
      let copy = fabric.packets.add(.frame(bytes), from: sender, size: bytes.count)
      open(copy, at: index)
      fabric.packets.remove(copy)
    }
  }
}
