import Witan

/// A simulated client with the shipped session.
package struct ClientMachine: Sendable {
  package let signer: Signer
  var session: ClientSession
  /// The checkpoint from which the session started. Its receipts are verified from there.
  var trusted: TrustedCheckpoint?
  /// Its activity; nil if it only waits for calls.
  var activity: Cluster.Activity?
  /// The number of its next turn. Events for earlier ones are ignored.
  var turn: UInt32 = 0
}

extension Cluster {
  /// The result of a client's request or read.
  public struct Finished: Sendable {
    public let time: Micros
    public let client: Int
    /// The tag of the request.
    public let tag: UInt64
    public let completion: ClientSession.Completion
  }

  /// Passes an input to a client's session.
  public mutating func ask(_ client: Int, _ input: ClientSession.Input) {
    if observed.contains(.clients) { emitCall(input, of: client) }
    var effects: [ClientSession.Effect] = []
    clients[client].session.handle(input, at: now, into: &effects)
    for effect in effects { perform(effect, of: client) }
  }

  /// Replaces a client's session by a new one with the same key, as after a crash. Its numbers begin
  /// at the time of day, in about nanoseconds.
  mutating func restart(client: Int) {
    for tag in clients[client].session.tags { ask(client, .abandon(tag: tag)) }
    emit(.clients, machines.count + client, .clientRestarted)
    clients[client].trusted = configuration.start == .checkpoint ? recentCheckpoint : nil
    clients[client].session = ClientSession(
      genesis: genesis, from: clients[client].trusted,
      signer: clients[client].signer, timeOfDay: now, firstNumber: (now.rawValue + 1) << 10,
      scheme: scheme, proving: application.proofCheck)
  }

  private mutating func emitCall(_ input: ClientSession.Input, of client: Int) {
    switch input {
    case .submit, .read, .abandon: emit(.clients, machines.count + client, .called(input))
    case .reply, .answer, .timer: break
    }
  }

  /// The number of a client's pending requests and reads.
  public func unfinished(of client: Int) -> Int { clients[client].session.unfinished }

  public func key(of client: Int) -> PublicKey { clients[client].signer.publicKey }

  /// The number of requests in a recent block.
  func requests(at sequence: SequenceNumber, of machine: Int) -> Int {
    machines[machine].host.decision(at: sequence)?.block.requests.count ?? 0
  }

  mutating func arrive(_ position: UInt32, atClient client: Int) {
    let content = packets.content(at: position)
    packets.settle(position)
    switch content {
    case .reply(let reply):
      forgeReceipts(with: reply, of: client)
      ask(client, .reply(reply))
    case .answer(let answer): ask(client, .answer(answer))
    case .message, .frame, .request, .query: break
    }
  }

  mutating func fireClientTimer(_ event: ScheduledEvent) {
    guard let timer = clientTimers[Int(event.number)].take() else { return }
    freeClientTimers.append(event.number)
    ask(event.node, .timer(timer))
  }

  private mutating func perform(_ effect: ClientSession.Effect, of client: Int) {
    let node = machines.count + client
    switch effect {
    case .broadcast(let request):
      emit(.clients, node, .asked(request))
      post(.request(request), from: node, to: 0..<machines.count, at: now)
    case .askAll(let query): post(.query(query), from: node, to: 0..<machines.count, at: now)
    case .ask(let query, let id): post(.query(query), from: node, to: homes(of: id), at: now)
    case .setTimer(let timer, let span): set(timer, after: span, of: client)
    case .receipt(_, let receipt): present(receipt, of: client)
    case .finished(let tag, let completion):
      let finished = Finished(time: now, client: client, tag: tag, completion: completion)
      emit(.clients, node, .finished(finished))
      recordFinished(client)
    case .cancelTimer, .congested, .relieved, .enteredEpoch, .report: break
    }
  }

  private mutating func set(_ timer: ClientSession.Timer, after span: Micros, of client: Int) {
    let position = freeClientTimers.popLast() ?? UInt32(clientTimers.count)
    if position == clientTimers.count { clientTimers.append(nil) }
    clientTimers[Int(position)] = timer
    queue.schedule(.clientTimer, node: client, number: position, at: now + span)
  }
}
