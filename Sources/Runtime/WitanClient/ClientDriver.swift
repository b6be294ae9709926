import Synchronization
import Witan

/// Runs a client's engine over a link.
final class ClientDriver: @unchecked Sendable {
  // Unchecked: used only on the loop's thread once that runs.

  typealias Caller = UnsafeContinuation<Result<CallOutcome, any Error>, Never>

  private let secret: ClientKey
  var key: PublicKey { secret.signer.publicKey }
  /// For other threads.
  let members: Mutex<Membership>
  let backlog = Mutex<(calls: Int, since: Micros?)>((0, nil))
  private let lastTag = Atomic<UInt64>(0)
  /// The calls and cancellations that wait for the loop's thread.
  private let arrivals = Mutex<[(event: ClientEngine.Event, caller: Caller?)]>([])
  private unowned let link: ClientLink
  private var engine: ClientEngine
  private var callers: [UInt64: Caller] = [:]
  private var timer: (due: Micros, id: UInt64)?

  init(_ engine: ClientEngine, of secret: ClientKey, over link: ClientLink) {
    self.engine = engine
    self.secret = secret
    self.link = link
    members = Mutex(engine.members)
  }

  func nextTag() -> UInt64 { lastTag.add(1, ordering: .relaxed).newValue }

  func awaits(_ reply: Reply) -> Bool { engine.quorumClient.awaits(reply) }

  /// Takes an event on the calling task's thread. Returns whether ``handleArrivals()`` must be
  /// scheduled.
  func add(_ event: ClientEngine.Event, of caller: Caller?) -> Bool {
    let count = arrivals.withLock { arrivals -> Int? in
      // Asked under the lock, so that no cancellation arrives before its call.
      guard caller == nil || !Task.isCancelled else { return nil }
      arrivals.append((event, caller))
      return arrivals.count
    }
    if count == nil { caller?.resume(returning: .failure(ClientError.notSent(.abandoned))) }
    return count == 1
  }

  func handleArrivals() {
    if callers.isEmpty { catchUp() }
    let arrived = arrivals.withLock { exchange(&$0, with: []) }
    for case (.call(_, let tag, _), let caller) in arrived { callers[tag] = caller }
    handle(arrived.map(\.event))
  }

  /// Takes over the members that the link knows.
  func catchUp() {
    link.drivers[key] = self
    engine.catchUp(with: link.share(engine.quorumClient.light), at: SystemClock.now)
    performActions()
  }

  func handle(_ event: ClientEngine.Event) { handle([event]) }

  private func handle(_ events: [ClientEngine.Event]) {
    link.window.configure(&engine, of: key)
    engine.handle(events, at: SystemClock.now)
    performActions()
    while let next = link.window.next() { link.drivers[next]?.resume() }
  }

  private func resume() {
    link.window.giveTurn(to: &engine)
    engine.handle(.timer, at: SystemClock.now)
    performActions()
  }

  func waitingSince(in session: Int) -> Micros? { engine.waitingSince(in: session) }
  var hasCalls: Bool { !callers.isEmpty }

  private func performActions() {
    let open = callers.count
    if let error = secret.takeError() { endAllCalls(with: error) }
    // First, so that a caller that gets its result no longer counts its own call.
    let waiting = engine.backlog
    backlog.withLock { $0 = waiting }
    while let action = engine.next() { perform(action) }
    link.window.recordInFlight(of: key, with: engine)
    if callers.count < open { link.share(engine.quorumClient.light) }
    // An early timer finds nothing to do, and is set again.
    guard let due = engine.timerDueMicros, due < timer?.due ?? Micros(.max) else { return }
    if let timer { link.loop.cancel(timer.id) }
    let id = link.loop.after(due - SystemClock.uptime) { [weak self] in
      self?.timer = nil
      self?.handle(.timer)
    }
    timer = (due, id)
  }

  /// The calls share requests, so none of them can continue without a signature.
  private func endAllCalls(with error: any Error) {
    for tag in engine.tags { callers.removeValue(forKey: tag)?.resume(returning: .failure(error)) }
    engine.handle(engine.cancellations, at: SystemClock.now)
    _ = secret.takeError()
    while let action = engine.next() {
      switch action {
      case .broadcast, .send: break
      default: perform(action)
      }
    }
  }

  /// A command that was signed earlier may have run already, so it stays unknown.
  func endCalls(because objection: ClientError.Objection) {
    engine.handle(engine.cancellations, at: SystemClock.now)
    while let action = engine.next() {
      switch action {
      case .finished(let tag, .failure(let failure)) where failure.effect == .willNeverRun:
        perform(.finished(tag: tag, .failure(.notSent(objection))))
      default: perform(action)
      }
    }
    performActions()
  }

  private func perform(_ action: ClientEngine.Action) {
    switch action {
    case .broadcast(let call, let excepted):
      // The link may know later members than the engine. Their answers make it follow.
      send(call, to: link.memberIDs.filter { !excepted.contains($0) })
    case .send(let call, let replica): send(call, to: [replica])
    case .finished(let tag, let result):
      callers.removeValue(forKey: tag)?.resume(returning: result.mapError { $0 })
    case .enteredEpoch(_, let next):
      members.withLock { $0 = next }
      link.share(engine.quorumClient.light)
    case .congested(let refusal):
      link.log(refusal.isBusy ? .notice : .warning, "a request has to wait: \(refusal)")
    case .ignored(let replica, let error): link.log(.debug, "ignored \(replica): \(error)")
    }
  }

  private func send(_ call: Call, to replicas: [ReplicaID]) {
    guard !replicas.isEmpty else { return }
    let slot: UInt64 =
      switch call {
      case .query(let query): query.number % 64
      case .request(let request): 64 + UInt64(request.session)
      }
    link.send(
      .init(
        frame: call.encoded, receivers: replicas, client: key, slot: slot,
        session: call.session, waitingSince: engine.waitingSince(in: call.session)))
  }
}
