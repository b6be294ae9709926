import Witan

/// Runs the machine's `Tunnel`, as a node would: it forwards the calls of its own clients, and passes
/// those that other members forward to its host.
extension Machine {
  /// Takes a frame from a client or from another machine. Every machine lists all clients.
  mutating func onTunnelFrame(
    _ frame: TunnelFrame, from node: Int, in environment: inout Environment
  ) {
    if case .forward(let call, let receivers, let lane) = frame,
      environment.fabric.clients.contains(node)
    {
      return forward(call, to: receivers, in: lane, of: UInt64(node), in: &environment)
    }
    let member = environment.fabric.names[node]
    withTunnel(in: &environment) { $0.onFrame(frame, from: member, at: $1) }
  }

  /// Forwards a call of the client with this number, which is also that of its connection.
  ///
  /// A machine with an adversary drops the calls of every other client. The rest have no reason to
  /// leave it, so the neglected ones must notice that by themselves.
  mutating func forward(
    _ call: [UInt8], to receivers: [ReplicaID], in lane: Tunnel.Lane, of client: UInt64,
    in environment: inout Environment
  ) {
    guard isHonest || client.isMultiple(of: 2) else { return }
    withTunnel(in: &environment) {
      $0.forward(call, to: receivers, in: lane, from: client, of: client, at: $1)
    }
  }

  /// Returns a reply or an answer to the members that have forwarded its call.
  mutating func respond(
    with content: Packet.Content, overLanes connections: [UInt64], in environment: inout Environment
  ) {
    let response: CallResponse
    switch content {
    case .reply(let reply): response = CallResponse(reply)
    case .answer(let answer): response = CallResponse(answer)
    default: return
    }
    withTunnel(in: &environment) { tunnel, now in
      for connection in connections { tunnel.sendResponse(response, over: connection, at: now) }
    }
  }

  mutating func wakeTunnel(_ event: ScheduledEvent, in environment: inout Environment) {
    guard isReady(for: event), let due = tunnelDue, due <= environment.fabric.now else { return }
    tunnelDue = nil
    withTunnel(in: &environment) { $0.sendReadyCalls(at: $1) }
  }

  private mutating func withTunnel(
    in environment: inout Environment, _ body: (inout Tunnel, Micros) -> Void
  ) {
    var tunnel = self.tunnel.take() ?? Tunnel(for: host.engine.replica)
    tunnel.update(for: host.engine.replica)
    body(&tunnel, environment.fabric.now)
    while let action = tunnel.next() { perform(action, in: &environment) }
    if let due = tunnel.timerDue, due < tunnelDue ?? Micros(.max) {
      tunnelDue = due
      environment.fabric.queue.schedule(
        .tunnelTimer, node: index, at: max(due, environment.fabric.now))
    }
    self.tunnel = tunnel
  }

  private mutating func perform(_ action: Tunnel.Action, in environment: inout Environment) {
    switch action {
    case .send(let frame, let members):
      let machines = members.flatMap(environment.fabric.homes(of:))
      for frame in intercepted(frame, in: &environment) {
        environment.fabric.post(
          .tunnelled(frame), from: index, to: machines, at: environment.fabric.now)
      }
    case .serve(let frame, let connection):
      environment.fabric.serve(frame, at: index, overLane: connection)
    case .deliver(let frame, let member, let connection):
      let client = Int(clamping: connection)
      guard environment.fabric.clients.contains(client) else { return }
      for frame in intercepted(.forwarded(frame, from: member), in: &environment) {
        environment.fabric.post(frame, from: index, to: client)
      }
    }
  }

  /// The frames that the machine really sends.
  private mutating func intercepted(_ frame: TunnelFrame, in environment: inout Environment)
    -> [TunnelFrame]
  {
    isHonest ? [frame] : intercept { $0.replace(frame, at: &$1, in: &environment) } ?? [frame]
  }
}

extension Fabric {
  /// Sends a frame between a client and a machine. It skips the network if the machine belongs to the
  /// client's organisation.
  mutating func post(_ frame: TunnelFrame, from sender: Int, to receiver: Int) {
    guard ownMachines[max(sender, receiver) - names.count] == min(sender, receiver) else {
      return post(.tunnelled(frame), from: sender, to: [receiver], at: now)
    }
    let packet = packets.add(.tunnelled(frame), from: sender, size: Self.clientMessageSize)
    schedule(packet, for: receiver, at: now)
  }

  /// Lets a forwarded call arrive at a machine, like one from a client with the lane's connection.
  fileprivate mutating func serve(_ frame: [UInt8], at machine: Int, overLane connection: UInt64) {
    let content: Packet.Content
    switch try? Call(decoding: frame) {
    case .request(let request): content = .request(request)
    case .query(let query): content = .query(query)
    case nil: return
    }
    let sender = Tunnel.owner(of: connection).flatMap { homes(of: $0.member).first } ?? machine
    let packet = packets.add(content, from: sender, size: 0)
    packets[packet].lane = connection
    schedule(packet, for: machine, at: now)
  }
}
