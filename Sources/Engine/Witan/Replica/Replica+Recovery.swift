/// Restart: the replica continues where its journal ends, bound by everything that it may have
/// signed (F19, F29).
extension Replica {
  /// While the state of a trusted checkpoint is missing, the checkpoint takes its place. All votes
  /// since then still bind.
  mutating func restore(_ recovery: Journal.Recovery, from checkpoint: TrustedCheckpoint?) {
    // Clients may need the changes that led to a trusted checkpoint.
    var epoch = verifier.latestEpoch
    for change in recovery.lineage.reversed() where change.certificate.summary.epoch == epoch {
      lineage.insert(change, at: 0)
      epoch = epoch.previous
    }
    lineage += recovery.lineage.filter { verifier.learn($0) }
    if let image = recovery.foundation { restore(image) }
    stable = recovery.foundationCertificate
    if let checkpoint, checkpoint.certificate.sequence > stable?.sequence ?? 0 {
      begin(from: checkpoint)
    }
    if let latest = recovery.stable, latest.summary.epoch == current.epoch,
      latest.sequence >= stable?.sequence ?? 0
    {
      stable = latest
    }
    window = SlotWindow(low: stable?.sequence ?? 0, size: parameters.window)
    preparing = recovery.preparing
    viewAtRestart = recovery.preparing
    restoreView(recovery)
    restoreVotes(on: recovery.images.map(\.summary))
    for position in recovery.positions { restore(position) }
  }

  /// Starts the window at a trusted checkpoint. Its state, or a later one, is fetched from the
  /// members of that time.
  private mutating func begin(from checkpoint: TrustedCheckpoint) {
    let certificate = checkpoint.certificate
    stable = certificate
    if certificate.endsEpoch,
      !lineage.contains(where: { $0.certificate.epoch == certificate.epoch })
    {
      lineage.insert(EpochChange(certificate: certificate, members: checkpoint.members), at: 0)
    }
    resetPeers(in: certificate.summary.epoch, members: checkpoint.members)
  }

  private mutating func restore(_ image: CheckpointRecord) {
    let summary = image.summary
    checkpoints.setFoundation(image, at: now)
    execution.executed = summary.sequence
    execution.lastBlock = summary.lastBlock
    if summary.epoch > 0, let members = members(of: summary.epoch) {
      resetPeers(in: summary.epoch, members: members)
    }
  }

  /// Restores this replica's votes for checkpoints, so that it can't sign different ones. For each
  /// sequence the first one counts.
  private mutating func restoreVotes(on summaries: [CheckpointSummary]) {
    guard let seat = current.seat else { return }
    for summary in summaries where window.contains(summary.sequence) {
      let vote = sign(.checkpoint, view: 0, sequence: summary.sequence, digest: summary.digest)
      _ = checkpoints.add(vote, seat: seat, members: members)
    }
  }

  private mutating func restoreView(_ recovery: Journal.Recovery) {
    if let opening = recovery.opened, opening.newView.statement.epoch == current.epoch {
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
    if let left = recovery.left, left.statement.epoch == current.epoch,
      left.statement.view > view, let seat = current.seat
    {
      view = left.statement.view
      phase = .changingView
      viewChanges.keep(left, from: seat)
    }
  }

  private mutating func restore(_ offset: Journal.Recovery.Position) {
    let sequence = offset.sequence
    guard window.keeps(sequence) else { return }
    let lock = offset.lock?.epoch == current.epoch ? offset.lock : nil
    if let decision = offset.decision(in: current.epoch), lock != nil || sequence <= window.low {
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
      guard let digest, window[sequence].block(digest) == nil, let block = offset.block(digest)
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
        openingSince = now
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
    guard let seat = current.seat, let digest = window[sequence].proposedDigest else { return }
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
