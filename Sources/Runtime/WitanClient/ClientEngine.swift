import Synchronization
import Witan

/// Runs a client's session over a link.
final class ClientEngine: @unchecked Sendable {
  // Unchecked: used only on the loop's thread once that runs.

  let key: PublicKey
  /// For other threads.
  let members: Mutex<Membership>
  private let lastTag = Atomic<UInt64>(0)
  private unowned let link: ClientLink
  private var session: ClientSession
  private var timers: [ClientSession.Timer.Purpose: UInt64] = [:]
  private var completions: [UInt64: (Result<ClientReply, ClientFailure>) -> Void] = [:]
  /// The receipt of the bundle that finishes next.
  private var receipt: Receipt?
  /// The present request, and when it went to the replicas that have neither replied nor disconnected since.
  private var inTransit: (request: Digest, since: [ReplicaID: Micros]) = (.zero, [:])

  init(_ session: ClientSession, of key: PublicKey, over link: ClientLink) {
    self.session = session
    self.key = key
    self.link = link
    members = Mutex(session.members)
  }

  func nextTag() -> UInt64 { lastTag.add(1, ordering: .relaxed).newValue }

  var requestByteLimit: Int { Int(session.parameters.requestByteLimit) }

  func awaits(_ reply: Reply) -> Bool { session.awaits(reply) }

  func begin(
    _ input: ClientSession.Input, _ tag: UInt64,
    _ completion: @escaping (Result<ClientReply, ClientFailure>) -> Void
  ) {
    completions[tag] = completion
    catchUp()
    session.skipNumbers(below: SystemClock.timeOfDay.rawValue)
    handle(input)
  }

  /// Takes over the members that the link knows.
  func catchUp() {
    link.engines[key] = self
    var effects: [ClientSession.Effect] = []
    session.catchUp(with: link.share(session.light), into: &effects)
    perform(effects)
  }

  func recordDisconnected(_ replica: ReplicaID) { inTransit.since[replica] = nil }

  func handle(_ input: ClientSession.Input) {
    if case .reply(let reply) = input { inTransit.since[reply.signer] = nil }
    var effects: [ClientSession.Effect] = []
    session.handle(input, at: SystemClock.uptime, into: &effects)
    perform(effects)
  }

  private func perform(_ effects: [ClientSession.Effect]) {
    // First, so that a caller sees the members that its own call has revealed.
    for case .enteredEpoch(_, let next) in effects { members.withLock { $0 = next } }
    for effect in effects { perform(effect) }
  }

  private func perform(_ effect: ClientSession.Effect) {
    switch effect {
    case .broadcast(let request): broadcast(request)
    case .askAll(let query): send(.query(query), to: replicas)
    case .ask(let query, let replica): send(.query(query), to: [replica])
    case .setTimer(let timer, let delay):
      if let old = timers[timer.purpose] { link.loop.cancel(old) }
      timers[timer.purpose] = link.loop.after(delay) { [weak self] in self?.handle(.timer(timer)) }
    case .cancelTimer(let purpose):
      if let timer = timers.removeValue(forKey: purpose) { link.loop.cancel(timer) }
    case .receipt(_, let receipt): self.receipt = receipt
    case .finished(let tag, let completion):
      link.share(session.light)
      let receipt = receipt.take()
      completions.removeValue(forKey: tag)?(
        Result { () throws(ClientFailure) in try ClientReply(completion, receipt) })
    case .enteredEpoch: link.share(session.light)
    case .congested(let refusal):
      link.log(refusal == .busy ? .notice : .warning, "a request has to wait: \(refusal)")
    case .report(let replica, let fault): link.log(.debug, "ignored \(replica): \(fault)")
    case .relieved: break
    }
  }

  /// The link may know later members than the session. Their answers make it follow.
  private var replicas: [ReplicaID] { link.members.members.map(\.id) }

  /// A connected replica loses a request only under overload, and an early repetition would add to that.
  private func broadcast(_ request: Request) {
    if inTransit.request != request.digest { inTransit = (request.digest, [:]) }
    let now = SystemClock.uptime
    let due = replicas.filter { inTransit.since[$0].map { now - $0 >= .seconds(2) } ?? true }
    for replica in due { inTransit.since[replica] = now }
    if !due.isEmpty { send(.request(request), to: due) }
  }

  private func send(_ call: Call, to replicas: [ReplicaID]) {
    let frame = call.encoded
    // There is one request at a time, but many reads.
    let lane: UInt64 = if case .query(let query) = call { 1 + query.number % 64 } else { 0 }
    for replica in replicas { link.send(frame, to: replica, for: key, lane: lane) }
  }
}
