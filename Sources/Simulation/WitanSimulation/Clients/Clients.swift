import Witan
import WitanDraw
import WitanEvents

/// A simulated client. It runs the same `ClientEngine` as a real client.
package struct SimulatedClient: Sendable {
  enum Activity: Sendable {
    case load(LoadedClient)
    case behaviour(HostileClient)
  }

  package let signer: Signer
  var engine: ClientEngine
  /// The trusted checkpoint from which the engine started, or nil if it started from the genesis.
  /// The checkers verify the client's receipts from the same starting point.
  var trusted: TrustedCheckpoint?
  /// What the client does on its own. Nil if it only makes the calls that the run gives it.
  var activity: Activity?
  /// The number of the client's next scheduled tick, at which it continues its activity. Scheduled
  /// events with another number are outdated, and are ignored.
  var tick: UInt32 = 0
  var timerDue: Micros?

  /// The number of the client's calls that are still in progress.
  package var unfinished: Int { engine.unfinished }
}

/// The clients of a cluster. In the simulated network, their node indices follow those of the
/// machines.
package struct Clients: RandomAccessCollection, Sendable {
  private var all: [SimulatedClient] = []
  private let application: Deployment
  private let genesis: Genesis
  private let scheme: SignatureScheme
  private let firstTime: Micros
  private var restarts = 0
  /// The link of each client. Clients on one link share their connections, and so have one send
  /// window, which limits what they have in flight.
  private let links: [Int]
  private var windows: [Int: SendWindow<Int>] = [:]
  /// The node that forwards for each link, unless its clients call the members directly.
  var choices: [Int: NodeChoice<Int>]

  init(
    _ signers: [Signer], of application: Deployment, genesis: Genesis,
    scheme: SignatureScheme, firstNumber: UInt64, firstTime: Micros, links: [Int],
    choices: [Int: NodeChoice<Int>]
  ) {
    self.choices = choices
    self.links = links
    self.firstTime = firstTime
    self.application = application
    self.genesis = genesis
    self.scheme = scheme
    all = signers.map {
      SimulatedClient(signer: $0, engine: engine($0, from: nil, firstNumber: firstNumber, at: 0))
    }
  }

  package var startIndex: Int { 0 }
  package var endIndex: Int { all.count }
  package subscript(index: Int) -> SimulatedClient { _read { yield all[index] } }

  private func engine(
    _ signer: Signer, from checkpoint: TrustedCheckpoint?, firstNumber: UInt64, at now: Micros
  ) -> ClientEngine {
    let quorumClient = QuorumClient(
      genesis: genesis, from: checkpoint, signer: signer, timeOfDay: Timestamp(firstTime + now),
      firstNumber: firstNumber,
      scheme: scheme)
    return ClientEngine(of: application.settings, quorumClient)
  }

  /// Replaces all engines by new ones with the same keys, as after a crash. At every other restart,
  /// the clients number their requests from a clock that is a year ahead.
  mutating func restart(from checkpoint: TrustedCheckpoint?, on fabric: inout Fabric) {
    restarts += 1
    let lead: Micros = restarts.isMultiple(of: 2) ? 0 : .seconds(365 * 86_400)
    for client in indices {
      handle(all[client].engine.cancellations, at: client, on: &fabric)
      fabric.emit(.clients, fabric.names.count + client, .clientRestarted)
      all[client].trusted = checkpoint
      // The new engine's request numbers must exceed the old one's, although a restart takes no
      // virtual time. So the first number advances by 1,024 for each microsecond of the run.
      all[client].engine = engine(
        all[client].signer, from: checkpoint,
        firstNumber: (firstTime + lead).rawValue + (fabric.now.rawValue + 1) << 10,
        at: fabric.now)
    }
  }

  // MARK: Engines

  mutating func handle(_ event: ClientEngine.Event, at client: Int, on fabric: inout Fabric) {
    var event = event
    if case .call(let call, let tag, let timeout) = event {
      let call = complete(call, of: client, on: fabric)
      event = .call(call, tag: tag, timeout: timeout)
      fabric.emit(.clients, fabric.names.count + client, .called(call, tag: tag))
    }
    if case .disconnected(let node) = event { choices[links[client]]?.switchAway(from: node) }
    handle([event], at: client, on: &fabric)
  }

  /// Adds what a real client would know about a call. Clients that call through a node stand for those in
  /// that node's process, which have the application. The first of them stands for its door, which trusts
  /// the node.
  private func complete(_ call: ClientCall, of client: Int, on fabric: borrowing Fabric)
    -> ClientCall
  {
    var call = call
    let ownNode = choices[links[client]]?.nodes[0]
    switch call.kind {
    case .commands(let commands) where application.obligation == nil || ownNode != nil:
      call.hasClaims = application.hasClaims(in: commands)
    case .read(_, certifiedAfter: nil) where links[client] == client:
      let faulty = fabric.byzantine.faulty
      guard let ownNode, !fabric.homes(of: ownNode).contains(where: { faulty.contains($0) }) else {
        break
      }
      call.ownNode = OwnNode(ownNode, nonce: UInt64(restarts))
    default: break
    }
    return call
  }

  private mutating func handle(
    _ events: [ClientEngine.Event], at client: Int, on fabric: inout Fabric
  ) {
    let link = links[client]
    windows[link, default: SendWindow()].configure(&all[client].engine, of: client)
    pass(events, to: client, on: &fabric)
    while let next = windows[link]?.next() {
      windows[link]?.giveTurn(to: &all[next].engine)
      pass([.timer], to: next, on: &fabric)
    }
  }

  private mutating func pass(
    _ events: [ClientEngine.Event], to client: Int, on fabric: inout Fabric
  ) {
    all[client].engine.handle(
      events, at: Moment(fabric.now, timeOfDay: Timestamp(firstTime + fabric.now)))
    while let action = all[client].engine.next() { perform(action, of: client, on: &fabric) }
    windows[links[client], default: SendWindow()].recordInFlight(
      of: client, with: all[client].engine)
    // Schedule the timer only if it is due before the one that is already set. A timer that fires
    // too early is harmless: the engine finds nothing to do, and the timer is set again.
    guard let due = all[client].engine.timerDueMicros, due < all[client].timerDue ?? Micros(.max)
    else {
      return
    }
    all[client].timerDue = due
    fabric.queue.schedule(.clientTimer, node: client, at: due)
  }

  mutating func wake(_ client: Int, on fabric: inout Fabric) {
    guard let due = all[client].timerDue, due <= fabric.now else { return }
    all[client].timerDue = nil
    handle(.timer, at: client, on: &fabric)
  }

  mutating func onPacket(
    _ position: UInt32, at client: Int, authenticatedKey: PublicKey?, on fabric: inout Fabric
  ) {
    let content = fabric.packets.content(at: position)
    let sender = fabric.packets[position].sender
    let node = fabric.names.count + client
    fabric.packets.settle(position)
    switch content {
    case .reply(let reply):
      fabric.emit(.messages, node, .gotReply(reply, from: sender))
      forgeReceipts(with: reply, of: client, on: &fabric)
      handle(.reply(reply, authenticatedKey: authenticatedKey), at: client, on: &fabric)
    case .answer(let answer):
      fabric.emit(.messages, node, .gotAnswer(answer, from: sender))
      handle(.answer(answer), at: client, on: &fabric)
    case .tunnelled(.forwarded(let frame, let member)):
      let reply = try? Reply(decoding: frame)
      let session = reply?.body.session ?? 0
      let before = all[client].engine.waitingSince(in: session)
      onForwardedResponse(
        frame, reply, of: fabric.byzantine.intercepted.contains(sender) ? nil : member, at: client,
        on: &fabric)
      guard all[client].engine.waitingSince(in: session) != before else { return }
      choices[links[client]]?.recordProgress(
        of: client, session: session, through: fabric.names[sender])
    case .message, .frame, .request, .query, .tunnelled: break
    }
  }

  /// No connection vouches for a forwarded response, so the client checks its signature. `member` is
  /// nil if the forwarder may lie about the origin. The checkers are then told the signer.
  private mutating func onForwardedResponse(
    _ frame: [UInt8], _ reply: Reply?, of member: ReplicaID?, at client: Int,
    on fabric: inout Fabric
  ) {
    let node = fabric.names.count + client
    if let reply {
      if let origin = fabric.homes(of: member ?? reply.signer).first {
        fabric.emit(.messages, node, .gotReply(reply, from: origin))
      }
      forgeReceipts(with: reply, of: client, on: &fabric)
      handle(.reply(reply), at: client, on: &fabric)
    } else if let answer = try? Answer(decoding: frame) {
      if let origin = fabric.homes(of: member ?? answer.signer).first {
        fabric.emit(.messages, node, .gotAnswer(answer, from: origin))
      }
      handle(.answer(answer), at: client, on: &fabric)
    }
  }

  private mutating func perform(
    _ action: ClientEngine.Action, of client: Int, on fabric: inout Fabric
  ) {
    let node = fabric.names.count + client
    switch action {
    case .broadcast(let call, let excepted):
      let members = all[client].engine.members
      let receivers = fabric.names.indices.filter {
        members.seat(of: fabric.names[$0]) != nil && !excepted.contains(fabric.names[$0])
      }
      send(call, from: node, to: receivers, on: &fabric)
    case .send(let call, let replica):
      send(call, from: node, to: fabric.homes(of: replica), on: &fabric)
    case .finished(let tag, let result):
      if let receipt = try? result.get().receipt {
        present(receipt, of: client, on: &fabric)
      }
      let finished = FinishedCall(time: fabric.now, client: client, tag: tag, result: result)
      fabric.emit(.clients, node, .finished(finished))
      guard case .load(var loaded) = all[client].activity, let pause = loaded.nextAfterAnswer()
      else { return }
      begin(.load(loaded), at: client, after: Swift.max(pause, 1), on: &fabric)
    case .congested, .enteredEpoch, .ignored: break
    }
  }

  private mutating func send(
    _ call: Call, from node: Int, to machines: [Int], on fabric: inout Fabric
  ) {
    guard !machines.isEmpty else { return }
    let content: Packet.Content
    switch call {
    case .request(let request):
      fabric.emit(.clients, node, .asked(request))
      content = .request(request)
    case .query(let query):
      fabric.emit(.messages, node, .queried(query))
      content = .query(query)
    }
    let client = node - fabric.names.count
    guard
      let forwarder = choices[links[client]]?.node(
        for: client, session: call.session,
        waitingSince: all[client].engine.waitingSince(in: call.session), at: fabric.now)
    else { return fabric.post(content, from: node, to: machines, at: fabric.now) }
    let receivers = machines.map { fabric.names[$0] }
    for machine in fabric.homes(of: forwarder) {
      fabric.post(.forward(call.encoded, to: receivers, .organisation), from: node, to: machine)
    }
  }

  // MARK: Activities

  mutating func begin(
    _ activity: SimulatedClient.Activity, at client: Int, after span: Micros = 0,
    on fabric: inout Fabric
  ) {
    all[client].activity = activity
    all[client].tick &+= 1
    fabric.queue.schedule(
      .clientTick, node: client, number: all[client].tick, at: fabric.now + span)
  }

  /// Continues a client's activity: sends its next requests, and schedules the next tick.
  /// `executed` is a recently executed sequence number, from which hostile clients derive their
  /// requests' expiry.
  mutating func tick(
    _ event: ScheduledEvent, executed: SequenceNumber, on fabric: inout Fabric
  ) {
    let client = event.node
    guard all[client].tick == event.number, let activity = all[client].activity else { return }
    switch activity {
    case .load(var loaded):
      for _ in 0..<loaded.due() {
        let call = ClientCall(.commands(loaded.operations()))
        all[client].activity = .load(loaded)
        handle(.call(call, tag: LoadedClient.firstTag + loaded.asked), at: client, on: &fabric)
      }
      guard let pause = loaded.nextAfterAsking() else { return }
      begin(.load(loaded), at: client, after: Swift.max(pause, 1), on: &fabric)
    case .behaviour(var hostile):
      let expiry = executed.advanced(by: genesis.parameters.sessionHorizon / 4)
      for (request, receivers) in hostile.requests(
        for: fabric.names.indices, expiry: expiry, chain: genesis.digest)
      {
        send(
          .request(request), from: fabric.names.count + client, to: Array(receivers), on: &fabric)
      }
      begin(.behaviour(hostile), at: client, after: HostileClient.period, on: &fabric)
    }
  }

  // MARK: Receipts

  /// Gives the checkers a genuine receipt (a quorum's signed replies to a request), and forgeries
  /// that must not prove anything false. One forgery attaches the replies to a different request
  /// with the same number. The others have a random field changed.
  private mutating func present(_ receipt: Receipt, of client: Int, on fabric: inout Fabric) {
    guard fabric.log.observed.contains(.clients) else { return }
    let request = receipt.request
    var forged = receipt
    forged.request = Request(
      number: request.number, expiry: request.expiry, operations: Array(request.operations) + [[0]],
      signer: all[client].signer, chain: genesis.digest)
    let node = fabric.names.count + client
    fabric.emit(.clients, node, .presented(receipt, isForged: false, from: all[client].trusted))
    fabric.emit(.clients, node, .presented(forged, isForged: true, from: all[client].trusted))
    for seed in 0..<UInt64(2) {
      var edited = WirePart(receipt)
      Edit(seed: request.digest.shortened.rawValue &+ seed).apply(to: &edited, from: Hearsay())
      guard let forged = try? Receipt(decoding: edited.encoded) else { continue }
      fabric.emit(.clients, node, .presented(forged, isForged: true, from: all[client].trusted))
    }
  }

  /// Lets a hostile client that sent two different requests with one number build a receipt for
  /// each from the same replies. The checkers then test that no false receipt verifies.
  private mutating func forgeReceipts(with reply: Reply, of client: Int, on fabric: inout Fabric) {
    guard case .behaviour(var hostile) = all[client].activity else { return }
    let receipts = hostile.receipts(with: reply, lineage: all[0].engine.quorumClient.light.lineage)
    all[client].activity = .behaviour(hostile)
    for receipt in receipts {
      fabric.emit(.clients, fabric.names.count + client, .presented(receipt, isForged: true))
    }
  }
}
