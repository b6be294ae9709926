/// Restarting from the journal. The replica restores its view, its locks and its checkpoint votes,
/// so that it doesn't contradict anything that it may have signed before (F19, F29).
extension Replica {
  /// Restores the replica from its journal, and from the operator's trusted checkpoint if there is
  /// one. If the trusted checkpoint is ahead of the saved state, the replica starts at that
  /// checkpoint and fetches the state later. The votes that the journal records after the
  /// checkpoint are restored as well.
  mutating func restore(_ recovery: Journal.Recovery, from checkpoint: TrustedCheckpoint?) {
    if let image = recovery.foundation {
      checkpoints.makeStable(image, at: now)
      execution.executed = image.summary.sequence
      execution.lastBlock = image.summary.lastBlock
    }
    if let next = recovery.foundationCertificate.flatMap({ position(after: $0) }) { adopt(next) }
    if let checkpoint, let next = position(after: checkpoint.certificate), position.precedes(next) {
      lineage.prependEpochChange(from: checkpoint)
      adopt(next)
    }
    // Adopt the journal's latest stable checkpoint only if it is in the epoch reached so far. A
    // replica enters a later epoch only with that epoch's state, or from a trusted checkpoint.
    if let next = recovery.stable.flatMap({ position(after: $0) }), next.epoch == position.epoch {
      adopt(next)
    }
    preparing = recovery.preparing
    viewAtRestart = recovery.preparing
    restoreView(recovery)
    restoreCheckpointVotes(on: recovery.images.map(\.summary))
    for slot in recovery.slots { restore(slot) }
  }

  /// Restores this replica's checkpoint votes from its saved states, so that it can't sign a
  /// different state for the same sequence. If a sequence has several states, the first one counts.
  private mutating func restoreCheckpointVotes(on summaries: [CheckpointSummary]) {
    guard let seat = ownSeat else { return }
    // Skip states beyond a possible end of this epoch. A crash during a state transfer may leave a
    // later epoch's state in the journal without its certificate. Signing that state as a member of
    // this epoch would prove this replica faulty.
    for summary in summaries
    where window.contains(summary.sequence) && !mayEndEpoch(before: summary.sequence) {
      let vote = sign(.checkpoint, view: 0, sequence: summary.sequence, digest: summary.digest)
      _ = checkpoints.add(vote, seat: seat, members: members)
    }
  }

  private mutating func restoreView(_ recovery: Journal.Recovery) {
    if let opening = recovery.opened, opening.newView.statement.epoch == position.epoch {
      view = opening.view
      if let opened = opening.whole {
        votedView = view
        openedBy = opened
        let selection = Selection(of: opened.viewChanges, chain: chain)
        for (header, signature) in zip(selection.headers, opened.newView.body.proposals)
        where window.contains(header.height) {
          setProposal(header, signature: signature, .linked)
        }
      } else {
        // The new-view's view-changes are missing, which doesn't happen with a correct host.
        // Without them this replica can't know which blocks it voted for in the view, so it treats
        // the view as not yet open, and doesn't vote in it.
        phase = .changingView
      }
    }
    if let left = recovery.left, left.statement.epoch == position.epoch,
      left.statement.view > view, let seat = ownSeat
    {
      view = left.statement.view
      phase = .changingView
      viewChanges.store(left, from: seat)
    }
  }

  private mutating func restore(_ records: Journal.Recovery.SlotRecords) {
    let sequence = records.sequence
    guard window.canStoreDecision(at: sequence) else { return }
    let lock = records.lock?.epoch == position.epoch ? records.lock : nil
    if let decision = records.decision(in: position.epoch), lock != nil || sequence <= window.low {
      window[sequence].decision = decision.certificate
      window[sequence].add(decision.block, limit: .max)
    }
    // A decision or lock from a later view proves that a quorum has left the restored view. Stop
    // voting in it and wait for the later view, as `skipAhead(toView:into:)` does.
    let latest = max(window[sequence].decision?.view ?? 0, lock?.view ?? 0)
    if latest > view {
      view = latest
      phase = .changingView
    }
    guard window.contains(sequence) else { return }
    if case .prepared(let certificate)? = lock, certificate.view == votedView {
      setProposal(certificate.header, signature: certificate.proposal, .linked)
    }
    window[sequence].lock = lock
    for digest in [window[sequence].proposedDigest, window[sequence].lockDigest] {
      guard let digest, window[sequence].block(digest) == nil, let block = records.block(digest)
      else { continue }
      window[sequence].add(block, limit: .max)
    }
  }

  /// After a restart, sends the view-change or the commits that follow from the journal again,
  /// because they may not have left before the crash. They are the same statements as before.
  mutating func resumeAfterRestart(into effects: inout Effects) {
    guard phase == .active else {
      if let viewChange = ownViewChange {
        effects.append(.send(.viewChange(viewChange), to: nil))
        // Check for a quorum at once: if this replica alone has a quorum's voting power, no other
        // view-change needs to arrive.
        advanceViewChange(into: &effects)
      } else {
        viewChanges.openingSince = now
      }
      return
    }
    // Restore the votes of all slots before advancing any, because `advanceSlots` also votes in the
    // slots after the given one.
    let sequences = window.sequences.map(SequenceNumber.init).filter(window.contains)
    for sequence in sequences where window[sequence].proposal != nil {
      restoreSlotAndResendCommit(at: sequence, into: &effects)
    }
    for sequence in sequences { advanceSlots(from: sequence, into: &effects) }
  }

  private mutating func restoreSlotAndResendCommit(
    at sequence: SequenceNumber, into effects: inout Effects
  ) {
    guard let seat = ownSeat, let digest = window[sequence].proposedDigest else { return }
    // The journal records no times, so the timeout for this proposal starts again. A leader marks
    // its own proposal as sent, and repeats it only when a backup asks for it.
    let now = now
    let isLeader = isLeader
    window[sequence].proposal?.acceptedAt = now
    window[sequence].proposal?.isVotedFor = isLeader
    if let block = window[sequence].proposedBlock { effects.append(.proposed(block)) }
    guard case .prepared(let certificate)? = window[sequence].lock, certificate.view == view,
      certificate.header.digest == digest, extendsLockedChain(certificate.header)
    else { return }
    window[sequence].isPrepared = true
    window[sequence].isAnchored = true
    let commit = sign(.commit, view: view, sequence: sequence, digest: digest)
    _ = window[sequence].commits.add(digest, commit.signature, seat: seat, members: members)
    effects.append(.send(.commit(commit), to: nil))
  }
}
