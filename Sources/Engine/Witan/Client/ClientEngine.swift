// Start here. This folder is the client's side of the protocol, without I/O: it sends requests and
// queries, and decides when the replicas' replies can be trusted. It implements the client of
// Castro and Liskov, OSDI '99 §4.1, and the read-only optimisation of §5.1 ("fast reads"). Unlike
// the paper's client, it sends each request to all members, and waits for a quorum of equal replies
// instead of f + 1. The papers don't cover proofs, changes of members or flow control.
//
// Read the other files in this order:
//
// 1. What callers see: `ClientEngine+Interface` (events and actions), `ClientCall` (a call and its
//    outcome), `ClientError` (its errors), `ClientSettings`.
// 2. The protocol: `QuorumClient` (states and overview), `QuorumClient+Interface` (inputs and
//    effects), `QuorumClient+Requests` (writes), `QuorumClient+Reads` (reads that ask all members),
//    `QuorumClient+CertifiedReads` (reads with proofs, and epoch changes), `OwnNodeReads` (reads from a
//    trusted node), `ReadStrategy` and `ClientEngine+Reads` (which kind of read to try next).
// 3. Counting the members' responses: `MemberTally` (one vote for each member), `ReplyTally`
//    (replies to a request), `Attestations` (answers from checkpoints), `ReportedProgress` (the
//    network's latest block).
// 4. Batching, timers and flow control: `SessionPool` (chooses the requests in flight, and their
//    sessions), `CallQueue` (packs calls into requests), `Deadlines`
//    (timers of calls), `ClientPacing` (retransmission timeouts), `Deliveries` (back-off from busy
//    members), `SendWindow` (limits what is in flight), `NodeChoice` (for a client that calls
//    through one node).
// 5. Offline verification: `LightClient` (follows the members, checks certificates), `Receipt`
//    (proves an execution), `MerkleProof` (proves rows), `CertifiedBlock` (proves a decision),
//    `Audit` (finds the members that caused a fork).
//
// `Tests/KnownFaults.md` defines labels such as F25: flaws of other implementations of PBFT.

/// A client as a value without I/O. It trusts no single replica, and no single replica can stop it
/// from making progress.
///
/// ```
/// client.handle(event, at: now)                         // a call, a reply, the timer
/// while let action = client.next() { perform(action) }  // send, or give a caller its result
/// ```
///
/// The engine puts concurrent calls into shared requests, chooses how to read, repeats what was
/// lost, and ends calls that take too long. `ApplicationClient` drives it over real connections,
/// and the simulator over the mock network.
@_documentation(visibility: internal)
public struct ClientEngine: Sendable {
  struct OpenCall: Sendable {
    let call: ClientCall
    let began: Micros
    let timeout: Micros?
    var isLate = false
    /// Nil unless the call is a read.
    var strategy: ReadStrategy?
    /// The tag under which the quorum client runs this read's latest query. Nil if the call has only been
    /// part of shared requests or shared fast reads.
    var query: UInt64?
  }

  /// The tag under which the quorum client runs the fast read that serves all calls for single rows.
  /// Requests get lower tags, and queries that serve only one call get higher ones.
  private static let rowsTag = tag(ofSession: Request.sessionCount)

  private static func tag(ofSession session: Int) -> UInt64 { UInt64(session) + 1 }

  package private(set) var quorumClient: QuorumClient
  let sharesRequests: Bool
  var now = Moment(0, timeOfDay: 0)
  private var actions: ArraySlice<Action> = []

  var calls: [UInt64: OpenCall] = [:]
  var requests: SessionPool
  var rows = CallQueue()
  /// Maps the quorum client's tag of each query that serves only one call to the tag of that call.
  var queries: [UInt64: UInt64] = [:]
  var lastQuery = Self.rowsTag
  /// The block of the latest certified state that a read has returned. Later certified reads ask
  /// for this block or a later one, so that they never go back in time.
  var certified: SequenceNumber = 0
  /// The time of the first query since any attempt has succeeded.
  private var firstUnansweredQuery: Micros?

