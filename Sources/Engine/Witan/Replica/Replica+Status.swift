/// Retransmission (TOCS §5.2). A replica that is waiting for something sends its status, and the
/// replicas that are ahead answer with what it lacks. Lost messages are thus recovered at the
/// receiver's request. A *round* is one such attempt, started by the status timer.
extension Replica {
  /// The maximum number of slots whose votes are sent in answer to one status.
  static let slotsPerAnswer: UInt64 = 16
  /// The interval at which a replica sends its status even if it isn't waiting, because it may have
  /// missed every message about new blocks. The answers also measure the round trips. The interval
  /// is fixed: if it depended on the round trips, one slow measurement would delay its own
  /// correction.
  static let regularInterval = Micros.seconds(1)

  // MARK: Asking

  /// Resets the back-off of the retransmission rounds, after progress or a change of view. If the
  /// rounds had backed off, the next one is scheduled after the normal interval.
  mutating func resetRetransmissionBackoff() {
    if pacemaker.resetRetransmissionBackoff() { timers.set(.status, at: now + tick) }
  }

  /// The interval of the status timer: the time until the next retransmission round or the next
  /// regular status, whichever interval is shorter.
  var tick: Micros { min(pacemaker.repetition, Self.regularInterval) }

  /// Runs when the status timer fires. Sends the status if it is due, and in a retransmission round
  /// also requests the blocks, view-changes and certificates that this replica lacks.
  mutating func onStatusTimer(into effects: inout Effects) {
    guard !isFollower else {
      rounds.number &+= 1
      renewSubscription(into: &effects)
      return timers.set(.status, at: now + feedRound)
    }
    let isRegular = now - max(rounds.start, rounds.regularAt) >= Self.regularInterval
    let isRound = tick < Self.regularInterval || now - rounds.beganAt >= pacemaker.repetition
    if isRegular {
      rounds.regulars &+= 1
      rounds.regularAt = now
    }
    if isRound {
      rounds.number &+= 1
      rounds.beganAt = now
    }
    defer {
      pacemaker.updateQuorumRoundTrip(at: id, among: members)
      timers.set(.status, at: now + tick)
    }
    // A replica that can't vote may not know which of its keys the current members accept, so it
    // tries a different key each time.
    if ownSeat == nil { keyring.switchKey(forRound: isRegular ? rounds.regulars : rounds.number) }
    let isStuck = phase == .changingView || isBehind || isWaiting || rejoining != nil
    if isStuck && isRound || isRegular { sendStatus(into: &effects) }
    guard isRound else { return }
    if rounds.number.isMultiple(of: 4), let viewChange = ownViewChange {
      // Repeat this replica's view-change until the view opens, because it may be lost like any
      // other message (F21).
      effects.append(.send(.viewChange(viewChange), to: nil))
    }
    fetchMissingBlocks(into: &effects)
    fetchMissingViewChanges(into: &effects)
    if phase == .changingView, isLeader {
      viewChanges.requestedBlocks.removeAll()
      advanceViewChange(into: &effects)
    }
    // At the high watermark or a possible end of the epoch, execution needs a checkpoint
    // certificate to continue. Ask for the certificate itself, in a manifest, because members that
    // have it no longer keep the individual votes.
    let waitsForCertificate =
      execution.executed >= window.high || mayEndEpoch(before: execution.executed.next)
    // Also ask if the last executed block has a checkpoint that hasn't become stable here. In an
    // idle network, no later checkpoint will replace one whose votes this replica has missed.
    let lacksCertificate =
      isRegular && executed > window.low
      && checkpoints.ownState(at: executed) != nil
      && now - pacemaker.progressAt >= pacemaker.retransmission
    let isLacking = (needsTransfer || waitsForCertificate || lacksCertificate) && !transfer.isActive
    // A replica that doesn't hear from a quorum asks for a manifest even if it seems to lack
    // nothing, because the others may have moved to an epoch that it doesn't know of.
    if isLacking && !isRemoved || isRegular && !hearsQuorum { sendManifestQueries(into: &effects) }
    // If no quorum answers, this replica may have become a follower in a later epoch. Only its
    // sources (the nodes configured to feed it blocks) would answer it then, so subscribe there
    // too.
    if isRegular, !following.sources.isEmpty, !hearsQuorum {
      renewSubscription(into: &effects)
    }
    if let split = checkpoints.findSplit(savedBefore: now - pacemaker.viewTimeout, members: members)
    {
      effects.report(.split(split))
    }
    pacemaker.endRetransmissionRound(isStuck: isStuck)
  }

