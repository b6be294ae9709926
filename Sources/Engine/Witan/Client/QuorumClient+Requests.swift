extension QuorumClient {
  /// The current request.
  struct Outstanding: Sendable {
    let bundle: Bundle
    var tally: ReplyTally

    var request: Request { tally.request }
  }

  // MARK: Bundles

  mutating func submit(_ bundle: Bundle, into effects: inout [Effect]) {
    if let objection = objection(to: bundle.operations) {
      return effects.append(.finished(tag: bundle.tag, .failure(.notSent(objection))))
    }
    pacing.resetBackoff()
    if isNumberChecked, let confirmedAt, now - confirmedAt <= Micros(options.probeInterval) {
      signAndSendRequest(bundle, into: &effects)
    } else {
      executed.removeReports()
      lastNumbers = [:]
      // Make each probe unique by including a new number. Otherwise late replies to an earlier
      // probe would match, and report an outdated last request number.
      queryNumber &+= 1
      probe = Request(
        number: 0, expiry: 0, operations: [queryNumber.encoded], signer: signer,
        chain: light.verifier.chain)
      phase = .probing(bundle)
      sendRequest(into: &effects)
    }
  }

  func objection(to operations: [[UInt8]]) -> ClientError.Objection? {
    guard !operations.isEmpty, operations.allSatisfy({ !$0.isEmpty }) else { return .empty }
    let bytes = Request.footprint(of: operations)
    // Check only the protocol's fixed bounds here. The network's own size limit can change with the
    // epoch, so it is checked later, when the request is signed.
    guard operations.count <= Bounds.operations, bytes <= Bounds.blockBytes else {
      return .tooLarge
    }
    guard case .idle = phase else { return .queueFull }
    // The highest possible request number is never used, because incrementing it would overflow.
    return number == .max ? .exhausted : nil
  }

  mutating func abandon(_ tag: UInt64, into effects: inout [Effect]) {
    switch phase {
    case .probing(let bundle) where bundle.tag == tag:
      finish(bundle, .failure(.notSent(.abandoned)), into: &effects)
    case .requesting(let outstanding) where outstanding.bundle.tag == tag:
      finish(outstanding.bundle, .failure(.unknown), into: &effects)
    default: break
    }
    abandonReads(tag, into: &effects)
  }

  // MARK: Sending

  private mutating func signAndSendRequest(_ bundle: Bundle, into effects: inout [Effect]) {
    guard Request.footprint(of: bundle.operations) <= parameters.requestByteLimit else {
      return finish(bundle, .failure(.notSent(.tooLarge)), into: &effects)
    }
    guard number < .max else {
      return finish(bundle, .failure(.notSent(.exhausted)), into: &effects)
    }
    let request = Request(
      number: number,
      expiry: executed.credibleSequence(among: members).advanced(by: parameters.requestLifetime),
      operations: bundle.operations, signer: signer, chain: light.verifier.chain)
    phase = .requesting(
      Outstanding(bundle: bundle, tally: ReplyTally(for: request, among: members, in: light.epoch)))
    pacing.resetBackoff()
    sendRequest(into: &effects)
  }

  /// Sends the current request to all members, for the first time or again.
  mutating func sendRequest(into effects: inout [Effect]) {
    guard let request = awaited else { return }
    effects.append(.broadcast(request))
    repeatsAt =
      now
      + pacing.recordSent(
        isProbe: request.number == 0, heard: heard, areRepliesDue: areRepliesDue, at: now)
  }

  /// Whether a correct member has answered, so that the replies of the others should follow soon.
  var areRepliesDue: Bool { members.quorum.includesCorrect(heard) && !isCongested }

  /// Brings the next retransmission forward. Call this on a sign that the request or its replies
  /// were lost, such as a broken connection.
  mutating func bringResendForward(at now: Micros) {
    let soon = now + pacing.waitAfterLoss
    repeatsAt = repeatsAt.map { min($0, soon) }
  }

  // MARK: Replies

  /// Whether the reply belongs to the current request or probe. Other replies are ignored without a
  /// signature check.
  package func awaits(_ reply: Reply) -> Bool {
    awaited.map(reply.body.answers) ?? false
  }

  mutating func onReply(_ reply: Reply, authenticatedKey: PublicKey?, into effects: inout [Effect])
  {
    guard awaits(reply) else { return }
    guard reply.statement.epoch == light.epoch else {
      if reply.statement.epoch > light.epoch {
        sendLineageQueryIfAllowed(to: reply.signer, into: &effects)
      }
      return
    }
    var authenticatedKey = authenticatedKey
    // An authenticated connection normally replaces the signature check. A receipt must convince
    // third parties, who can't see the connection, so its signatures have to be checked.
    if case .requesting(let outstanding) = phase, outstanding.bundle.needsReceipt {
      authenticatedKey = nil
    }
    do throws(MessageError) {
      onVerifiedReply(
        try light.verifier.verify(reply, authenticatedKey: authenticatedKey), into: &effects)
    } catch { effects.append(.report(reply.signer, .answer(error))) }
  }

  private mutating func onVerifiedReply(_ reply: Verified<Reply>, into effects: inout [Effect]) {
    guard let seat = reply.seat else { return }
    let wereDue = areRepliesDue
    defer { if areRepliesDue, !wereDue { bringResendForward(at: now) } }
    executed.record(reply.value.statement.sequence, of: seat, members: members)
    switch phase {
    case .idle: return
    case .probing(let bundle):
      // A replica that isn't serving may lack the state in which clients' last request numbers are
      // stored, so don't count the number that it reports.
      if reply.value.body.outcome != .refused(.notServing) {
        lastNumbers[seat] = reply.value.body.lastNumber
      }
      guard establishUnusedNumber() else { return }
      isNumberChecked = true
      pacing.recordResponseTime(isProbe: true, at: now)
      confirmedAt = now
      signAndSendRequest(bundle, into: &effects)
    case .requesting(let outstanding):
      countReply(reply, for: outstanding, into: &effects)
    }
  }

  /// Raises `number` above the last number that this key has used, according to the replies to the
  /// probe. That number can be ahead of the time of day if an earlier client's clock was wrong.
  ///
  /// A reported number counts only if members with more than f voting power have reached it.
  /// Otherwise a faulty member could make the client skip all its numbers.
  ///
  /// Returns whether a quorum has reported only numbers below `number`. If so, no request that has
  /// had a result used `number`, because a quorum has executed each such request.
  private mutating func establishUnusedNumber() -> Bool {
    let reported = (0..<members.count).map { lastNumbers[Seat($0)] }
    if let used = members.credible(reported), used >= number { number = min(used, .max - 1) + 1 }
    let power = zip(members.members, reported).reduce(VotingPower(0)) { sum, entry in
      entry.1.map { $0 < number || number == .max } == true ? sum + entry.0.power : sum
    }
    return members.quorum.isReached(by: power)
  }

  // Inlining this into `receive` crashes the optimiser of Swift 6.3.
  @inline(never)
  private var awaited: Request? {
    switch phase {
    case .idle: nil
    case .probing: probe
    case .requesting(let outstanding): outstanding.request
    }
  }

  private mutating func countReply(
    _ reply: Verified<Reply>, for outstanding: Outstanding, into effects: inout [Effect]
  ) {
    var outstanding = outstanding
    guard let (content, power) = outstanding.tally.add(reply) else { return }
    phase = .requesting(outstanding)
    let isQuorum = members.quorum.isReached(by: power)
    let includesCorrect = members.quorum.includesCorrect(power)
    switch content {
    case .ran(let sequence, let outcome) where isQuorum:
      let needsReceipt = outstanding.bundle.needsReceipt
      let receipt =
        needsReceipt ? outstanding.tally.receipt(for: content, lineage: light.lineage) : nil
      finishExecuted(outstanding.bundle, outcome, at: sequence, receipt: receipt, into: &effects)
    case .expired where includesCorrect:
      // The request has expired without being executed, and so never will be. Sign it again with a
      // later expiry and the same number.
      confirmedAt = now
      signAndSendRequest(outstanding.bundle, into: &effects)
    case .forgotten where includesCorrect:
      finish(outstanding.bundle, .failure(.unknown), into: &effects)
    case .refused(.stale) where includesCorrect:
      // Another client with this key has used this number or a higher one. Make the next request
      // begin with a probe, to learn which numbers that client has used.
      isNumberChecked = false
      finish(outstanding.bundle, .failure(.superseded), into: &effects)
    case .refused(.declined) where isQuorum:
      finish(
        outstanding.bundle, .failure(credibleRefusal(in: outstanding.tally.replies)), into: &effects
      )
    case .refused(.forbidden) where isQuorum:
      finish(outstanding.bundle, .failure(.forbidden), into: &effects)
    case .refused(let refusal) where includesCorrect && refusal.isBusy && !isCongested:
      isCongested = true
      effects.append(.congested(refusal))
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
    _ bundle: Bundle, _ outcome: Outcome, at sequence: SequenceNumber, receipt: Receipt?,
    into effects: inout [Effect]
  ) {
    executed.raise(to: sequence)
    confirmedAt = now
    renewTrustingPeriod(askedAt: pacing.sentAt)
    pacing.recordResponseTime(isProbe: false, at: now)
    switch outcome {
    case .result(let bytes):
      finish(
        bundle, .success(Success(bytes: bytes, block: sequence, receipt: receipt)), into: &effects)
    case .refused: finish(bundle, .failure(.resultTooLong(at: sequence)), into: &effects)
    }
  }

  /// Ends the current request, or the probe before it, and reports the bundle's result.
  private mutating func finish(
    _ bundle: Bundle, _ completion: Completion, into effects: inout [Effect]
  ) {
    // Once a request was signed, it may have run or may still run, so the next bundle must use a
    // new number.
    if case .requesting = phase { number += 1 }
    phase = .idle
    repeatsAt = nil
    isCongested = false
    effects.append(.finished(tag: bundle.tag, completion))
  }
}
