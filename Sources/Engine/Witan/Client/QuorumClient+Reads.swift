/// The beginning and the end of every read, and the reads that ask all members: fast and attested reads,
/// and those from the own node.
extension QuorumClient {
  /// A member's answer to a fast or attested read.
  enum AnswerContent: Hashable, Sendable {
    /// A result. The sequence is nil if it needn't agree.
    case result(Digest, after: SequenceNumber?)
    /// An answer without a usable result. It contains the member's seat (its index), so that such
    /// answers never equal each other and can't form a quorum.
    case nothing(Seat)
    /// The refusal of an attested read.
    case refused
    case forbidden
  }

  /// A read in progress.
  struct PendingRead: Sendable {
    enum Kind: Sendable {
      case fast(Agreement, MemberTally<AnswerContent>)
      case attested(Attestations)
      case certified
      /// A query that the client sends for itself, to get the lineage (the certified changes of
      /// members) that comes with the answer.
      case lineage
    }

    /// The caller's tag for this read, or zero for the client's own query for epoch changes.
    let tag: UInt64
    var query: Query
    var kind: Kind
    /// The latest sequence that the client had seen when a fast read began.
    var seen: SequenceNumber = 0
    var deadline: Micros = 0
    var asked: ReplicaID?
    var askedAt: Micros = 0
    /// For a read that asks one member at a time, the members that haven't been asked in the
    /// present round.
    var unasked: [ReplicaID] = []
    var attempts: UInt64 = 0
    /// The block of each member's answer to a fast read, until that member is asked again.
    var blocks: [(member: ReplicaID, block: SequenceNumber)] = []
    var askedAgain: [ReplicaID] = []
    var refusal: Refusal?

    var needsQuorum: Bool {
      if case .certified = query.mode { false } else { true }
    }

    var isLineage: Bool {
      if case .lineage = kind { true } else { false }
    }
  }

  // MARK: Beginning

  mutating func beginRead(
    _ read: Read, tag: UInt64, question: [UInt8], into effects: inout [Effect]
  ) {
    if let objection = objection(to: read, asking: question) {
      effects.append(.finished(tag: tag, .failure(.notSent(objection))))
      return
    }
    switch read {
    case .fast(let agreement):
      let pending = PendingRead(
        tag: tag, query: makeQuery(.fast, question),
        kind: .fast(agreement, MemberTally(peers: members.count)),
        seen: max(executed.known, light.latest?.sequence ?? 0), askedAt: now)
      effects.append(.askAll(pending.query))
      reads.append(pending)
      setDeadline(ofReadAt: reads.count - 1)
    case .attested(let since):
      let answers = Attestations(peers: members.count, repeatsAt: now)
      reads.append(
        PendingRead(
          tag: tag, query: makeQuery(.attested(since: since), question), kind: .attested(answers),
          askedAt: now))
      sendAttestedQuery(for: answers, readAt: reads.count - 1, into: &effects)
    case .certified(let since):
      // Never accept an older state than the latest certified one that the client has seen, so
      // that certified reads don't go back in time.
      let since = max(since, light.latest?.sequence ?? 0)
      reads.append(
        PendingRead(
          tag: tag, query: makeQuery(.certified(since: since), question), kind: .certified))
      askNextMemberOrGiveUp(at: reads.count - 1, into: &effects)
    case .ownNode(let node) where members.seat(of: node.id) == nil:
      effects.append(.finished(tag: tag, .failure(.unanswered(nil))))
    case .ownNode(let node): ownNodeReads.begin(question, at: node, tag: tag, now: now)
    }
  }

  private func objection(to read: Read, asking question: [UInt8]) -> ClientError.Objection? {
    guard question.count <= Bounds.queryBytes else { return .tooLarge }
    // These reads limit their own queries.
    if case .ownNode = read { return nil }
    let own = reads.contains { $0.isLineage } ? 1 : 0
    return reads.count - own < options.readLimit ? nil : .queueFull
  }