  /// Whether a request or a proposal has been pending without progress for so long that a message
  /// has probably been lost.
  private var isWaiting: Bool {
    let proposedAt = awaitedProposal.flatMap { window[$0].proposedAt }
    guard proposedAt != nil || proposer.demand.awaitsLeader else { return false }
    return now - max(proposedAt ?? proposer.overdueSince, pacemaker.progressAt)
      >= pacemaker.retransmission
  }

  /// The number of peers that this replica's status asks for missing blocks. It is zero while
  /// execution advances: a replica that is merely slow would receive each block twice, and become
  /// even slower. A replica that is stuck asks one peer, and four if that doesn't help.
  private var helpers: UInt8 {
    let isAdvancing =
      execution.inFlight != nil || awaitsSaves
      || pacemaker.hasExecuted && now - pacemaker.progressAt < pacemaker.retransmission && !isBehind
    return isAdvancing && phase == .active ? 0 : pacemaker.isRepairSlow ? 4 : 1
  }

  /// Whether this replica needs to catch up: a stable or credibly announced checkpoint lies beyond
  /// its execution, or its state is unusable.
  @inline(__always)
  var isBehind: Bool {
    (stable?.sequence ?? 0) > execution.executed || !execution.isTrusted
      || checkpoints.credibleCheckpoint(above: execution.executed, members: members) != nil
  }

  /// The last executed sequence, or the highest checkpoint that this replica has voted for if that
  /// is higher, as it can be after a restart or a repair. Answers to probes report this value,
  /// because `Rejoining` is safe only if a correct member never reports less than it has signed.
  private var furthestExecuted: SequenceNumber {
    let votes = ownSeat.map { checkpoints.votes(of: $0) } ?? []
    return votes.reduce(execution.executed) { max($0, $1.sequence) }
  }

  private func makeStatus(_ probe: Probe, firstSeat: Int = 0) -> Status {
    var held: UInt64 = phase == .changingView ? viewChanges.maskOfSenders(from: view) : 0
    let next = execution.executed.next
    for raw in window.sequences(from: next, atMost: 64) where phase == .active {
      if window[SequenceNumber(raw)].proposedBlock != nil { held |= 1 << (raw - next.rawValue) }
    }
    return seal(
      .status,
      StatusBody(
        isChangingView: phase == .changingView, stable: stable?.sequence ?? 0,
        held: held, firstSeat: UInt32(firstSeat), helpers: helpers, probe: probe,
        standing: standing, time: timeOfDay,
        unheard: standings.unheard),
      view: view,
      sequence: probe.isAnswer ? furthestExecuted : execution.executed)
  }

  /// Sends the status to all members of a small network, and to a few of a large one, which change
  /// each time.
  mutating func sendStatus(into effects: inout Effects) {
    updateUnheardMembers()
    let seats = rounds.nextSeats(among: members.count)
    let probe = Probe(nonce: rounds.nonce, sentAt: now)
    let message = Message.status(makeStatus(probe, firstSeat: seats.lowerBound))
    guard seats.count < members.count else { return effects.append(.send(message, to: nil)) }
    for index in seats {
      let seat = Seat(index % members.count)
      if seat != ownSeat { effects.append(.send(message, to: members[seat].id)) }
    }
  }

  /// Selects up to `count` of the peers. The selection shifts with each retransmission round and
  /// with `thing`, such as a block's sequence, so that retries and different queries go to
  /// different peers.
  func rotatingSelection(of peers: [ReplicaID], count: Int, for thing: UInt64 = 0) -> [ReplicaID] {
    (0..<UInt64(min(count, peers.count))).map { step in
      peers[Int((rounds.number &+ thing &+ step) % UInt64(peers.count))]
    }
  }

