import Witan
import WitanDraw
import WitanEvents

/// A simulated client with the shipped engine.
package struct SimulatedClient: Sendable {
  enum Activity: Sendable {
    case load(LoadedClient)
    case behaviour(HostileClient)
  }

  package let signer: Signer
  var engine: ClientEngine
  /// The checkpoint from which the engine started. Its receipts are verified from there.
  var trusted: TrustedCheckpoint?
  /// Nil if it only waits for calls.
  var activity: Activity?
  /// The number of its next tick. Events for earlier ones are ignored.
  var tick: UInt32 = 0
  var timerDue: Micros?

  /// The number of its calls in progress.
  package var unfinished: Int { engine.unfinished }
}

/// The clients of a cluster. Their nodes come after the machines.
package struct Clients: RandomAccessCollection, Sendable {
  private var all: [SimulatedClient] = []
  private let application: ApplicationSettings
  private let genesis: Genesis
  private let scheme: SignatureScheme
  private let firstTime: Micros
  private var restarts = 0
  /// The clients at one address share their connections.
  private let perAddress: Int
  private var windows: [Int: SendWindow<Int>] = [:]

  init(
    _ signers: [Signer], of application: ApplicationSettings, genesis: Genesis,
    scheme: SignatureScheme, firstNumber: UInt64, firstTime: Micros, perAddress: Int
  ) {
    self.perAddress = perAddress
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
    let session = ClientSession(
      genesis: genesis, from: checkpoint, signer: signer, timeOfDay: Timestamp(firstTime + now),
      firstNumber: firstNumber,
      scheme: scheme)
    return ClientEngine(of: application, session)
  }

  /// Replaces all engines by new ones with the same keys, as after a crash. At every other restart,
  /// the clients number their requests from a clock that is a year ahead.
  mutating func restart(from checkpoint: TrustedCheckpoint?, on fabric: inout Fabric) {
    restarts += 1
    let lead: Micros = restarts.isMultiple(of: 2) ? 0 : .seconds(365 * 86_400)
    for client in indices {
      // The latest first, so that no waiting call is sent when an earlier one ends.
      for tag in all[client].engine.tags.reversed() {
        handle(.cancel(tag: tag), at: client, on: &fabric)
      }
      fabric.emit(.clients, fabric.names.count + client, .clientRestarted)
      all[client].trusted = checkpoint
      // A restart takes no virtual time, so the numbers count about nanoseconds.
      all[client].engine = engine(
        all[client].signer, from: checkpoint,
        firstNumber: (firstTime + lead).rawValue + (fabric.now.rawValue + 1) << 10,
        at: fabric.now)
    }
  }

  // MARK: Engines

  mutating func handle(_ event: ClientEngine.Event, at client: Int, on fabric: inout Fabric) {
    if case .call(let call, let tag, _) = event {
      fabric.emit(.clients, fabric.names.count + client, .called(call, tag: tag))
    }
    let address = client / perAddress
    windows[address, default: SendWindow()].prepare(&all[client].engine, of: client)
    pass(event, to: client, on: &fabric)
    while let next = windows[address]?.next() {
      all[next].engine.isHeldBack = false
      pass(.timer, to: next, on: &fabric)
    }
  }

  private mutating func pass(_ event: ClientEngine.Event, to client: Int, on fabric: inout Fabric) {
    all[client].engine.handle(
      event, at: Moment(fabric.now, timeOfDay: Timestamp(firstTime + fabric.now)))
    while let action = all[client].engine.next() { perform(action, of: client, on: &fabric) }
    windows[client / perAddress, default: SendWindow()].update(client, with: all[client].engine)
    // An early timer finds nothing to do, and is set again.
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

  mutating func receive(
    _ position: UInt32, at client: Int, provedKey: PublicKey?, on fabric: inout Fabric
  ) {
    let content = fabric.packets.content(at: position)
    let sender = fabric.packets[position].sender
    let node = fabric.names.count + client
    fabric.packets.settle(position)
    switch content {
    case .reply(let reply):
      fabric.emit(.messages, node, .gotReply(reply, from: sender))
      forgeReceipts(with: reply, of: client, on: &fabric)
      handle(.reply(reply, provedKey: provedKey), at: client, on: &fabric)
    case .answer(let answer):
      fabric.emit(.messages, node, .gotAnswer(answer, from: sender))
      handle(.answer(answer), at: client, on: &fabric)
    case .message, .frame, .request, .query: break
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

  private func send(_ call: Call, from node: Int, to machines: [Int], on fabric: inout Fabric) {
    guard !machines.isEmpty else { return }
    switch call {
    case .request(let request):
      fabric.emit(.clients, node, .asked(request))
      fabric.post(.request(request), from: node, to: machines, at: fabric.now)
    case .query(let query):
      fabric.emit(.messages, node, .queried(query))
      fabric.post(.query(query), from: node, to: machines, at: fabric.now)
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

  /// `executed` is a recent sequence, from which hostile clients derive the expiry of their
  /// requests.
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

  /// Shows a receipt to the checkers. The client also signs a second request with the same
  /// number, claims the replies for that one, and changes random fields.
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
      Edit(seed: request.digest.mark &+ seed).apply(to: &edited, from: Hearsay())
      guard let forged = try? Receipt(decoding: edited.encoded) else { continue }
      fabric.emit(.clients, node, .presented(forged, isForged: true, from: all[client].trusted))
    }
  }

  /// A client that has sent two requests with one number claims equal replies for both.
  private mutating func forgeReceipts(with reply: Reply, of client: Int, on fabric: inout Fabric) {
    guard case .behaviour(var hostile) = all[client].activity else { return }
    let receipts = hostile.receipts(with: reply, lineage: all[0].engine.session.light.lineage)
    all[client].activity = .behaviour(hostile)
    for receipt in receipts {
      fabric.emit(.clients, fabric.names.count + client, .presented(receipt, isForged: true))
    }
  }
}