  private var timeouts = Deadlines()
  /// For each command with a timeout, the time after which its result would probably arrive too
  /// late. A command that is still unsent then is cancelled; one that was sent is marked as late.
  private var lastChances = Deadlines()
  var pauses = Deadlines()

  /// Creates a client of the application with these settings.
  ///
  /// Two clients must not use one key at the same time. A client needs to store nothing: it numbers
  /// its requests from the time of day on, or after the key's last number if that is higher. If the
  /// genesis is older than the trusting period, give a recent checkpoint: see ``LightClient``.
  public init(
    of application: ApplicationSettings, genesis: Genesis,
    from checkpoint: TrustedCheckpoint? = nil,
    signer: Signer, timeOfDay: Timestamp, scheme: SignatureScheme = .ed25519,
    settings: ClientSettings = ClientSettings()
  ) {
    let quorumClient = QuorumClient(
      genesis: genesis, from: checkpoint, signer: signer, timeOfDay: timeOfDay,
      firstNumber: timeOfDay.rawValue, scheme: scheme, options: settings)
    self.init(of: application, quorumClient)
  }

  package init(of application: ApplicationSettings, _ quorumClient: QuorumClient) {
    self.quorumClient = quorumClient
    sharesRequests = application.sharesRequests
    requests = SessionPool(keepsOrder: application.keepsCommandOrder)
  }

  /// The members of the latest known epoch.
  public var members: Membership { quorumClient.members }

  /// The number of calls in progress.
  public var unfinished: Int { calls.count }

  /// The number of calls that are in a request or wait for one, and the uptime at which the oldest of
  /// them began.
  package var backlog: (calls: Int, since: Micros?) {
    (requests.count, requests.oldest.flatMap { calls[$0]?.began })
  }

  /// The time since which the request in a session has had no result. Nil if there is none. As in
  /// `Call.session`, session 0 also stands for a probe and for all reads.
  package func waitingSince(in session: Int) -> Micros? {
    let sentAt = quorumClient.pendingRequest(in: session)?.attempts.sentAt
    guard session == 0 else { return sentAt }
    let probedAt = quorumClient.requests.first(where: \.isProbing)?.attempts.sentAt
    return [sentAt, probedAt, firstUnansweredQuery].compactMap(\.self).min()
  }

  /// The most that this client may have in flight: see `SendWindow`. After raising it, handle a
  /// `.timer` event so that the waiting calls are sent.
  var room: SessionPool.Room {
    get { requests.room }
    set { requests.room = newValue }
  }

  var requestsInFlight: Int { requests.flights.count }
  var bytesInFlight: Int { requests.bytesInFlight }

  /// The bytes of the requests in flight that the members haven't refused as busy.
  var unrefusedBytesInFlight: Int {
    let refused = quorumClient.requests.filter(\.isCongested).map(\.bundle.session)
    return requests.flights.reduce(0) { refused.contains($1.session) ? $0 : $0 + $1.bytes }
  }

  var needsRoom: Bool { requests.hasRequest(at: now.uptime) && quorumClient.probingSession == nil }
  package var tags: [UInt64] { calls.keys.sorted() }

  /// The events that end all calls. Handle them together, or the engine would go on to send the calls
  /// that are left.
  package var cancellations: [Event] { tags.reversed().map { .cancel(tag: $0) } }

  /// The uptime at which `.timer` is due, or nil.
  public var timerDue: Duration? { timerDueMicros.map { Duration($0) } }

  package var timerDueMicros: Micros? {
    var first = timeouts.first
    func consider(_ time: Micros?) { if let time, time < first ?? Micros(.max) { first = time } }
    consider(pauses.first)
    consider(lastChances.first)
    for flight in requests.flights { consider(flight.deliveries.retry) }
    // A batch that is already due waits for a reply, or for room.
    if let due = requests.nextBatchDue, due > now.uptime { consider(due) }
    if rows.count > 0 { consider(rows.pause?.until) }
    consider(quorumClient.timerDue)
    return first
  }