  // MARK: Answering

  mutating func onStatus(
    _ status: Status, seat: Seat, into effects: inout Effects
  ) -> MessageError? {
    let statement = status.statement
    guard statement.epoch <= position.epoch else { return .futureView }
    let payer = rateLimitIndex(of: status.signer)
    var probe = status.body.probe
    guard statement.epoch == position.epoch else {
      guard !probe.isAnswer else { return .staleEpoch }
      guard allowances.takeTokens(PeerAllowances.manifestCost, by: payer, at: now) else {
        return .overQuota
      }
      sendCatchUpToEarlierEpoch(status, payer: payer, into: &effects)
      return nil
    }
    guard members.seat(of: status.signer) == seat else { return .futureView }
    processStanding(status, of: seat, into: &effects)
    guard !probe.isAnswer else { return onStatusAnswer(status, seat: seat) }
    guard allowances.takeTokens(1, by: seat, at: now) else { return .overQuota }
    probe.isAnswer = true
    effects.append(.send(.status(self.makeStatus(probe)), to: status.signer))
    var served = statement.sequence
    if served < execution.executed {
      served = sendDecisions(to: status, seat: seat, into: &effects)
    }
    if statement.view < view || status.body.isChangingView {
      resendNewViewOrViewChange(for: status, seat: seat, into: &effects)
    } else if statement.view == view, phase == .active, status.body.helpers > 0 {
      resendVotes(missingFrom: status, above: served, seat: seat, into: &effects)
    }
    resendCheckpointVotes(missingFrom: status, seat: seat, into: &effects)
    return nil
  }

  /// Handles a peer's answer to this replica's status. The answer measures the round trip, and
  /// tells a rejoining replica how far the peer has come. An answer with another nonce is ignored:
  /// it was meant for a process before the last restart, and may be outdated.
  private mutating func onStatusAnswer(_ status: Status, seat: Seat) -> MessageError? {
    guard status.body.probe.nonce == rounds.nonce else { return .duplicate }
    pacemaker.recordRoundTrip(to: status.signer, sentAt: status.body.probe.sentAt, at: now)
    rejoining?.recordStatus(status, seat: seat, members: position.members)
    return nil
  }

  /// The index of a peer's rate limit in `allowances`. A member uses its seat, and all non-members
  /// share the index after the last seat.
  func rateLimitIndex(of peer: ReplicaID) -> Seat { members.seat(of: peer) ?? Seat(members.count) }

  private mutating func sendCatchUpToEarlierEpoch(
    _ status: Status, payer: Seat, into effects: inout Effects
  ) {
    let epoch = status.statement.epoch
    let executed = status.statement.sequence
    // Send the manifest, which contains the changes of members, first. Without them, the peer can't
    // verify anything that was signed in a later epoch.
    sendManifest(to: status.signer, knownEpoch: epoch, into: &effects)
    guard lineage.hasMember(status.signer),
      let end = lineage.changes(after: epoch).first?.certificate.sequence
    else { return }
    _ = sendDecisions(
      after: executed, upTo: end, to: status.signer, knowing: epoch, payer: payer, into: &effects)
  }

  /// Sends the decisions that a peer lacks, if its status asks this replica for them. If the next
  /// one is no longer kept, sends a manifest instead, so that the peer can fetch the state. Returns
  /// the sequence up to which the caller shouldn't repeat votes for the peer.
  private mutating func sendDecisions(
    to status: Status, seat: Seat, into effects: inout Effects
  ) -> SequenceNumber {
    let peer = status.signer
    let executed = status.statement.sequence
    if let own = ownSeat, !status.body.asksForBlocks(of: own, for: seat, among: members.count) {
      return execution.executed
    }
    guard window.isDecided(executed.next) else {
      if allowances.takeTokens(PeerAllowances.manifestCost, by: seat, at: now) {
        sendManifest(to: peer, knownEpoch: position.epoch, into: &effects)
      }
      return executed
    }
    let sent = sendDecisions(
      after: executed, upTo: .init(.max), to: peer, knowing: position.epoch, payer: seat,
      into: &effects)
    let count = sent.distance(after: executed)
    guard window.isDecided(sent.next) else { return sent }
    // The peer's rate limit ran out before all decisions were sent. If the peer has the next block,
    // votes are enough to decide it, so let the caller repeat them. If it lacks the block, suppress
    // the votes: they would keep using up the tokens that the peer needs for the block.
    return status.body.held & 1 << count != 0 ? sent : execution.executed
  }

