/// Checkpoints and garbage collection: OSDI '99 §4.3.
extension Replica {
  // MARK: Votes

  /// Records a checkpoint whose state the host has saved, and sends this replica's vote for it.
  mutating func recordAndSendCheckpoint(_ record: CheckpointRecord, into effects: inout Effects) {
    let summary = record.summary
    let sequence = record.summary.sequence
    execution.unsaved.removeFirst(min(1, execution.unsaved.count))
    // Ignore the checkpoint if a later one became stable while this one was being saved.
    guard sequence >= window.low else { return }
    effects.append(.persist(.checkpoint(record)))
    checkpoints.recordOwnState(record, at: now)
    if let seat = ownSeat, sequence > window.low {
      let vote = sign(.checkpoint, view: 0, sequence: sequence, digest: summary.digest)
      // Don't send a vote that conflicts with this replica's earlier vote for the sequence.
      // Executing blocks again, after a restart or on a replaced state, may lead to a different
      // state, and signing both states would prove this replica faulty. The first vote stands, and
      // the other members' certificate shows which state is right. If no state gets a certificate,
      // the operators have to start a successor network.
      let outcome = checkpoints.add(vote, seat: seat, members: members)
      if outcome == .counted || outcome == .duplicate {
        effects.append(.send(.checkpoint(vote), to: nil))
      }
    }
    let known = [stable, lineage.change(to: epoch.next)?.certificate]
    if let certificate = known.compactMap(\.self).first(where: { $0.sequence == sequence }) {
      onCheckpointCertificate(certificate, into: &effects)
    } else {
      evaluateCheckpointVotes(at: sequence, into: &effects)
    }
  }

  mutating func onCheckpoint(
    _ vote: SignedStatement, seat: Seat, into effects: inout Effects
  ) -> MessageError? {
    let statement = vote.statement
    if let rejection = epochError(for: statement.epoch) { return rejection }
    guard statement.sequence > window.low else { return .staleSequence }
    let isBeyond = statement.sequence > window.high
    let outcome =
      isBeyond
      ? checkpoints.recordVoteBeyondWindow(vote, seat: seat)
      : checkpoints.add(vote, seat: seat, members: members)
    guard outcome == .counted else { return rejectSecondVote(vote, outcome, into: &effects) }
    if !isBeyond { evaluateCheckpointVotes(at: statement.sequence, into: &effects) }
    return nil
  }

  /// Makes a checkpoint stable if a quorum has voted for the state that this replica has (F33).
  /// Reports a divergence if the quorum voted for another state, or a split if no state can get a
  /// quorum.
  private mutating func evaluateCheckpointVotes(
    at sequence: SequenceNumber, into effects: inout Effects
  ) {
    guard sequence > window.low, let image = checkpoints.ownState(at: sequence),
      let (digest, signatures) = checkpoints.stateWithQuorum(at: sequence, members: members)
    else {
      if let split = checkpoints.findSplit(at: sequence, members: members) {
        effects.report(.split(split))
      }
      return
    }
    guard digest == image.summary.digest else {
      onDivergence(at: sequence, own: image.summary.digest, certified: digest, into: &effects)
      return
    }
    onCheckpointCertificate(
      CheckpointCertificate(
        summary: image.summary, epoch: position.epoch, signatures: signatures),
      into: &effects)
    endTurnIfNearlyOver(into: &effects)
  }

  // MARK: Certificates

  /// Handles a checkpoint certificate that came from another replica, for example in a view-change
  /// or a manifest. It moves the window even if this replica's execution still has to catch up.
  mutating func onPeerCheckpointCertificate(
    _ certificate: CheckpointCertificate, into effects: inout Effects
  ) {
    guard certificate.sequence > window.low,
      certificate.epoch == position.epoch || certificate.summary.epoch == position.epoch
    else { return }
    onCheckpointCertificate(certificate, into: &effects)
  }

  /// Handles a checkpoint's certificate, from this replica's own votes or from others.
  private mutating func onCheckpointCertificate(
    _ certificate: CheckpointCertificate, into effects: inout Effects
  ) {
    leaveViewIfSuperseded(by: certificate, into: &effects)
    let sequence = certificate.sequence
    guard sequence >= window.low else { return }
    let image = checkpoints.ownState(at: sequence)
    if let image, image.summary.digest != certificate.summary.digest {
      onDivergence(
        at: sequence, own: image.summary.digest, certified: certificate.summary.digest,
        into: &effects)
      return
    }
    if let image {
      checkpoints.makeStable(image, at: now)
      if let members = image.nextMembers {
        _ = recordEpochChange(
          EpochChange(certificate: certificate, members: members), into: &effects)
      }
    }
    // Within its epoch, a replica adopts the checkpoint even if it lacks the state. It enters the
    // next epoch here only if it has the state itself (`image`). Without the state, it enters that
    // epoch at the end of a state transfer.
    guard let next = position(after: certificate), position.precedes(next),
      image != nil || next.epoch == position.epoch
    else { return }
    persistAndAdopt(next, into: &effects)
    resumeAfterWindowMove(into: &effects)
  }