  mutating func makeQuery(_ mode: Query.Mode, _ question: [UInt8]) -> Query {
    queryNumber &+= 1
    // Regularly forget which members were slow. Otherwise the client could end up asking only a
    // faulty member, which answers quickly but from old states.
    if queryNumber.isMultiple(of: 256) { slowMembers = [] }
    return Query(
      number: queryNumber, mode: mode, knownEpoch: light.epoch, content: question,
      signer: signer, chain: light.verifier.chain)
  }

  mutating func setDeadline(ofReadAt index: Int) {
    let rounds = reads[index].attempts / UInt64(max(1, members.count))
    reads[index].deadline = now + pacing.backoff(after: rounds)
  }

  mutating func timeOut(readAt index: Int, into effects: inout [Effect]) {
    switch reads[index].kind {
    case .fast:
      giveUp(readAt: index, into: &effects)
      sendLineageQueryIfNoQuorum(into: &effects)
    case .attested(let answers):
      sendAttestedQuery(for: answers, readAt: index, into: &effects)
      if now >= answers.repeatsAt { sendLineageQueryIfNoQuorum(into: &effects) }
    case .certified, .lineage:
      if let asked = reads[index].asked { slowMembers.insert(asked) }
      askNextMemberOrGiveUp(at: index, into: &effects)
    }
  }

  mutating func finish(
    readAt index: Int, _ completion: Completion, into effects: inout [Effect]
  ) {
    let read = reads.remove(at: index)
    if read.needsQuorum, case .success = completion { renewTrustingPeriod(askedAt: read.askedAt) }
    if !read.isLineage { effects.append(.finished(tag: read.tag, completion)) }
  }

  mutating func abandonReads(_ tag: UInt64, into effects: inout [Effect]) {
    if ownNodeReads.remove(tag) { effects.append(.finished(tag: tag, .failure(.unanswered(nil)))) }
    for index in reads.indices.reversed() where reads[index].tag == tag && !reads[index].isLineage {
      giveUp(readAt: index, into: &effects)
    }
  }

  // MARK: Answers

  mutating func onAnswer(_ answer: Answer, into effects: inout [Effect]) {
    guard answer.body.client == signer.publicKey else { return }
    if ownNodeReads.awaits(answer.body.query) {
      let seat = admitAnswer(answer, into: &effects)
      ownNodeReads.record(answer, of: seat, among: members)
      return advanceOwnNodeReads(into: &effects)
    }
    guard let index = reads.firstIndex(where: { $0.query.digest == answer.body.query }) else {
      // The read has already ended, but its answer may still reveal a change of members, so follow
      // its lineage. If the network has become slower, all answers arrive late like this. The
      // timeouts adapt only to replies of the present members, so the client must be able to
      // learn those members from a late answer.
      if followLineage(of: answer, into: &effects) { enterLatestEpoch(into: &effects) }
      return
    }
    switch reads[index].kind {
    case .fast(let agreement, let tally):
      countFastAnswer(answer, readAt: index, agreement, tally, into: &effects)
    case .attested(let answers):
      countAttestedAnswer(answer, readAt: index, among: answers, into: &effects)
    case .certified: onCertifiedAnswer(answer, readAt: index, into: &effects)
    case .lineage: onLineageAnswer(answer, readAt: index, into: &effects)
    }
  }

  /// Checks the signature of an answer to a fast or attested read, and returns the signer's seat
  /// (its index among the members). Nil unless a member of the present epoch has signed it.
  private mutating func admitAnswer(_ answer: Answer, into effects: inout [Effect]) -> Seat? {
    let statement = answer.statement
    // Correct replicas attach neither a certificate nor epoch changes to such an answer, so ignore
    // one that has them. The epoch changes would have to be followed before the answer's signature
    // could be checked.
    guard answer.body.certification == nil, answer.body.lineage.isEmpty else { return nil }
    guard statement.epoch == light.epoch else {
      if statement.epoch > light.epoch {
        sendLineageQueryIfAllowed(to: answer.signer, into: &effects)
      }
      return nil
    }
    let verified: Verified<Answer>
    do { verified = try light.verifier.verify(answer) } catch {
      effects.append(.report(answer.signer, .answer(error)))
      return nil
    }
    guard let seat = verified.seat else { return nil }
    executed.record(statement.sequence, of: seat, members: members)
    return seat
  }

