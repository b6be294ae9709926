/// Restart: the replica continues where its journal ends, bound by everything that it may have
/// signed (F19, F29).
extension Replica {
  /// While the state of a trusted checkpoint is missing, the checkpoint takes its place. All votes
  /// since then still bind.
  mutating func restore(_ recovery: Journal.Recovery, from checkpoint: TrustedCheckpoint?) {
    if let image = recovery.foundation {
      checkpoints.becomeStable(image, at: now)
      execution.executed = image.summary.sequence
      execution.lastBlock = image.summary.lastBlock
    }
    if let next = recovery.foundationCertificate.flatMap({ position(after: $0) }) { adopt(next) }
    if let checkpoint, let next = position(after: checkpoint.certificate), position.precedes(next) {
      lineage.begin(with: checkpoint)
      adopt(next)
    }
    // A replica enters a later epoch only with that epoch's state, or from a trusted checkpoint.
    if let next = recovery.stable.flatMap({ position(after: $0) }), next.epoch == position.epoch {
      adopt(next)
    }
    preparing = recovery.preparing
    viewAtRestart = recovery.preparing
    restoreView(recovery)
    restoreVotes(on: recovery.images.map(\.summary))
    for slot in recovery.slots { restore(slot) }
  }

  /// Restores this replica's votes for checkpoints, so that it can't sign different ones. For each
  /// sequence the first one counts.
  private mutating func restoreVotes(on summaries: [CheckpointSummary]) {
    guard let seat = ownSeat else { return }
    // A crash may leave the installed state of a later epoch without its certificate. A vote for it
    // would convict this replica.
    for summary in summaries
    where window.contains(summary.sequence) && !endsEpoch(before: summary.sequence) {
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
        // The journal of a correct host always contains the view-changes. Without them, this
        // replica can't know what it signed in the view, and must not sign anything else.
        phase = .changingView
      }
    }
    if let left = recovery.left, left.statement.epoch == position.epoch,
      left.statement.view > view, let seat = ownSeat
    {
      view = left.statement.view
      phase = .changingView
      viewChanges.keep(left, from: seat)
    }
  }

  private mutating func restore(_ records: Journal.Recovery.SlotRecords) {
    let sequence = records.sequence
    guard window.keeps(sequence) else { return }
    let lock = records.lock?.epoch == position.epoch ? records.lock : nil
    if let decision = records.decision(in: position.epoch), lock != nil || sequence <= window.low {
      window[sequence].decision = decision.certificate
      window[sequence].add(decision.block, limit: .max)
    }
    // A decision of a later view: see `waitFor(view:into:)`.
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

  /// After a restart, sends again the statements that the journal binds, with the same signatures.
  mutating func resume(into effects: inout Effects) {
    guard phase == .active else {
      if let viewChange = ownViewChange {
        effects.append(.send(.viewChange(viewChange), to: nil))
        // A replica with a quorum's voting power doesn't need others.
        viewChangesGathered(into: &effects)
      } else {
        viewChanges.openingSince = now
      }
      return
    }
    // Restore all slots first: `advance` also votes in the slots after the given one.
    let sequences = window.sequences.map(SequenceNumber.init).filter(window.contains)
    for sequence in sequences where window[sequence].proposal != nil {
      resumeVotes(at: sequence, into: &effects)
    }
    for sequence in sequences { advance(from: sequence, into: &effects) }
  }

  private mutating func resumeVotes(at sequence: SequenceNumber, into effects: inout Effects) {
    guard let seat = ownSeat, let digest = window[sequence].proposedDigest else { return }
    // The journal contains no times: the leader gets its full time again. Its own proposals are
    // sent again when others ask for them.
    let now = now
    let isLeader = isLeader
    window[sequence].proposal?.acceptedAt = now
    window[sequence].proposal?.isVotedFor = isLeader
    if let block = window[sequence].proposedBlock { effects.append(.proposed(block)) }
    guard case .prepared(let certificate)? = window[sequence].lock, certificate.view == view,
      certificate.header.digest == digest, followsAnchored(certificate.header)
    else { return }
    // The block isn't validated again, also if an earlier slot ends the view first.
    window[sequence].proposal?.state = .valid
    window[sequence].isPrepared = true
    window[sequence].isAnchored = true
    let commit = sign(.commit, view: view, sequence: sequence, digest: digest)
    _ = window[sequence].commits.add(digest, commit.signature, seat: seat, members: members)
    effects.append(.send(.commit(commit), to: nil))
  }
}
