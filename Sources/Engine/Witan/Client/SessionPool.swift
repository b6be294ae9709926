/// Decides which of a key's calls are sent next, and in which session.
///
/// Single commands share a request, the *batch*, of which one is in flight at a time. Every other call
/// gets a request of its own, so that the batch needn't wait for it. Calls that are in progress together
/// therefore have no order. If the application needs one, all calls pass through the batch's queue and
/// session 0.
///
/// Callers are promised that once a later call has a result, a call with an unknown outcome can no
/// longer run. Two rules keep that promise:
///
/// 1. A request in session 0 supersedes those of all sessions, so it is sent only if none is in flight.
/// 2. A session is *doubtful* from an unknown outcome until a request that supersedes it has a result.
///    Meanwhile only such requests are sent. If nothing is in flight, that is the next call, in session 0.
///    Otherwise each doubtful session gets a barrier, a request that changes nothing. A doubtful session
///    0 has to wait until the others have ended.
struct SessionPool: Sendable {
  /// A request in flight.
  struct Flight: Sendable {
    fileprivate enum Content: Equatable, Sendable {
      case batch, barrier
      case call(tag: UInt64)
      /// A single call that has been cancelled.
      case cancelled
    }

    let session: Int
    fileprivate var content: Content
    fileprivate let sentAt: Micros
    let bytes: Int
    fileprivate var mayWaitForSolver = false
    var deliveries = Deliveries()

    fileprivate var tag: UInt64? { if case .call(let tag) = content { tag } else { nil } }
  }

  /// The most that the key may have in flight. A `SendWindow` lowers it for keys that share a link.
  struct Room: Sendable {
    var requests = AdmissionLimits.requestsInFlight
    var bytes = Int.max
  }

  private enum Source { case batch, plainCalls, solverCalls, barrier }

  private let keepsOrder: Bool
  private var batch = CallQueue(firstLimit: AdmissionLimits.firstCalls)
  /// The waiting calls that need a request of their own: without claims, and perhaps with claims.
  private var plainCalls = CallQueue()
  private var solverCalls = CallQueue()
  /// The requests in flight, oldest first.
  var flights: [Flight] = []
  var room = Room()
  /// A bit for each doubtful session. At first that is session 0, which stands for all calls of an
  /// earlier client with the same key.
  private var doubtful: UInt64 = 1

  init(keepsOrder: Bool) { self.keepsOrder = keepsOrder }

  // MARK: Calls

  /// The number of calls that have neither ended nor been cancelled.
  var count: Int {
    batch.count + plainCalls.count + solverCalls.count + flights.count { $0.tag != nil }
  }

  /// The open call with the lowest tag, among those that are first in their queue or request.
  var oldest: UInt64? {
    let queued = [batch.oldest, plainCalls.oldest, solverCalls.oldest]
    return (queued.compactMap(\.self) + flights.compactMap(\.tag)).min()
  }

  var bytesInFlight: Int { flights.reduce(0) { $0 + $1.bytes } }

  /// `hasClaims` is nil if that is unknown.
  mutating func add(
    _ operations: [[UInt8]], tag: UInt64, isAlone: Bool = false, hasClaims: Bool? = false,
    timeout: Micros? = nil
  ) {
    add(
      CallQueue.Call(
        operations, tag: tag, isAlone: isAlone || hasClaims == true,
        mayHaveClaims: !keepsOrder && hasClaims != false, timeout: timeout))
  }

  private mutating func add(_ call: CallQueue.Call) {
    if keepsOrder || !call.isAlone {
      batch.add(call)
    } else if call.mayHaveClaims {
      solverCalls.add(call)
    } else {
      plainCalls.add(call)
    }
  }

  /// The calls in a request. Some calls of a batch may have been cancelled.
  func tags(in flight: Flight) -> [UInt64] {
    flight.content == .batch ? Array(batch.sentTags) : flight.tag.map { [$0] } ?? []
  }

  func isSent(_ tag: UInt64) -> Bool {
    batch.sentTags.contains(tag) || flights.contains { $0.tag == tag }
  }

  /// Ends a call. Returns the request in flight that contains it, and so may still execute it.
  mutating func cancel(_ tag: UInt64) -> Flight? {
    _ = plainCalls.cancel(tag)
    _ = solverCalls.cancel(tag)
    if batch.cancel(tag) { return flights.first { $0.content == .batch } }
    guard let index = flights.firstIndex(where: { $0.tag == tag }) else { return nil }
    flights[index].content = .cancelled
    return flights[index]
  }

  /// Whether no call waits for a request any more.
  func isAbandoned(_ flight: Flight) -> Bool {
    switch flight.content {
    case .batch: batch.isAbandoned
    case .barrier: count == 0
    case .call: false
    case .cancelled: true
    }
  }

  /// Records that a caller was told that its call in this session may still run.
  mutating func markDoubtful(_ session: Int) { doubtful |= 1 << session }

  // MARK: Sending

