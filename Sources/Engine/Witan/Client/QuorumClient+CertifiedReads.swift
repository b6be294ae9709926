/// The queries that go to one member at a time, because their answers prove themselves: certified reads,
/// and queries for epoch changes.
extension QuorumClient {
  // MARK: Certified reads

  /// Sends a certified read, or a query for epoch changes, to the next member. Gives up when every
  /// member has been asked the permitted number of times.
  mutating func askNextMemberOrGiveUp(at index: Int, into effects: inout [Effect]) {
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

  mutating func onCertifiedAnswer(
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
  mutating func followLineage(of answer: Answer, into effects: inout [Effect])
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

  mutating func onLineageAnswer(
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
