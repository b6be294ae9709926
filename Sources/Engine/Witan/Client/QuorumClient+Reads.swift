/// Fast, attested and certified reads, and queries for epoch changes.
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

  private mutating func makeQuery(_ mode: Query.Mode, _ question: [UInt8]) -> Query {
    queryNumber &+= 1
    // Regularly forget which members were slow. Otherwise the client could end up asking only a
    // faulty member, which answers quickly but from old states.
    if queryNumber.isMultiple(of: 256) { slowMembers = [] }
    return Query(
      number: queryNumber, mode: mode, knownEpoch: light.epoch, content: question,
      signer: signer, chain: light.verifier.chain)
  }

  private mutating func setDeadline(ofReadAt index: Int) {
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

  private mutating func finish(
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

  // MARK: Certified reads

  /// Sends a certified read, or a query for epoch changes, to the next member. Gives up when every
  /// member has been asked the permitted number of times.
  private mutating func askNextMemberOrGiveUp(at index: Int, into effects: inout [Effect]) {
    let count = UInt64(members.count)
    let rounds = reads[index].isLineage ? 1 : options.readRounds
    guard reads[index].attempts < rounds.multipliedClamped(by: count) else {
      giveUp(readAt: index, into: &effects)
      return
    }
    reads[index].unasked.removeAll { [members] in members.seat(of: $0) == nil }
    if reads[index].unasked.isEmpty {
      // Each read starts with a different member, to spread the load. Members that were recently
      // slow come last. Faulty members with little voting power may be the majority by number, and
      // each of them could otherwise cost the read a timeout.
      let all = members.members.map(\.id)
      let first = Int(reads[index].query.number % count)
      let order = all[first...] + all[..<first]
      reads[index].unasked =
        order.filter { !slowMembers.contains($0) } + order.filter(slowMembers.contains)
    }
    reads[index].attempts += 1
    sendQuery(to: reads[index].unasked.removeFirst(), at: index, into: &effects)
  }

  private mutating func sendQuery(
    to replica: ReplicaID, at index: Int, into effects: inout [Effect]
  ) {
    reads[index].asked = replica
    reads[index].askedAt = now
    effects.append(.ask(reads[index].query, replica))
    setDeadline(ofReadAt: index)
  }

  private mutating func onCertifiedAnswer(
    _ answer: Answer, readAt index: Int, into effects: inout [Effect]
  ) {
    let known = light.epoch
    let query = reads[index].query
    if answer.signer == reads[index].asked,
      now - reads[index].askedAt > pacing.backoff(after: 0) / 4
    {
      slowMembers.insert(answer.signer)
    }
    let problem: LightClient.VerificationError
    do throws(LightClient.VerificationError) {
      let bytes = try light.verify(answer, to: query)
      // Reject a state from an earlier epoch than the latest known one. The members may have
      // changed since the read began, and the keys of the former members may have been stolen.
      if let state = answer.body.certification?.certificate.summary, state.epoch < light.epoch {
        throw .tooOld(certified: state.sequence, asked: light.latest?.sequence ?? state.sequence)
      }
      executed.raise(to: answer.statement.sequence)
      let proof = answer.body.certification.map {
        MerkleProof(of: query.content, $0, lineage: light.lineage)
      }
      let result = Success(bytes: bytes, block: answer.statement.sequence, proof: proof)
      finish(readAt: index, .success(result), into: &effects)
      if light.epoch > known { enterLatestEpoch(into: &effects) }
      return
    } catch { problem = error }
    if light.epoch > known { enterLatestEpoch(into: &effects) }
    guard let index = reads.firstIndex(where: { $0.query.number == query.number }) else { return }
    if case .ahead = problem, light.epoch > known {
      resendQueryForLatestEpoch(to: answer.signer, at: index, into: &effects)
      return
    }
    switch problem {
    case .refused(let refusal): reads[index].refusal = refusal
    case .tooOld: break
    // The signer is a former member, and its answer has led the client to the epoch of its
    // successors. That is correct behaviour, so don't report it.
    case .answer(.notMember) where light.epoch > known: break
    default: effects.append(.report(answer.signer, problem))
    }
    // Move on to the next member only if the unusable answer came from the member that was asked.
    // Any replica can send an unsolicited answer, and could otherwise use up the read's attempts.
    if answer.signer == reads[index].asked { askNextMemberOrGiveUp(at: index, into: &effects) }
  }

  /// Repeats a read at the same replica, with a new query that names the latest known epoch. An
  /// answer carries a limited number of epoch changes, so catching up can take several queries.
  private mutating func resendQueryForLatestEpoch(
    to replica: ReplicaID, at index: Int, into effects: inout [Effect]
  ) {
    reads[index].query = makeQuery(reads[index].query.mode, reads[index].query.content)
    sendQuery(to: replica, at: index, into: &effects)
  }

  // MARK: Following the epochs

  private static let silenceBeforeFollowing = Micros.seconds(5)

  /// After a timeout, asks a member for later epochs if no quorum has answered for a while. The
  /// silence may mean that the known members have left, or that they ignore the request because a
  /// new epoch has lowered the size limit.
  ///
  /// The client doesn't ask sooner, because a network under load still answers occasionally, and
  /// more queries would add to the load. For the same reason, one client asks on behalf of all
  /// clients that share its connections.
  mutating func sendLineageQueryIfNoQuorum(into effects: inout [Effect]) {
    let checkedAt = max(confirmedAt ?? origin ?? now, othersCheckedMembersAt ?? 0)
    guard now - checkedAt > Self.silenceBeforeFollowing else { return }
    askedForEpochsAt = now
    sendLineageQueryIfAllowed(
      to: members[Seat(Int(queryNumber % UInt64(members.count)))].id, into: &effects)
  }

  /// Asks a replica for the changes of members after the latest known epoch. A faulty replica can
  /// trigger this by naming an invented epoch, so it is rate-limited: there is only one such query
  /// at a time, with a pause between queries.
  mutating func sendLineageQueryIfAllowed(to replica: ReplicaID, into effects: inout [Effect]) {
    guard now >= followsAgainAt, !reads.contains(where: { $0.isLineage }) else { return }
    followsAgainAt = now + pacing.backoff(after: 0)
    reads.append(
      PendingRead(tag: 0, query: makeQuery(.certified(since: 0), []), kind: .lineage))
    sendQuery(to: replica, at: reads.count - 1, into: &effects)
  }

  /// Verifies and applies the epoch changes in an answer. Returns whether they led to a later
  /// epoch.
  private mutating func followLineage(of answer: Answer, into effects: inout [Effect])
    -> Bool
  {
    let known = light.epoch
    do throws(LightClient.VerificationError) {
      try light.follow(answer.body.lineage)
    } catch {
      effects.append(.report(answer.signer, error))
    }
    return light.epoch > known
  }

  private mutating func onLineageAnswer(
    _ answer: Answer, readAt index: Int, into effects: inout [Effect]
  ) {
    guard followLineage(of: answer, into: &effects) else {
      if answer.signer == reads[index].asked { askNextMemberOrGiveUp(at: index, into: &effects) }
      return
    }
    // The answer may have had only some of the epoch changes. Lift the rate limit, so that the next
    // reply from an unknown epoch starts another query at once.
    followsAgainAt = now
    reads.remove(at: index)
    enterLatestEpoch(into: &effects)
  }
}
