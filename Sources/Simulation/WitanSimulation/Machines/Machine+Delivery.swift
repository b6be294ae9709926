import Witan

/// Carries a packet from the network to the host. If work has costs, the packet first waits for a
/// core to verify it, except on machines with an adversary, whose processors are unlimited.
extension Machine {
  /// A packet has arrived at the running machine.
  @inline(__always)
  mutating func onPacket(_ packet: UInt32, in environment: inout Environment) {
    if environment.fabric.packets[packet].isTunnelled,
      case .tunnelled(let frame) = environment.fabric.packets.content(at: packet)
    {
      onTunnelFrame(frame, from: environment.fabric.packets[packet].sender, in: &environment)
      return environment.fabric.packets.settle(packet)
    }
    guard processor.hasCosts, isHonest else { return hand(packet, in: &environment) }
    guard processor.enqueue(packet, from: environment.fabric.packets[packet].sender) else {
      return environment.fabric.drop(packet, at: index)
    }
    processor.startVerifying(on: &environment.fabric) { host.engine.isRedundant($0) }
  }

  /// Passes a packet on to the host when a core has finished verifying it. If the machine has
  /// crashed in the meantime, the packet is dropped.
  mutating func endVerifying(_ event: ScheduledEvent, in environment: inout Environment) {
    let packet = event.number
    guard processor.isVerifying(packet) else { return environment.fabric.packets.settle(packet) }
    guard isReady(for: event) else { return }
    processor.endVerifying(packet)
    hand(packet, in: &environment)
    processor.startVerifying(on: &environment.fabric) { host.engine.isRedundant($0) }
  }

  @inline(__always)
  private mutating func hand(_ packet: UInt32, in environment: inout Environment) {
    environment.fabric.delivered += 1
    if host.engine.tracer.isOn {
      environment.checker.checkArrival(of: packet, at: &self, on: &environment.fabric)
    }
    if let connections = environment.connections {
      open(packet, over: connections, in: &environment)
    } else {
      open(packet, in: &environment)
    }
    environment.fabric.packets.settle(packet)
  }

  /// Passes a packet from another machine through the connection code of real nodes, and opens the
  /// frames that come out. Packets from and to clients bypass that code.
  @inline(never)
  private mutating func open(
    _ packet: UInt32, over connections: any SimulatedConnections, in environment: inout Environment
  ) {
    let frame: (bytes: [UInt8], isDamaged: Bool)
    switch environment.fabric.packets.content(at: packet) {
    case .message(let message): frame = (message.encoded, false)
    case .frame(let bytes): frame = (bytes, true)
    case .request, .query, .reply, .answer, .tunnelled: return open(packet, in: &environment)
    }
    let sender = environment.fabric.packets[packet].sender
    for bytes in connections.carry(frame.bytes, from: sender, to: index, isDamaged: frame.isDamaged)
    {
      let copy = environment.fabric.packets.add(.frame(bytes), from: sender, size: bytes.count)
      open(copy, in: &environment)
      environment.fabric.packets.remove(copy)
    }
  }

  /// Passes a packet to the host, if it passes verification.
  private mutating func open(_ packet: UInt32, in environment: inout Environment) {
    let usesInbox = environment.configuration.delivery == .inbox && isHonest
    let isObserved = environment.fabric.log.observed.contains(.deliveries)
    if usesInbox, !isObserved { return queueFrame(packet, in: &environment) }
    if !environment.fabric.packets.isJudged(packet, by: host.engine.replica.verifier.horizon) {
      environment.fabric.verifyPacket(at: packet, using: host.engine.replica.verifier)
    }
    if let message = environment.fabric.packets.message(at: packet) {
      if !isHonest || isObserved, !hears(message.value, in: packet, &environment) { return }
      return usesInbox ? queueFrame(packet, in: &environment) : deliver(message, in: &environment)
    }
    // A message that fails verification never reaches the replica.
    environment.fabric.emitLoss(packet, to: index)
    guard !usesInbox else { return queueFrame(packet, in: &environment) }
    let connection = environment.fabric.packets[packet].connection
    switch environment.fabric.packets.verification(at: packet) {
    case .request(let request)?:
      remember(.request(request.value), in: &environment)
      environment.fabric.emit(.deliveries, index, .requested(request.value))
      handle(.request(request, from: connection), in: &environment)
    case .query(let query)?:
      remember(.query(query.value), in: &environment)
      handle(.query(query, from: connection), in: &environment)
    case .refused(let rejection)?:
      environment.fabric.emitRejection(rejection, of: packet, at: index)
    case nil: break
    }
  }

  private mutating func hears(
    _ message: Message, in packet: UInt32, _ environment: inout Environment
  ) -> Bool {
    let sender = environment.fabric.packets[packet].sender
    environment.fabric.log.addDelivery(
      of: message, from: sender, to: index, at: environment.fabric.now)
    return intercept { $0.admits(message, from: sender, at: &$1, in: &environment) } ?? true
  }

  private func remember(_ call: Call, in environment: inout Environment) {
    guard let coalition = interceptor?.coalition else { return }
    environment.coalitions[coalition].remember(call: call)
  }

  // MARK: The inbox

  /// Puts a packet's bytes into the host's inbox. As on a real node, the host then decides in which
  /// order frames are verified.
  @inline(never)
  private mutating func queueFrame(_ packet: UInt32, in environment: inout Environment) {
    let sender = environment.fabric.packets[packet].sender
    var source = FrameSource.client(environment.fabric.packets[packet].connection)
    switch environment.fabric.packets.content(at: packet) {
    case .message, .frame: source = .replica(environment.fabric.names[sender])
    case .request(let request): environment.fabric.emit(.deliveries, index, .requested(request))
    case .query, .reply, .answer, .tunnelled: break
    }
    if environment.fabric.clients.contains(sender) {
      let client = sender - environment.fabric.clients.lowerBound
      let address = environment.fabric.clients.lowerBound + environment.addresses[client]
      queue(.clientJoined(UInt64(sender), address: UInt64(address)), on: &environment.fabric)
    }
    queue(
      .frame(environment.fabric.packets.frame(at: packet), from: source), on: &environment.fabric)
  }

  /// Passes an event to the host, but leaves the resulting actions to a `.frames` event at the same
  /// instant. Like a real node, the machine thus takes in all frames that have arrived before it
  /// acts on any of them.
  mutating func queue(_ event: consuming HostEvent, on fabric: inout Fabric) {
    host.handle(event, at: clock.moment(at: fabric.now))
    guard !exchange(&hasNewFrames, with: true) else { return }
    fabric.queue.schedule(.frames, node: index, at: fabric.now)
  }

  mutating func takeFrames(_ event: ScheduledEvent, in environment: inout Environment) {
    guard isReady(for: event) else { return }
    hasNewFrames = false
    perform(in: &environment)
  }
}
