/// Fast, attested and certified reads, and queries for epoch changes.
extension ClientSession {
  /// A member's answer to a fast or attested read.
  enum AnswerContent: Hashable, Sendable {
    /// A result. The sequence is nil if it needn't agree.
    case result(Digest, after: SequenceNumber?)
    /// No valid result. Distinct for each seat, so that these never agree.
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
      /// The session's own query, for the lineage in its answer.
      case lineage
    }

    /// Zero for the session's own query.
    let tag: UInt64
    var query: Query
    var kind: Kind
    /// The latest sequence that the session had seen when a fast read began.
    var seen: SequenceNumber = 0
    var deadline: Micros = 0
    var asked: ReplicaID?
    var askedAt: Micros = 0
    /// The members that weren't asked in this round yet.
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

  mutating func begin(
    _ read: Read, tag: UInt64, question: [UInt8], into effects: inout [Effect]
  ) {
    if let objection = objection(toQuestion: question) {
      effects.append(.finished(tag: tag, .failure(.notSent(objection))))
      return
    }
    switch read {
    case .fast(let agreement):
      let pending = PendingRead(
        tag: tag, query: query(.fast, question),
        kind: .fast(agreement, MemberTally(peers: members.count)),
        seen: max(executed.known, light.latest?.sequence ?? 0), askedAt: now)
      effects.append(.askAll(pending.query))
      reads.append(pending)
      setDeadline(ofReadAt: reads.count - 1)
    case .attested(let since):
      let answers = Attestations(peers: members.count, repeatsAt: now)
      reads.append(
        PendingRead(
          tag: tag, query: query(.attested(since: since), question), kind: .attested(answers),
          askedAt: now))
      ask(for: answers, readAt: reads.count - 1, into: &effects)
    case .certified(let since):
      // Never older than what was already shown: certified reads don't go back in time.
      let since = max(since, light.latest?.sequence ?? 0)
      reads.append(
        PendingRead(tag: tag, query: query(.certified(since: since), question), kind: .certified))
      askNext(at: reads.count - 1, into: &effects)
    }
  }

  private func objection(toQuestion question: [UInt8]) -> ClientFailure.Objection? {
    guard question.count <= Bounds.queryBytes else { return .tooLarge }

    let own = reads.contains { $0.isLineage } ? 1 : 0
    return reads.count - own < options.readLimit ? nil : .queueFull
  }

  private mutating func query(_ mode: Query.Mode, _ question: [UInt8]) -> Query {
    queryNumber &+= 1
    // Otherwise only a faulty member might be left, which answers fast and from old states.
    if queryNumber.isMultiple(of: 256) { slowMembers = [] }
    return Query(
      number: queryNumber, mode: mode, knownEpoch: light.epoch, content: question,
      signer: signer, chain: light.verifier.chain)
  }

  private mutating func setDeadline(ofReadAt index: Int) {
    let rounds = reads[index].attempts / UInt64(max(1, members.count))
    reads[index].deadline = now + pacing.wait(after: rounds)
  }

  mutating func timeOut(readAt index: Int, into effects: inout [Effect]) {
    switch reads[index].kind {
    case .fast:
      giveUp(readAt: index, into: &effects)
      followEpochsIfUnconfirmed(into: &effects)
    case .attested(let answers):
      ask(for: answers, readAt: index, into: &effects)
      if now >= answers.repeatsAt { followEpochsIfUnconfirmed(into: &effects) }
    case .certified, .lineage:
      if let asked = reads[index].asked { slowMembers.insert(asked) }
      askNext(at: index, into: &effects)
    }
  }

  private mutating func finish(
    readAt index: Int, _ completion: Completion, into effects: inout [Effect]
  ) {
    let read = reads.remove(at: index)
    if read.needsQuorum, case .success = completion { confirmMembers(askedAt: read.askedAt) }
    if !read.isLineage { effects.append(.finished(tag: read.tag, completion)) }
  }

  mutating func abandonReads(_ tag: UInt64, into effects: inout [Effect]) {
    for index in reads.indices.reversed() where reads[index].tag == tag && !reads[index].isLineage {
      giveUp(readAt: index, into: &effects)
    }
  }

  // MARK: Answers