  // MARK: Fast reads

  /// Counts a member's answer to a fast read, and ends the read once a quorum agrees or can no
  /// longer agree.
  ///
  /// A quorum of equal answers from the same state shares a correct member with the quorum of every
  /// earlier write and read, and so is at least as recent. Equal answers from different states
  /// aren't enough: if A, B and A are written in turn, one answer from after the first write and
  /// one from after the third would count as seeing the third, and the next read could return B.
  ///
  /// An answer doesn't count if it comes from an older state than one that the client had seen
  /// when the read began. New members may give such answers, because they may not have a state yet.
  private mutating func countFastAnswer(
    _ answer: Answer, readAt index: Int, _ agreement: Agreement,
    _ tally: MemberTally<AnswerContent>, into effects: inout [Effect]
  ) {
    let statement = answer.statement
    guard let seat = admitAnswer(answer, into: &effects) else { return }
    let isOld = statement.sequence < reads[index].seen
    let content = isOld ? .nothing(seat) : content(of: answer, by: seat, agreement)
    if case .refused(let refusal) = answer.body.outcome { reads[index].refusal = refusal }
    var tally = tally
    let power = tally.record(content, of: seat, members: members)
    reads[index].kind = .fast(agreement, tally)
    if case .result = content, members.quorum.isReached(by: power),
      case .result(let bytes) = answer.body.outcome
    {
      if agreement == .sameState {
        executed.raise(to: statement.sequence)
        confirmedAt = now
      }
      // With `.sameAnswer`, the members needn't agree on the block, and a faulty sender of this
      // last answer could have invented its block. Report a block that a correct member has
      // reached.
      let block =
        agreement == .sameState ? statement.sequence : executed.credibleSequence(among: members)
      finish(readAt: index, .success(Success(bytes: bytes, block: block)), into: &effects)
    } else if content == .forbidden, members.quorum.isReached(by: power) {
      finish(readAt: index, .failure(.forbidden), into: &effects)
    } else {
      if agreement == .sameState {
        resendQueryToLaggingMembers(
          after: answer, readAt: index, heard: tally.heard, into: &effects)
      }
      if !tally.canAgree(members.quorum), reads[index].askedAgain.isEmpty {
        giveUp(readAt: index, into: &effects)
      }
    }
  }

  /// Once a quorum has answered a fast read without agreeing, this asks the members that answered
  /// from an older block again, a limited number of times. Under load, replicas differ for a moment
  /// after each block, so their next answers may agree. Waiting for the silent members instead
  /// could take a whole timeout, because they may be down.
  private mutating func resendQueryToLaggingMembers(
    after answer: Answer, readAt index: Int, heard: VotingPower, into effects: inout [Effect]
  ) {
    var read = reads[index]
    defer { reads[index] = read }
    read.askedAgain.removeAll { $0 == answer.signer }
    read.blocks.removeAll { $0.member == answer.signer }
    if case .result = answer.body.outcome {
      read.blocks.append((answer.signer, answer.statement.sequence))
    }
    guard members.quorum.isReached(by: heard), let latest = read.blocks.map(\.block).max() else {
      return
    }
    for (member, block) in read.blocks where block < latest && read.attempts < 3 * members.count {
      read.attempts += 1
      read.askedAgain.append(member)
      read.blocks.removeAll { $0.member == member }
      effects.append(.ask(read.query, member))
    }
  }

