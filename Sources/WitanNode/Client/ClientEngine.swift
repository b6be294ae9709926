import Synchronization
import Witan
import WitanCrypto
import WitanText

/// Connects a client's session to the replicas.
final class ClientEngine: @unchecked Sendable {
  // Unchecked: used only on the loop's thread once that runs.

  private let loop: EventLoop
  private let connections: Connections
  private let replicas: MemberConnections
  private var session: ClientSession
  /// For other threads.
  let members: Mutex<Membership>
  private var timers: [ClientSession.Timer.Purpose: UInt64] = [:]
  private var completions: [UInt64: (ClientSession.Completion, Digest?) -> Void] = [:]
  /// The digest of the request that was sent last.
  private var request: Digest?
  /// The latest frame for each replica that has no connection.
  private var unsent: [ReplicaID: [UInt8]] = [:]
  private var inquiries: [UInt64: Inquiry] = [:]
  private var lastInquiry: UInt64 = 0

  /// A question that goes to all replicas.
  private struct Inquiry {
    /// Takes an answer. Returns true if no others are needed.
    let take: (ReplicaID, JSON) -> Bool
    let end: () -> Void
    var silent: Set<ReplicaID>
  }

  init(
    _ session: ClientSession, _ context: TLSContext, on loop: EventLoop,
    peers: [ReplicaID: Address]
  ) {
    (self.session, self.loop) = (session, loop)
    connections = Connections(on: loop)
    replicas = MemberConnections(
      of: nil, among: session.members.members, at: peers, context, connections, on: loop)
    members = Mutex(session.members)
  }

  /// Connects to the present members.
  func connect() {
    loop.turnEnded = { [unowned self] in connections.flush() }
    replicas.start { [unowned self] event in
      switch event {
      case .frame(let frame, .replica(let id)): receive(frame, from: id)
      case .connected(let id):
        // Otherwise the call would wait for its next retransmission.
        if let frame = unsent.removeValue(forKey: id) { send(frame, to: id) }
      default: break
      }
    }
  }

  /// The loop has stopped.
  func end() {
    replicas.stop()
    connections.closeAll()
    for tag in completions.keys.sorted() { handle(.abandon(tag: tag)) }
  }

  func begin(
    _ input: ClientSession.Input, _ tag: UInt64,
    _ completion: @escaping (ClientSession.Completion, Digest?) -> Void
  ) {
    completions[tag] = completion
    handle(input)
  }

  func abandon(_ tag: UInt64) { handle(.abandon(tag: tag)) }

  private func receive(_ frame: [UInt8], from replica: ReplicaID) {
    // Invalid frames are ignored: other replicas answer, too.
    if NodeQuestion.isQuestion(frame) {
      take(answer: frame, of: replica)
    } else if frame.first == StatementKind.reply.rawValue, let reply = try? Reply(decoding: frame) {
      handle(.reply(reply))
    } else if let answer = try? Answer(decoding: frame) {
      handle(.answer(answer))
    }
  }

  private func handle(_ input: ClientSession.Input) {
    var effects: [ClientSession.Effect] = []
    session.handle(input, at: SystemClock.uptime, into: &effects)
    // First, so that a caller sees the members that its own call has revealed.
    for case .enteredEpoch(_, let next) in effects { members.withLock { $0 = next } }
    for effect in effects { perform(effect) }
  }

  private func perform(_ effect: ClientSession.Effect) {
    switch effect {
    case .broadcast(let request):
      self.request = request.digest
      broadcast(.request(request))
    case .askAll(let query): broadcast(.query(query))
    case .ask(let query, let replica): send(Call.query(query).encoded, to: replica)
    case .setTimer(let timer, let delay):
      if let old = timers[timer.purpose] { loop.cancel(old) }
      timers[timer.purpose] = loop.after(delay) { [weak self] in self?.handle(.timer(timer)) }
    case .cancelTimer(let purpose):
      if let timer = timers.removeValue(forKey: purpose) { loop.cancel(timer) }
    case .finished(let tag, let completion):
      completions.removeValue(forKey: tag)?(completion, request)
    case .enteredEpoch(_, let members): replicas.admit(members.members)
    case .congested, .relieved, .report: break
    }
  }

  private func broadcast(_ call: Call) {
    let frame = call.encoded
    for member in session.members.members { send(frame, to: member.id) }
  }

  private func send(_ frame: [UInt8], to replica: ReplicaID) {
    if !replicas.send(frame, to: replica, .client) { unsent[replica] = frame }
  }

  // MARK: Questions to nodes

  /// Verifies certificates as the session does.
  var light: LightClient { session.light }

  /// Asks all replicas until `take` returns true or the time is over.
  func ask(
    _ question: NodeQuestion, within time: Micros,
    _ take: @escaping (ReplicaID, JSON) -> Bool, _ end: @escaping () -> Void
  ) {
    lastInquiry += 1
    let number = lastInquiry
    inquiries[number] = Inquiry(
      take: take, end: end, silent: Set(session.members.members.map(\.id)))
    repeatInquiry(number, question)
    loop.after(time) { [weak self] in self?.inquiries.removeValue(forKey: number)?.end() }
  }

  /// The replicas may not be connected yet, or still be executing the block.
  private func repeatInquiry(_ number: UInt64, _ question: NodeQuestion) {
    guard let inquiry = inquiries[number] else { return }
    for replica in inquiry.silent.sorted() { send(question.frame(id: number), to: replica) }
    loop.after(.milliseconds(250)) { [weak self] in self?.repeatInquiry(number, question) }
  }

  private func take(answer frame: [UInt8], of replica: ReplicaID) {
    guard let json = try? JSON(parsing: String(decoding: frame, as: UTF8.self)),
      let number = json["id"]?.unsigned, let inquiry = inquiries[number],
      inquiry.silent.contains(replica), let result = json["result"], result != .null
    else { return }
    inquiries[number]?.silent.remove(replica)
    guard inquiry.take(replica, result) || inquiry.silent.count == 1 else { return }
    inquiries.removeValue(forKey: number)?.end()
  }
}