  mutating func receive(_ answer: Answer, into effects: inout [Effect]) {
    guard answer.body.client == signer.publicKey else { return }
    guard let index = reads.firstIndex(where: { $0.query.digest == answer.body.query }) else {
      // All answers are late if the network has become slower: only replies of the present members
      // adapt the pacing.
      if followLineage(of: answer, into: &effects) { enteredEpoch(into: &effects) }
      return
    }
    switch reads[index].kind {
    case .fast(let agreement, let tally):
      count(answer, readAt: index, agreement, tally, into: &effects)
    case .attested(let answers): count(answer, readAt: index, among: answers, into: &effects)
    case .certified: receiveCertified(answer, readAt: index, into: &effects)
    case .lineage: receiveLineage(answer, readAt: index, into: &effects)
    }
  }

  /// Nil unless a present member has signed this answer to a fast or attested read.
  private mutating func verifySigner(of answer: Answer, into effects: inout [Effect]) -> Seat? {
    let statement = answer.statement
    // Correct replicas add no epoch changes here, and they would have to be followed before the
    // signature is checked.
    guard answer.body.certification == nil, answer.body.lineage.isEmpty else { return nil }
    guard statement.epoch == light.epoch else {
      if statement.epoch > light.epoch { followEpochs(asking: answer.signer, into: &effects) }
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

  /// Counts an answer from executed state.
  ///
  /// A quorum of equal answers from the same state shares a correct member with the quorum of every
  /// earlier write and read, and so is at least as recent. Equal answers from different states
  /// aren't enough: if A, B and A are written in turn, one answer from after the first write and
  /// one from after the third would count as seeing the third, and the next read could return B.
  ///
  /// Answers from before a state that the session has seen don't count: new members may not have a
  /// state yet.
  private mutating func count(
    _ answer: Answer, readAt index: Int, _ agreement: Agreement,
    _ tally: MemberTally<AnswerContent>, into effects: inout [Effect]
  ) {
    let statement = answer.statement
    guard let seat = verifySigner(of: answer, into: &effects) else { return }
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
      // If the answers needn't name the same block, the last one may be a faulty member's.
      let block = agreement == .sameState ? statement.sequence : executed.credible(members)
      finish(readAt: index, .success(Success(bytes: bytes, block: block)), into: &effects)
    } else if content == .forbidden, members.quorum.isReached(by: power) {
      finish(readAt: index, .failure(.forbidden), into: &effects)
    } else {
      if agreement == .sameState {
        askThoseBehind(after: answer, readAt: index, heard: tally.heard, into: &effects)
      }
      if !tally.canAgree(members.quorum), reads[index].askedAgain.isEmpty {
        giveUp(readAt: index, into: &effects)
      }
    }
  }

  /// Under load the replicas differ for a moment after each block. Once a quorum has answered,
  /// those that were behind are asked again, a few times. The remaining members may be down, and
  /// waiting for them would take a time-out.
  private mutating func askThoseBehind(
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

  // MARK: Attested reads

  private mutating func ask(
    for answers: Attestations, readAt index: Int, into effects: inout [Effect]
  ) {
    var answers = answers
    let answered = answers.takeAnswered()
    if now >= answers.repeatsAt {
      effects.append(.askAll(reads[index].query))
      // An answer may be long, and take more time than a request.
      answers.repeatsAt = now + max(Micros(options.timeout), pacing.wait(after: 0))
    } else {
      for seat in answered { effects.append(.ask(reads[index].query, members[seat].id)) }
    }
    reads[index].kind = .attested(answers)
    reads[index].deadline = answers.repeatsAt
  }

  /// Fewer than a quorum aren't enough: a faulty member and one stolen, retired key could then
  /// deceive a client that knows only an earlier epoch.
  private mutating func count(
    _ answer: Answer, readAt index: Int, among answers: Attestations, into effects: inout [Effect]
  ) {
    guard let seat = verifySigner(of: answer, into: &effects) else { return }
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

  /// Asks the next member, or gives up when all were asked often enough.
  private mutating func askNext(at index: Int, into effects: inout [Effect]) {
    let count = UInt64(members.count)
    let rounds = reads[index].isLineage ? 1 : options.readRounds
    guard reads[index].attempts < rounds.multipliedClamped(by: count) else {
      giveUp(readAt: index, into: &effects)
      return
    }
    reads[index].unasked.removeAll { [members] in members.seat(of: $0) == nil }
    if reads[index].unasked.isEmpty {
      // Each read starts with another member, to share the load. Slow ones come last: most seats
      // may belong to light, faulty members.
      let all = members.members.map(\.id)
      let first = Int(reads[index].query.number % count)
      let order = all[first...] + all[..<first]
      reads[index].unasked =
        order.filter { !slowMembers.contains($0) } + order.filter(slowMembers.contains)
    }
    reads[index].attempts += 1
    ask(reads[index].unasked.removeFirst(), at: index, into: &effects)
  }

  private mutating func ask(_ replica: ReplicaID, at index: Int, into effects: inout [Effect]) {
    reads[index].asked = replica
    reads[index].askedAt = now
    effects.append(.ask(reads[index].query, replica))
    setDeadline(ofReadAt: index)
  }

  private mutating func receiveCertified(
    _ answer: Answer, readAt index: Int, into effects: inout [Effect]
  ) {
    let known = light.epoch
    let query = reads[index].query
    if answer.signer == reads[index].asked, now - reads[index].askedAt > pacing.wait(after: 0) / 4 {
      slowMembers.insert(answer.signer)
    }
    let fault: LightClient.Fault
    do throws(LightClient.Fault) {
      let bytes = try light.verify(answer, to: query)
      // The members may have changed since the read began, and the retired keys may be stolen.
      if let state = answer.body.certification?.certificate.summary, state.epoch < light.epoch {
        throw .tooOld(certified: state.sequence, asked: light.latest?.sequence ?? state.sequence)
      }
      executed.raise(to: answer.statement.sequence)
      let proof = answer.body.certification.map {
        RowProof(of: query.content, $0, lineage: light.lineage)
      }
      let result = Success(bytes: bytes, block: answer.statement.sequence, proof: proof)
      finish(readAt: index, .success(result), into: &effects)
      if light.epoch > known { enteredEpoch(into: &effects) }
      return
    } catch { fault = error }
    if light.epoch > known { enteredEpoch(into: &effects) }
    guard let index = reads.firstIndex(where: { $0.query.number == query.number }) else { return }
    if case .ahead = fault, light.epoch > known {
      askFurther(answer.signer, at: index, into: &effects)
      return
    }
    switch fault {
    case .refused(let refusal): reads[index].refusal = refusal
    case .tooOld: break
    // A former member reported its successors.
    case .answer(.notMember) where light.epoch > known: break
    default: effects.append(.report(answer.signer, fault))
    }
    // Only an invalid answer from the member that was asked leads to the next one: any replica may
    // send one.
    if answer.signer == reads[index].asked { askNext(at: index, into: &effects) }
  }

  /// Asks the same replica again, starting from the epoch that its answer led to.
  private mutating func askFurther(
    _ replica: ReplicaID, at index: Int, into effects: inout [Effect]
  ) {
    reads[index].query = query(reads[index].query.mode, reads[index].query.content)
    ask(replica, at: index, into: &effects)
  }

  // MARK: Following the epochs

  /// Asks for later epochs after a time-out, if no quorum has answered for a while. The members
  /// that the session knows may have left, or ignore a request that exceeds a lowered limit.
  ///
  /// A network under load still confirms its members now and then, and asking sooner would add to
  /// the load. For the same reason, one session asks for all that share its connections.
  mutating func followEpochsIfUnconfirmed(into effects: inout [Effect]) {
    let checkedAt = max(confirmedAt ?? origin ?? now, othersCheckedMembersAt ?? 0)
    guard now - checkedAt > Micros(options.probeInterval) else { return }
    askedForEpochsAt = now
    followEpochs(asking: members[Seat(Int(queryNumber % UInt64(members.count)))].id, into: &effects)
  }

  /// Asks for the changes to a later epoch that a replica mentioned. The epoch may be invented, so
  /// that there is only one query at a time, with a pause in between.
  mutating func followEpochs(asking replica: ReplicaID, into effects: inout [Effect]) {
    guard now >= followsAgainAt, !reads.contains(where: { $0.isLineage }) else { return }
    followsAgainAt = now + pacing.wait(after: 0)
    reads.append(
      PendingRead(tag: 0, query: query(.certified(since: 0), []), kind: .lineage))
    ask(replica, at: reads.count - 1, into: &effects)
  }

  /// Returns whether it led to a later epoch.
  private mutating func followLineage(of answer: Answer, into effects: inout [Effect]) -> Bool {
    let known = light.epoch
    do throws(LightClient.Fault) {
      try light.follow(answer.body.lineage)
    } catch {
      effects.append(.report(answer.signer, error))
    }
    return light.epoch > known
  }

  private mutating func receiveLineage(
    _ answer: Answer, readAt index: Int, into effects: inout [Effect]
  ) {
    guard followLineage(of: answer, into: &effects) else {
      if answer.signer == reads[index].asked { askNext(at: index, into: &effects) }
      return
    }
    // There may be more changes. The next reply from an unknown epoch starts another query.
    followsAgainAt = now
    reads.remove(at: index)
    enteredEpoch(into: &effects)
  }
}