  /// Sends successive decisions for as long as the peer's rate limit allows. Returns the sequence
  /// of the last one sent, or `executed` if none was sent.
  private mutating func sendDecisions(
    after executed: SequenceNumber, upTo end: SequenceNumber, to peer: ReplicaID,
    knowing epoch: Epoch, payer: Seat, into effects: inout Effects
  ) -> SequenceNumber {
    var sent = executed
    while sent < end, let decision = window.decision(at: sent.next),
      allowances.takeTokens(PeerAllowances.cost(of: decision.block), by: payer, at: now)
    {
      let sealed = seal(.decision, decision, sequence: decision.sequence, for: epoch)
      effects.append(.send(.decision(sealed), to: peer))
      sent = sent.next
    }
    return sent
  }

  private mutating func resendNewViewOrViewChange(
    for status: Status, seat: Seat, into effects: inout Effects
  ) {
    if phase == .active, status.statement.view <= view {
      resendNewView(to: seat, into: &effects)
    } else if let viewChange = ownViewChange, let own = ownSeat, status.statement.view <= view,
      !status.body.isChangingView || status.body.held & ViewChangeBook.bit(of: own) == 0,
      allowances.takeTokens(PeerAllowances.viewChangeCost, by: seat, at: now)
    {
      effects.append(.send(.viewChange(viewChange), to: members[seat].id))
    }
  }

  /// Repeats this replica's votes, and the leader's proposals, for slots that the peer hasn't
  /// executed. Skips slots whose decisions were just sent.
  private mutating func resendVotes(
    missingFrom status: Status, above served: SequenceNumber, seat: Seat,
    into effects: inout Effects
  ) {
    guard let own = ownSeat, own != seat else { return }
    let first = status.statement.sequence.next
    let peer = status.signer
    for raw in window.sequences(from: first, atMost: Self.slotsPerAnswer) {
      let sequence = SequenceNumber(raw)
      guard sequence > served, let proposal = window[sequence].proposal,
        allowances.takeTokens(1, by: seat, at: now)
      else { continue }
      let digest = proposal.header.digest
      if isLeader, !isProposedByNewView(sequence), proposal.isVotedFor,
        let block = window[sequence].block(digest),
        status.body.held & (1 << (raw - first.rawValue)) == 0
      {
        // If the peer's rate limit doesn't cover this block, stop altogether. The peer can't accept
        // later blocks while this one is missing.
        guard allowances.takeTokens(PeerAllowances.cost(of: block), by: seat, at: now) else {
          break
        }
        let signed = signedStatement(
          .prePrepare, (digest, proposal.signature), view: view, at: sequence, by: id)
        effects.append(.send(.prePrepare(Sealed(signed: signed, body: block)), to: peer))
      }
      if let vote = window[sequence].prepares.vote(of: own) {
        let prepare = signedStatement(.prepare, vote, view: view, at: sequence, by: id)
        effects.append(.send(.prepare(prepare), to: peer))
      }
      if let vote = window[sequence].commits.vote(of: own) {
        let commit = signedStatement(.commit, vote, view: view, at: sequence, by: id)
        effects.append(.send(.commit(commit), to: peer))
      }
    }
  }

  /// Repeats this replica's checkpoint votes, whatever view the peer is in.
  private mutating func resendCheckpointVotes(
    missingFrom status: Status, seat: Seat, into effects: inout Effects
  ) {
    guard let own = ownSeat, own != seat else { return }
    let peer = status.signer
    for (sequence, vote) in checkpoints.votes(of: own) where sequence > status.body.stable {
      guard allowances.takeTokens(1, by: seat, at: now) else { return }
      let signed = signedStatement(.checkpoint, vote, at: sequence, by: id)
      effects.append(.send(.checkpoint(signed), to: peer))
    }
  }
}