  // MARK: Events and actions

  /// Handles an event. Call ``next()`` for the resulting actions.
  public mutating func handle(_ event: Event, at moment: Moment) { handle([event], at: moment) }

  /// Handles events that have arrived together, so that their calls can share a request.
  public mutating func handle(_ events: [Event], at moment: Moment) {
    now = Moment(max(now.uptime, moment.uptime), timeOfDay: moment.timeOfDay)
    for event in events { dispatch(event) }
    sendBatchedCalls()
  }

  private mutating func dispatch(_ event: Event) {
    switch event {
    case .call(let call, let tag, let timeout): beginCall(call, tag: tag, timeout: timeout)
    case .cancel(let tag): cancel(tag)
    case .reply(let reply, let key):
      if reply.body.outcome.isBusy, members.seat(of: reply.signer) != nil {
        updateDeliveries(ofRequest: reply.body.number) { [now] in
          $0.recordBusy(reply.body.request, from: reply.signer, at: now.uptime)
        }
      }
      feed(.reply(reply, authenticatedKey: key))
    case .answer(let answer): feed(.answer(answer))
    case .disconnected: quorumClient.bringResendsForward(at: now.uptime)
    case .timer: fireTimers()
    }
  }

  /// Returns the next action, or nil if there is nothing to do until the next event.
  public mutating func next() -> Action? {
    defer { if actions.isEmpty { actions = [] } }
    return actions.popFirst()
  }

  /// Records when another client on the same connections last heard from a quorum, or asked whether
  /// the members have changed. This client then needn't ask as well.
  mutating func recordOthersCheckOfMembers(at time: Micros?) {
    quorumClient.othersCheckedMembersAt = time
  }

  /// Records the latest block that the members have confirmed to another client on the same
  /// connections. This client then needs no probe after a rest. A new client still probes, because it
  /// must learn its key's last number.
  mutating func recordOthersProgress(_ sequence: SequenceNumber, confirmedAt time: Micros) {
    guard let own = quorumClient.confirmedAt, time > own else { return }
    quorumClient.executed.raise(to: sequence)
    quorumClient.confirmedAt = time
  }

  /// Adopts the epoch changes that another client with the same settings has already verified.
  package mutating func catchUp(with other: LightClient, at moment: Moment) {
    now.uptime = max(now.uptime, moment.uptime)
    var effects: [QuorumClient.Effect] = []
    quorumClient.catchUp(with: other, at: now.uptime, into: &effects)
    guard !effects.isEmpty else { return }
    perform(effects)
    sendBatchedCalls()
  }

  private mutating func fireTimers() {
    while let tag = timeouts.takeDue(at: now.uptime) { cancel(tag) }
    while let tag = pauses.takeDue(at: now.uptime) { attemptRead(tag) }
    while let tag = lastChances.takeDue(at: now.uptime) {
      if requests.isSent(tag) { calls[tag]?.isLate = true } else { cancel(tag) }
    }
    for session in requests.flights.map(\.session) { retryOrCancelRefusedRequest(in: session) }
    if let due = quorumClient.timerDue, due <= now.uptime { feed(.timer) }
  }

  /// Sends a request again to the members that refused it as busy, once the back-off has
  /// ended.
  ///
  /// If a quorum is busy, one of the request's calls is close to its timeout, and all of them have
  /// timeouts, this cancels all its calls instead, because a signed request can't be split. That
  /// makes room for later calls. Otherwise an overloaded network would mostly execute calls whose
  /// callers have already given up.
  private mutating func retryOrCancelRefusedRequest(in session: Int) {
    guard let index = requests.flights.firstIndex(where: { $0.session == session }) else { return }
    let busy = requests.flights[index].deliveries.takeRetries(at: now.uptime)
    guard !busy.isEmpty, let request = requests.flights[index].deliveries.request else { return }
    let tags = requests.tags(in: requests.flights[index])
    let open = tags.compactMap { calls[$0] }
    if members.quorum.isReached(by: members.power(of: busy)), open.contains(where: \.isLate),
      open.allSatisfy({ $0.timeout != nil })
    {
      for tag in tags { cancel(tag) }
    } else {
      let others = members.members.map(\.id).filter { !busy.contains($0) }
      actions.append(.broadcast(.request(request), except: others))
    }
  }