  private func content(of answer: Answer, by seat: Seat, _ agreement: Agreement) -> AnswerContent {
    let sequence = answer.statement.sequence
    if answer.body.outcome == .refused(.forbidden) { return .forbidden }
    guard case .result = answer.body.outcome else { return .nothing(seat) }
    return .result(
      answer.statement.digest, after: agreement == .sameState ? sequence : nil)
  }

  /// Ends a read without an answer.
  mutating func giveUp(readAt index: Int, into effects: inout [Effect]) {
    finish(readAt: index, .failure(.unanswered(reads[index].refusal)), into: &effects)
  }

  // MARK: Reads from the own node

  mutating func advanceOwnNodeReads(into effects: inout [Effect]) {
    var own = exchange(&ownNodeReads, with: OwnNodeReads(among: members))
    let actions = own.advance(among: members, at: now) { makeQuery(.fast, $0) }
    ownNodeReads = own
    for action in actions {
      switch action {
      case .askAll(let query): effects.append(.askAll(query))
      case .ask(let query, let node): effects.append(.ask(query, node))
      case .finish(let tag, _, nil): effects.append(.finished(tag: tag, .failure(.unanswered(nil))))
      case .finish(let tag, let began, let answer?):
        executed.raise(to: answer.block)
        confirmedAt = now
        renewTrustingPeriod(askedAt: began)
        effects.append(
          .finished(tag: tag, .success(Success(bytes: answer.bytes, block: answer.block))))
      }
    }
  }

  // MARK: Attested reads

  private mutating func sendAttestedQuery(
    for answers: Attestations, readAt index: Int, into effects: inout [Effect]
  ) {
    var answers = answers
    let answered = answers.takeSeatsThatAnswered()
    if now >= answers.repeatsAt {
      effects.append(.askAll(reads[index].query))
      // Wait at least the initial timeout before asking all members again. The adaptive timeout
      // is measured on requests, and a long answer may take more time than a reply.
      answers.repeatsAt = now + max(Micros(options.timeout), pacing.backoff(after: 0))
    } else {
      for seat in answered { effects.append(.ask(reads[index].query, members[seat].id)) }
    }
    reads[index].kind = .attested(answers)
    reads[index].deadline = answers.repeatsAt
  }

  /// Counts a member's answer to an attested read, which succeeds when a quorum has given the same
  /// answer from the same checkpoint.
  ///
  /// Fewer than a quorum, such as f + 1, wouldn't be enough. A faulty member and one stolen key of
  /// a former member could then deceive a client that knows only an earlier epoch.
  private mutating func countAttestedAnswer(
    _ answer: Answer, readAt index: Int, among answers: Attestations, into effects: inout [Effect]
  ) {
    guard let seat = admitAnswer(answer, into: &effects) else { return }
    let sequence = answer.statement.sequence
    var content = AnswerContent.result(answer.statement.digest, after: sequence)
    if case .refused(let refusal) = answer.body.outcome {
      reads[index].refusal = refusal
      content = refusal == .forbidden ? .forbidden : .refused
    } else if case .attested(let since) = reads[index].query.mode, sequence < since {
      content = .refused
    }
    var answers = answers
    answers.record(content, of: seat)
    reads[index].kind = .attested(answers)
    let quorum = members.quorum
    let isAgreed = quorum.isReached(by: answers.power(among: members) { $0.contains(content) })
    if isAgreed, case .result = content, case .result(let bytes) = answer.body.outcome {
      finish(readAt: index, .success(Success(bytes: bytes, block: sequence)), into: &effects)
    } else if isAgreed, content == .forbidden {
      finish(readAt: index, .failure(.forbidden), into: &effects)
    } else if quorum.includesCorrect(answers.power(among: members) { $0.last == .refused }) {
      giveUp(readAt: index, into: &effects)
    } else if quorum.isReached(by: answers.power(among: members) { !$0.isEmpty }) {
      reads[index].deadline = min(reads[index].deadline, now + Micros(options.minimumTimeout))
    }
  }
}
