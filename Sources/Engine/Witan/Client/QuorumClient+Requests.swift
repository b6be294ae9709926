extension QuorumClient {
  /// A bundle in progress.
  struct PendingRequest: Sendable {
    let bundle: Bundle
    /// The signed request and its replies. Nil while the client probes.
    var tally: ReplyTally?
    var attempts: ClientPacing.Attempts
    /// The time at which the request or probe is sent again.
    var repeatsAt: Micros = 0
    /// Whether at least one correct member has refused the request as busy.
    var isCongested = false

    var isProbing: Bool { tally == nil }
  }

  func pendingRequest(in session: Int) -> PendingRequest? {
    requests.first { $0.bundle.session == session }
  }

  /// The session whose bundle waits for the replies to a probe, if any.
  var probingSession: Int? { requests.first(where: \.isProbing)?.bundle.session }

  // MARK: Bundles

  mutating func submit(_ bundle: Bundle, into effects: inout [Effect]) {
    if let objection = objection(to: bundle) {
      return effects.append(.finished(tag: bundle.tag, .failure(.notSent(objection))))
    }
    requests.append(PendingRequest(bundle: bundle, attempts: .init(sentAt: now)))
    if isNumberChecked, let confirmedAt, now - confirmedAt <= Micros(options.probeInterval) {
      signAndSendRequest(at: requests.count - 1, into: &effects)
    } else {
      executed.removeReports()
      lastNumbers = [:]
      // Make each probe unique by including a new number. Otherwise late replies to an earlier
      // probe would match, and report an outdated last request number.
      queryNumber &+= 1
      probe = Request(
        number: 0, expiry: 0, operations: [queryNumber.encoded], signer: signer,
        chain: light.verifier.chain)
      sendRequest(at: requests.count - 1, into: &effects)
    }
  }

  private func objection(to bundle: Bundle) -> ClientError.Objection? {
    let operations = bundle.operations
    guard !operations.isEmpty, operations.allSatisfy({ !$0.isEmpty }) else { return .empty }
    let bytes = Request.footprint(of: operations)
    // Check only the protocol's fixed bounds here. The network's own size limit can change with the
    // epoch, so it is checked later, when the request is signed.
    guard operations.count <= Bounds.operations, bytes <= Bounds.blockBytes else {
      return .tooLarge
    }
    guard pendingRequest(in: bundle.session) == nil, probingSession == nil else {
      return .queueFull
    }
    return serial >= Request.largestSerial ? .exhausted : nil
  }

  mutating func abandon(_ tag: UInt64, into effects: inout [Effect]) {
    if let index = requests.firstIndex(where: { $0.bundle.tag == tag }) {
      let error: ClientError = requests[index].isProbing ? .notSent(.abandoned) : .unknown
      finish(requestAt: index, .failure(error), into: &effects)
    }
    abandonReads(tag, into: &effects)
  }

  // MARK: Sending

  /// Signs a bundle with the next serial or, if its request has expired, with the same number again.
  private mutating func signAndSendRequest(at index: Int, into effects: inout [Effect]) {
    let bundle = requests[index].bundle
    guard Request.footprint(of: bundle.operations) <= parameters.requestByteLimit else {
      return finish(requestAt: index, .failure(.notSent(.tooLarge)), into: &effects)
    }
    guard let number = requests[index].tally?.request.number ?? takeNumber(in: bundle.session)
    else {
      return finish(requestAt: index, .failure(.notSent(.exhausted)), into: &effects)
    }
    let request = Request(
      number: number,
      expiry: executed.credibleSequence(among: members).advanced(by: parameters.requestLifetime),
      operations: bundle.operations, signer: signer, chain: light.verifier.chain)
    requests[index].tally = ReplyTally(for: request, among: members, in: light.epoch)
    requests[index].attempts = .init(sentAt: now)
    sendRequest(at: index, into: &effects)
  }

  /// Nil if all serials are used. The largest one never is, so that it can stand for that case.
  private mutating func takeNumber(in session: Int) -> UInt64? {
    guard serial < Request.largestSerial else { return nil }
    defer { serial += 1 }
    return Request.number(serial: serial, in: session)
  }

  /// Sends a request, or the probe before it, to all members, for the first time or again.
  mutating func sendRequest(at index: Int, into effects: inout [Effect]) {
    var pending = requests[index]
    guard let request = pending.tally?.request ?? probe else { return }
    effects.append(.broadcast(request))
    pending.attempts.recordSent(heard: heard(by: pending))
    pending.repeatsAt =
      now
      + pacing.wait(
        after: pending.attempts, isProbe: pending.isProbing,
        areRepliesDue: areRepliesDue(to: pending), at: now)
    requests[index] = pending
  }

  /// The voting power of the members that have answered a request, or the probe before it.
  func heard(by pending: PendingRequest) -> VotingPower { pending.tally?.heard ?? executed.heard }

  /// Whether a correct member has answered, so that the replies of the others should follow soon.
  private func areRepliesDue(to pending: PendingRequest) -> Bool {
    members.quorum.includesCorrect(heard(by: pending)) && !pending.isCongested
  }

  /// Brings the next retransmissions forward. Call this on a sign that requests or their replies were
  /// lost, such as a broken connection.
  mutating func bringResendsForward(at now: Micros) {
    for index in requests.indices { bringResendForward(ofRequestAt: index, at: now) }
  }

  private mutating func bringResendForward(ofRequestAt index: Int, at now: Micros) {
    let soon = now + pacing.waitAfterLoss(in: requests[index].attempts)
    requests[index].repeatsAt = min(requests[index].repeatsAt, soon)
  }

  // MARK: Replies

  /// Whether the reply belongs to a request or probe in progress. Other replies are ignored without
  /// a signature check.
  package func awaits(_ reply: Reply) -> Bool { index(ofRequestAnsweredBy: reply) != nil }

  private func index(ofRequestAnsweredBy reply: Reply) -> Int? {
    let session = reply.body.number == 0 ? probingSession : reply.body.session
    guard let index = requests.firstIndex(where: { $0.bundle.session == session }),
      let request = requests[index].tally?.request ?? probe, reply.body.answers(request)
    else { return nil }
    return index
  }

  mutating func onReply(_ reply: Reply, authenticatedKey: PublicKey?, into effects: inout [Effect])
  {
    guard let index = index(ofRequestAnsweredBy: reply) else { return }
    guard reply.statement.epoch == light.epoch else {
      if reply.statement.epoch > light.epoch {
        sendLineageQueryIfAllowed(to: reply.signer, into: &effects)
      }
      return
    }
    // An authenticated connection normally replaces the signature check. A receipt must convince
    // third parties, who can't see the connection, so its signatures have to be checked.
    let needsReceipt = !requests[index].isProbing && requests[index].bundle.needsReceipt
    let key = needsReceipt ? nil : authenticatedKey
    do throws(MessageError) {
      onVerifiedReply(
        try light.verifier.verify(reply, authenticatedKey: key), toRequestAt: index, into: &effects)
    } catch { effects.append(.report(reply.signer, .answer(error))) }
  }

  private mutating func onVerifiedReply(
    _ reply: Verified<Reply>, toRequestAt index: Int, into effects: inout [Effect]
  ) {
    guard let seat = reply.seat else { return }
    let count = requests.count
    let wereDue = areRepliesDue(to: requests[index])
    executed.record(reply.value.statement.sequence, of: seat, members: members)
    if requests[index].isProbing {
      countReplyToProbe(reply.value, of: seat, forRequestAt: index, into: &effects)
    } else {
      countReply(reply, toRequestAt: index, into: &effects)
    }
    let hasEnded = requests.count < count
    if !hasEnded, !wereDue, areRepliesDue(to: requests[index]) {
      bringResendForward(ofRequestAt: index, at: now)
    }
  }

  private mutating func countReplyToProbe(
    _ reply: Reply, of seat: Seat, forRequestAt index: Int, into effects: inout [Effect]
  ) {
    // A replica that isn't serving may lack the state in which clients' last request numbers are
    // stored, so don't count the number that it reports.
    if reply.body.outcome != .refused(.notServing) { lastNumbers[seat] = reply.body.lastNumber }
    guard establishUnusedNumber() else { return }
    isNumberChecked = true
    pacing.recordResponseTime(of: requests[index].attempts, isProbe: true, at: now)
    confirmedAt = now
    signAndSendRequest(at: index, into: &effects)
  }

  /// While a key's serials are ahead of the clock, they rise by one with each request. An earlier client
  /// may have left the next ones in flight, and this client's first result must supersede them.
  private static let serialMargin: UInt64 = 4_096

  /// Raises `serial` above the last one that this key has used, according to the replies to the
  /// probe. That number can be ahead of the time of day if an earlier client's clock was wrong.
  ///
  /// A reported number counts only if members with more than f voting power have reached it.
  /// Otherwise a faulty member could make the client skip all its numbers.
  ///
  /// Returns whether a quorum has reported only numbers below `serial`. If so, no request that has
  /// had a result used `serial`, because a quorum has executed each such request.
  private mutating func establishUnusedNumber() -> Bool {
    let reported = (0..<members.count).map { lastNumbers[Seat($0)] }
    if let used = members.credible(reported), used >= serial {
      serial = min(used, Request.largestSerial - Self.serialMargin) + Self.serialMargin
    }
    let isExhausted = serial >= Request.largestSerial
    let power = zip(members.members, reported).reduce(VotingPower(0)) { sum, entry in
      entry.1.map { $0 < serial || isExhausted } == true ? sum + entry.0.power : sum
    }
    return members.quorum.isReached(by: power)
  }

  private mutating func countReply(
    _ reply: Verified<Reply>, toRequestAt index: Int, into effects: inout [Effect]
  ) {
    guard let (content, power) = requests[index].tally?.add(reply) else { return }
    let isQuorum = members.quorum.isReached(by: power)
    let includesCorrect = members.quorum.includesCorrect(power)
    switch content {
    case .ran(let sequence, let outcome) where isQuorum:
      let receipt =
        requests[index].bundle.needsReceipt
        ? requests[index].tally?.receipt(for: content, lineage: light.lineage) : nil
      finishExecuted(requestAt: index, outcome, at: sequence, receipt: receipt, into: &effects)
    case .expired where includesCorrect:
      // The request has expired without being executed, and so never will be. Sign it again with a
      // later expiry and the same number.
      confirmedAt = now
      signAndSendRequest(at: index, into: &effects)
    case .forgotten where includesCorrect:
      finish(requestAt: index, .failure(.unknown), into: &effects)
    case .refused(.stale) where includesCorrect:
      // Another client with this key has used this serial or a higher one. Make the next request
      // begin with a probe, to learn which serials that client has used.
      isNumberChecked = false
      finish(requestAt: index, .failure(.superseded), into: &effects)
    case .refused(.declined) where isQuorum:
      let error = credibleRefusal(in: requests[index].tally?.replies ?? [])
      finish(requestAt: index, .failure(error), into: &effects)
    case .refused(.forbidden) where isQuorum:
      finish(requestAt: index, .failure(.forbidden), into: &effects)
    case .refused(let refusal)
    where includesCorrect && refusal.isBusy && !requests[index].isCongested:
      // Many requests are refused together, and one report is enough.
      if !requests.contains(where: \.isCongested) { effects.append(.congested(refusal)) }
      requests[index].isCongested = true
    default: return
    }
  }

  /// The failure to report for a request that a quorum has declined. A faulty member could invent a
  /// reason, or pretend that the refusal is final. Each of these therefore counts only if members
  /// with more than f voting power state it.
  private func credibleRefusal(in replies: [Reply]) -> ClientError {
    func isCredible(_ matches: (ReplyBody) -> Bool) -> Bool {
      members.quorum.includesCorrect(
        members.power(of: replies.filter { matches($0.body) }.map(\.signer)))
    }
    let reason = replies.map(\.body.reason).first { reason in
      !reason.isEmpty && isCredible { $0.reason == reason }
    }
    // Members may agree that a claim is refuted, but give different reasons, because their solvers
    // found different counterexamples. Use a general text in that case.
    return isCredible(\.isFinal)
      ? .refuted(reason: reason ?? "a claim is refuted") : .declined(reason: reason ?? "")
  }

  private mutating func finishExecuted(
    requestAt index: Int, _ outcome: Outcome, at sequence: SequenceNumber, receipt: Receipt?,
    into effects: inout [Effect]
  ) {
    executed.raise(to: sequence)
    confirmedAt = now
    renewTrustingPeriod(askedAt: requests[index].attempts.sentAt)
    pacing.recordResponseTime(of: requests[index].attempts, isProbe: false, at: now)
    switch outcome {
    case .result(let bytes):
      let success = Success(bytes: bytes, block: sequence, receipt: receipt)
      finish(requestAt: index, .success(success), into: &effects)
    case .refused: finish(requestAt: index, .failure(.resultTooLong(at: sequence)), into: &effects)
    }
  }

  /// Ends a request, or the probe before it, and reports the bundle's result.
  private mutating func finish(
    requestAt index: Int, _ completion: Completion, into effects: inout [Effect]
  ) {
    effects.append(.finished(tag: requests.remove(at: index).bundle.tag, completion))
  }
}