  /// Changes the deliveries of the request in flight that has this number. A probe counts as the
  /// request that waits for it.
  @discardableResult
  private mutating func updateDeliveries<Value>(
    ofRequest number: UInt64, _ change: (inout Deliveries) -> Value
  ) -> Value? {
    let session = number == 0 ? quorumClient.probingSession : Request.session(of: number)
    guard let index = requests.flights.firstIndex(where: { $0.session == session }) else {
      return nil
    }
    return change(&requests.flights[index].deliveries)
  }

  // MARK: Calls

  private mutating func beginCall(_ call: ClientCall, tag: UInt64, timeout: Duration?) {
    let span = timeout.map { Micros($0) }
    let open = OpenCall(
      call: call, began: now.uptime, timeout: span, strategy: call.isRead ? ReadStrategy(call) : nil
    )
    let other = calls.updateValue(open, forKey: tag)
    precondition(other == nil, "another call has the tag \(tag)")
    if let span {
      timeouts.add(tag, at: now.uptime + span)
      let needed = min(span / 2, AdmissionLimits.leastTimeLeft)
      if !call.isRead { lastChances.add(tag, at: now.uptime + span - needed) }
    }
    switch call.kind {
    case .commands(let commands):
      requests.add(
        commands, tag: tag, isAlone: call.needsReceipt || !sharesRequests,
        hasClaims: call.hasClaims, timeout: span)
    case .approval(let change): requests.add([change.operation], tag: tag, isAlone: true)
    case .row, .read, .events, .governance: attemptRead(tag)
    }
  }

  private mutating func cancel(_ tag: UInt64) {
    guard let open = calls[tag] else { return }
    var error = ClientError.notSent(.abandoned)
    if let flight = requests.cancel(tag),
      let pending = quorumClient.pendingRequest(in: flight.session),
      // While the client waits for the replies to its probe, the request isn't signed yet. If all its
      // calls have ended by then, it never will be, so this call certainly won't run.
      !(pending.isProbing && requests.isAbandoned(flight)), !open.call.isRead
    {
      error = pending.isCongested ? .busy : .unknown
      requests.markDoubtful(flight.session)
    }
    _ = rows.cancel(tag)
    endCall(tag, .failure(open.call.isRead ? .unanswered(nil) : error))
    if let query = open.query { feed(.abandon(tag: query)) }
    abandonUnawaitedRequests()
    if rows.isAbandoned { feed(.abandon(tag: Self.rowsTag)) }
  }

  private mutating func abandonUnawaitedRequests() {
    for flight in requests.flights.filter(requests.isAbandoned) {
      feed(.abandon(tag: Self.tag(ofSession: flight.session)))
    }
  }

  mutating func endCall(_ tag: UInt64, _ result: Result<CallOutcome, ClientError>) {
    calls[tag] = nil
    if calls.isEmpty { firstUnansweredQuery = nil }
    timeouts.remove(tag)
    pauses.remove(tag)
    lastChances.remove(tag)
    actions.append(.finished(tag: tag, result))
  }