  /// Adds a verified change of members to the lineage and to the journal. Returns false, and does
  /// nothing, unless the change leads to the epoch after the latest known one.
  mutating func recordEpochChange(_ change: EpochChange, into effects: inout Effects) -> Bool {
    guard lineage.add(change) else { return false }
    effects.append(.persist(.epoch(change)))
    return true
  }

  /// Leaves the view if a certified checkpoint ends in a different block from the one proposed at
  /// that sequence. Either a later view decided the block or the leader equivocated, so this view
  /// can't make further progress.
  ///
  /// If this replica is the leader, it has to leave before the journal records the certificate. It
  /// might otherwise propose on top of a block from another view, which would make it look faulty.
  private mutating func leaveViewIfSuperseded(
    by certificate: CheckpointCertificate, into effects: inout Effects
  ) {
    guard phase == .active, certificate.epoch == position.epoch,
      window.contains(certificate.sequence),
      let proposed = window[certificate.sequence].proposedDigest,
      proposed != certificate.summary.lastBlock
    else { return }
    sendViewChange(for: view.next, because: .superseded, into: &effects)
  }

  // MARK: Moving on

  /// Records a later position in the journal, and adopts it. Call `resumeAfterWindowMove` next.
  mutating func persistAndAdopt(_ next: Position, into effects: inout Effects) {
    guard let certificate = next.stable, position.precedes(next) else { return }
    effects.append(.persist(.stable(certificate)))
    effects.report(.stable(certificate))
    returnRequestsToMempool(upTo: next.low, into: &effects)
    let isNewEpoch = next.epoch > position.epoch
    if isNewEpoch {
      pacemaker.adjustBackoffAfterView(of: currentLeader, isTimeout: false, among: members)
      if rejoining != nil { boundForgottenVotesAtEpochEnd() }
    }
    adopt(next)
    effects.append(.adopted(position))
    guard isNewEpoch else { return }
    resetForEnteredView(into: &effects)
    // This replica refused the new epoch's messages until it entered that epoch. Send a status so
    // that the members retransmit them.
    if !isFollower { sendStatus(into: &effects) }
    effects.report(.enteredEpoch(epoch, members))
    effects.report(.enteredView(epoch, view, leader: currentLeader))
  }

  /// Returns to the mempool the requests of undecided proposals up to a new stable checkpoint. This
  /// replica doesn't know whether those blocks were decided, so their requests may still have to be
  /// proposed.
  private mutating func returnRequestsToMempool(
    upTo end: SequenceNumber, into effects: inout Effects
  ) {
    var requests: [Request] = []
    for raw in window.sequences where raw <= end.rawValue {
      let sequence = SequenceNumber(raw)
      guard !window[sequence].isDecided, let block = window[sequence].proposedBlock else {
        continue
      }
      requests += block.requests
    }
    if !requests.isEmpty { effects.append(.returned(requests)) }
  }

  /// Continues with everything that waited for the window to move.
  mutating func resumeAfterWindowMove(into effects: inout Effects) {
    cancelValidations(upTo: window.low, into: &effects)
    reproposeSelectedBlocks(into: &effects)
    advanceSlots(from: window.low.next, into: &effects)
    handleEarlyMessages(into: &effects)
  }

  // MARK: Divergence

  /// Handles the discovery that this replica's state differs from the certified one. The replica
  /// stops executing blocks and answering clients, and fetches the certified state.
  private mutating func onDivergence(
    at sequence: SequenceNumber, own: Digest, certified: Digest, into effects: inout Effects
  ) {
    guard execution.isTrusted else { return }
    effects.report(.diverged(sequence, own: own, certified: certified))
    distrustAndFetchState(into: &effects)
  }

  /// Marks this replica's state as unusable, and asks peers for a certified one. A state transfer
  /// in progress is abandoned, because it may rely on pages of the distrusted state.
  mutating func distrustAndFetchState(into effects: inout Effects) {
    execution.isTrusted = false
    transfer.endTransfer()
    sendManifestQueries(into: &effects)
  }
}