  /// The time from which the next batch may be sent, if a session and the room allow it. Nil if no
  /// command waits, or the present batch must end first.
  var nextBatchDue: Micros? {
    guard let call = batch.singleSentCall else { return batch.nextRequestDue }
    guard !keepsOrder, batch.hasWaiting, !call.mayHaveClaims || hasRoomForSolver else { return nil }
    return flights.first { $0.content == .batch }
      .map { $0.sentAt + AdmissionLimits.longestWaitForSingleCall }
  }

  /// Each key may have one request that waits for the solver. Further ones must leave half of the
  /// link's room to plain requests.
  private var hasRoomForSolver: Bool {
    !flights.contains(where: \.mayWaitForSolver)
      || room.requests - flights.count > AdmissionLimits.requestsInFlight / 2
  }

  /// Whether a request could be sent if there were room for it.
  func hasRequest(at now: Micros) -> Bool { nextSource(at: now) != nil }

  private func nextSource(at now: Micros) -> (source: Source, session: Int)? {
    let isBatchDue = nextBatchDue.map { $0 <= now } ?? false
    let hasPlain = plainCalls.count > 0
    let hasSolver = solverCalls.count > 0
    guard isBatchDue || hasPlain || hasSolver else { return nil }
    // The other calls may have to wait for this one, so claims come last.
    guard !flights.isEmpty else {
      return (isBatchDue ? .batch : hasPlain ? .plainCalls : .solverCalls, 0)
    }
    guard !keepsOrder, doubtful & 1 == 0 else { return nil }
    let used = flights.reduce(UInt64(0)) { $0 | 1 << $1.session }
    func isFree(_ session: Int) -> Bool { used & 1 << session == 0 }
    guard doubtful == 0 else {
      let unsent = doubtful & ~used
      return unsent == 0 ? nil : (.barrier, unsent.trailingZeroBitCount)
    }
    let plainSession = (1..<Request.solverSessions.lowerBound).first(where: isFree)
    if isBatchDue, let plainSession { return (.batch, plainSession) }
    if hasSolver, hasRoomForSolver, let session = Request.solverSessions.first(where: isFree) {
      return (.solverCalls, session)
    }
    return hasPlain ? plainSession.map { (.plainCalls, $0) } : nil
  }

  /// Takes the calls for the next request, which may have up to `byteLimit`. Nil if no request may be
  /// sent now.
  mutating func nextRequest(byteLimit: Int, at now: Micros) -> (
    flight: Flight, operations: [[UInt8]]
  )? {
    guard flights.count < room.requests, bytesInFlight < room.bytes,
      let (source, session) = nextSource(at: now)
    else { return nil }
    let content: Flight.Content
    let operations: [[UInt8]]
    switch source {
    case .barrier:
      content = .barrier
      operations = [ReadStrategy.barrier]
    case .batch:
      stopWaitingForSingleCall()
      guard let packed = batch.nextRequest(byteLimit: byteLimit, at: now) else { return nil }
      content = .batch
      operations = packed
    case .plainCalls, .solverCalls:
      let next =
        source == .plainCalls ? plainCalls.takeFirstIfAlone() : solverCalls.takeFirstIfAlone()
      guard let call = next else { return nil }
      content = .call(tag: call.tag)
      operations = call.operations
    }
    // The result of this request will settle all sessions that are doubtful now.
    if session == 0, doubtful != 0 { doubtful = 1 }
    let flight = Flight(
      session: session, content: content, sentAt: now, bytes: Request.footprint(of: operations),
      mayWaitForSolver: source == .solverCalls)
    flights.append(flight)
    return (flight, operations)
  }

  /// Turns a batch of one call into a request of that call's own.
  private mutating func stopWaitingForSingleCall() {
    guard let index = flights.firstIndex(where: { $0.content == .batch }),
      let call = batch.takeSingleSentCall()
    else { return }
    flights[index].content = .call(tag: call.tag)
    flights[index].mayWaitForSolver = call.mayHaveClaims
  }

  // MARK: Results

  /// Ends the request in a session, and returns its calls that have ended, each with its results. The
  /// results are empty if the request has no valid reply.
  mutating func finish(in session: Int, with result: QuorumClient.Completion, at now: Micros)
    -> [CallQueue.Ended]
  {
    guard let index = flights.firstIndex(where: { $0.session == session }) else { return [] }
    let flight = flights.remove(at: index)
    let effect: ClientError.Effect =
      if case .failure(let error) = result { error.effect } else { .ran }
    if effect == .ran { doubtful &= ~(1 << session) }
    if effect == .mayStillRun { markDoubtful(session) }
    let reply = try? result.get().bytes
    switch flight.content {
    case .cancelled: return []
    case .barrier:
      // The application may decline all barriers, so leave the rest to a caller's own request.
      if effect != .ran { markDoubtful(0) }
      return []
    case .call(let tag): return [(tag, ((try? CallResult.all(in: reply ?? [])) ?? [])[...])]
    case .batch:
      // The client has learned of a lower request size limit since these calls were packed together.
      // Nothing was sent, so queue the calls again for smaller requests.
      if case .failure(.notSent(.tooLarge)) = result, batch.requeueIfShared() { return [] }
      let ended = batch.finish(reply: reply, beside: flights.count, at: now)
      if !keepsOrder, let call = batch.takeFirstIfAlone() { add(call) }
      return ended
    }
  }
}
