// The replica's internal state, for tests, checkers and searches.

extension Replica {
  /// A violated invariant of the replica's state, or nil.
  package var violatedInvariant: String? {
    var replica = self
    return brokenInvariant ?? replica.findBrokenInvariant() ?? violatedSlotInvariant
  }

  private var violatedSlotInvariant: String? {
    if let vote = ownSeat.flatMap({
      checkpoints.votes(of: $0).first { mayEndEpoch(before: $0.sequence) }
    }) {
      return "it has a vote for the checkpoint at \(vote.sequence), beyond the end of its epoch"
    }
    let shown = locks.count
    for raw in window.sequences {
      let sequence = SequenceNumber(raw)
      guard window.contains(sequence) else { break }
      let slot = window[sequence]
      if slot.sequence != sequence { return "the slot of \(sequence) is that of \(slot.sequence)" }
      if slot.isPrepared, slot.lock == nil { return "\(sequence) is prepared without a lock" }
      if slot.isAnchored, sequence.distance(after: window.low) > shown {
        return "\(sequence) is anchored, but a view-change's locks would end before it"
      }
      if slot.isAnchored, let lock = slot.lock, lock.view < votedView, !lock.isDecided {
        return "\(sequence) is anchored in view \(votedView) by a lock of view \(lock.view)"
      }
      if slot.isPrepared, slot.proposedBlock != nil, slot.state != .valid {
        return "\(sequence) is prepared without a positive verdict"
      }
      if slot.isDecided, slot.lock == nil { return "\(sequence) is decided without a lock" }
      if slot.isDecided, slot.decided == nil {
        return "the decided block at \(sequence) isn't kept"
      }
    }
    return nil
  }

  /// A coarse summary of the replica's state in one number: its phase, how far its view is ahead of
  /// `lowest`, its position in the window, its locks and decisions, and its timers.
  ///
  /// A coverage-guided search can prefer inputs that lead to new values. The summary is
  /// deliberately coarse, so that a new value means a new kind of situation, and all values can be
  /// counted.
  package func coarseState(since lowest: View) -> UInt64 {
    func level(_ count: UInt64) -> UInt64 {
      count < 3 ? count : count < 8 ? 3 : 4
    }
    var packed: UInt64 = 0
    func pack(_ value: UInt64, below limit: UInt64) {
      packed = packed * limit + min(value, limit - 1)
    }
    pack(phase == .active ? 0 : viewChanges.awaited == nil ? 1 : 2, below: 3)
    pack(ownSeat == nil ? 2 : isLeader ? 1 : 0, below: 3)
    pack(level(view.distance(after: lowest)), below: 5)
    pack(level(view.rawValue), below: 5)
    pack(min(position.epoch.rawValue, 3), below: 4)
    pack(stable == nil ? 0 : 1, below: 2)
    pack(level(execution.executed.distance(after: window.low)), below: 5)
    pack(level(UInt64(locks.count)), below: 5)
    var proposed: UInt64 = 0
    var prepared: UInt64 = 0
    var decided: UInt64 = 0
    for raw in window.sequences.prefix(8) {
      let slot = window[SequenceNumber(raw)]
      proposed += slot.proposal == nil ? 0 : 1
      prepared += slot.isPrepared ? 1 : 0
      decided += slot.isDecided ? 1 : 0
    }
    pack(level(proposed), below: 5)
    pack(level(prepared), below: 5)
    pack(level(decided), below: 5)
    pack(execution.inFlight == nil ? 0 : 1, below: 2)
    pack(transfer.isActive ? 1 : 0, below: 2)
    pack(early.count == 0 ? 0 : 1, below: 2)
    pack(evidence.evidence.isEmpty ? 0 : 1, below: 2)
    for timer in Timer.allCases { pack(timers[timer] == nil ? 0 : 1, below: 2) }
    return packed
  }
}

// These are `mutating` only so that the compiler doesn't copy the host.
extension Host {
  /// Describes a commitment, such as a lock or a vote, that this replica would forget if it
  /// restarted from `journal`. Returns nil if it would forget none. The journal must include the
  /// write that ``next()`` has just returned.
  package mutating func forgottenCommitment(inRestartFrom journal: Journal.Recovery) -> String? {
    engine.withReplica { [trusted] in $0.forgottenCommitment(inRestartFrom: journal, trusted) }
  }