  /// Packs the waiting row reads into one fast read, and the waiting calls into requests, and sends as
  /// many of them as may be in flight.
  private mutating func sendBatchedCalls() {
    if let due = quorumClient.ownNodeReads.timerDue, due <= now.uptime { feed(.timer) }
    if let operations = rows.nextRequest(byteLimit: 32 << 10, at: now.uptime) {
      feed(.read(tag: Self.rowsTag, question: Reading.question(for: operations), .fast()))
    }
    abandonUnawaitedRequests()
    let limit = Int(quorumClient.parameters.requestByteLimit)
    while quorumClient.probingSession == nil,
      let (flight, operations) = requests.nextRequest(byteLimit: limit, at: now.uptime)
    {
      // Another client may have used this key since the last request. Clients number their requests
      // from the time of day on, so skip ahead to that time.
      quorumClient.skipSerials(below: now.timeOfDay.rawValue)
      let first = requests.tags(in: flight).first.flatMap { calls[$0] }
      feed(
        .submit(
          tag: Self.tag(ofSession: flight.session), operations: operations,
          withReceipt: first?.call.needsReceipt == true, session: flight.session))
    }
  }

  // MARK: The quorum client

  mutating func feed(_ input: QuorumClient.Input) {
    if case .read = input { firstUnansweredQuery = firstUnansweredQuery ?? now.uptime }
    var effects: [QuorumClient.Effect] = []
    quorumClient.handle(input, at: now.uptime, into: &effects)
    perform(effects)
  }

  private mutating func perform(_ effects: [QuorumClient.Effect]) {
    for effect in effects {
      switch effect {
      case .broadcast(let request):
        let excepted = updateDeliveries(ofRequest: request.number) { [now] in
          $0.recordBroadcast(request, at: now.uptime)
        }
        actions.append(.broadcast(.request(request), except: excepted ?? []))
      case .askAll(let query): actions.append(.broadcast(.query(query), except: []))
      case .ask(let query, let replica): actions.append(.send(.query(query), to: replica))
      case .enteredEpoch(let epoch, let members):
        for index in requests.flights.indices { requests.flights[index].deliveries = Deliveries() }
        actions.append(.enteredEpoch(epoch, members))
      case .congested(let refusal): actions.append(.congested(refusal))
      case .report(let replica, let error): actions.append(.ignored(replica, error))
      case .finished: break
      }
    }
    // Report results after all other effects. If a call has revealed a change of members, its
    // caller then learns of the new members before it gets the result.
    for case .finished(let tag, let result) in effects { distributeResults(tag, with: result) }
  }

  /// Gives each call its part of a reply or an answer.
  private mutating func distributeResults(
    _ innerTag: UInt64, with result: QuorumClient.Completion
  ) {
    let bytes = try? result.get().bytes
    if bytes != nil { firstUnansweredQuery = nil }
    var parts: [CallQueue.Ended] = []
    if innerTag < Self.rowsTag {
      parts = requests.finish(in: Int(innerTag) - 1, with: result, at: now.uptime)
    } else if innerTag == Self.rowsTag {
      parts = rows.finish(reply: bytes, at: now.uptime)
    } else if let tag = queries.removeValue(forKey: innerTag) {
      parts = [(tag, ((try? CallResult.all(in: bytes ?? [])) ?? [])[...])]
    }
    for (tag, part) in parts {
      guard let open = calls[tag] else { continue }
      let results: [CallResult] =
        switch open.call.kind {
        // The replicas handle governance reads and approvals without the application, and answer
        // with plain CBOR instead of an encoded `CallResult`.
        case .governance, .approval: [.success(bytes ?? [])]
        case .row where innerTag > Self.rowsTag: part.map(\.firstRow)
        default: Array(part)
        }
      let outcome = result.map {
        CallOutcome(
          results, in: $0.block, isOrdered: innerTag < Self.rowsTag, receipt: $0.receipt,
          proof: $0.proof)
      }
      endOrRetry(open, tag, with: outcome)
    }
  }
}

extension CallResult {
  /// Converts the answer to a range read into the answer to a single-row read: the value of the
  /// first row, or no bytes if there is none. An error is returned unchanged.
  fileprivate var firstRow: CallResult {
    (try? get(or: Never.self) as RowList).map { .success($0.values.first ?? []) } ?? self
  }
}