  /// An invariant that a replica would violate if it restarted from this journal, or nil.
  package mutating func violatedInvariant(afterRestartFrom journal: Journal.Recovery) -> String? {
    engine.withReplica { [trusted] in $0.restarted(from: journal, trusted) }.violatedInvariant
  }

  /// Whether the present epoch has removed `peer` and no longer needs it to serve the state, so
  /// that a real node would have closed its connections to that peer.
  package mutating func hasDismissed(_ peer: ReplicaID) -> Bool {
    guard engine.replica.members.seat(of: peer) == nil, !engine.replica.needsFormerMembers else {
      return false
    }
    return engine.replica.lineage.members(of: engine.replica.epoch.previous)?.seat(of: peer) != nil
  }

  /// A compact proposal with all its requests, if the replica has them.
  package mutating func fullProposal(of proposal: Sealed<CompactBlock>) -> Sealed<Block>? {
    let header = proposal.body.header
    guard engine.replica.window.canStoreDecision(at: header.height) else { return nil }
    return engine.replica.window[header.height].block(header.digest).map {
      Sealed(signed: proposal.signed, body: $0)
    }
  }

  package mutating func durableCertificate(at sequence: SequenceNumber) -> CommitCertificate? {
    decision(at: sequence)?.certificate
  }
}

extension Replica {
  fileprivate mutating func restarted(
    from journal: Journal.Recovery, _ checkpoint: TrustedCheckpoint?
  ) -> Replica {
    Replica(
      genesis: genesis, from: checkpoint, identity: id, signer: signer, others: keyring.all,
      scheme: verifier.scheme, recovering: journal)
  }

  fileprivate mutating func forgottenCommitment(
    inRestartFrom journal: Journal.Recovery, _ checkpoint: TrustedCheckpoint?
  ) -> String? {
    // An operator may restart the node without its trusted checkpoint. The host must then refuse to
    // start (`hasVotes(beyond:)`), or it would forget its prepares in a later epoch.
    if checkpoint != nil, let preparing, case let bare = restarted(from: journal, nil),
      bare.epoch < preparing.epoch, !journal.hasVotes(beyond: bare)
    {
      return "its prepares, if it lacked its trusted checkpoint"
    }
    let restored = restarted(from: journal, checkpoint)
    if restored.rejoining != rejoining { return "that it has lost an earlier journal" }
    if restored.epoch != epoch { return "that epoch \(epoch) began" }
    if restored.window.low != window.low { return "the stable checkpoint at \(window.low)" }
    if restored.openedBy?.newView.signed != openedBy?.newView.signed {
      return "that view \(votedView) was opened"
    }
    if restored.viewAtRestart != preparing { return "that it has prepared blocks in its view" }
    for raw in window.sequences {
      let sequence = SequenceNumber(raw)
      guard window[sequence].lockDigest != nil else { continue }
      let slot = window[sequence]
      if let loss = slot.forgottenCommitment(in: restored.window[sequence]) {
        return "\(loss) at \(sequence)"
      }
      if slot.lock?.view ?? 0 > restored.view { return "the view of a decision" }
    }
    guard let seat = ownSeat else { return nil }
    if let left = viewChanges[seat], left.statement.view > votedView,
      restored.view <= left.statement.view, restored.ownViewChange?.signed != left.signed
    {
      return "its view-change for view \(left.statement.view)"
    }
    let kept = restored.checkpoints.votes(of: seat)
    return checkpoints.votes(of: seat).first { own in
      !kept.contains { $0.sequence == own.sequence && $0.vote.digest == own.vote.digest }
    }.map { "its vote for the checkpoint at \($0.sequence)" }
  }
}

extension Slot {
  fileprivate func forgottenCommitment(in restored: Slot) -> String? {
    if restored.lock != lock { return "its lock" }
    if restored.decidedDigest != decidedDigest { return "the decision" }
    return lockDigest.flatMap { restored.block($0) == nil ? "its locked block" : nil }
  }
}
