/// Checkpoints and garbage collection: OSDI '99 §4.3.
extension Replica {
  // MARK: Votes

  /// Votes for this replica's state after a sequence, once it is saved.
  mutating func takeCheckpoint(_ record: CheckpointRecord, into effects: inout Effects) {
    let summary = record.summary
    let sequence = record.summary.sequence
    execution.unsaved -= 1
    // A later state may have been certified while this one was saved.
    guard sequence >= window.low else { return }
    effects.append(.persist(.checkpoint(record)))
    checkpoints.record(record)
    if let seat = current.seat, sequence > window.low {
      let vote = sign(.checkpoint, view: 0, sequence: sequence, digest: summary.digest)
      // Executing a block again, after a restart or on a replaced state, may lead to another state.
      // A replica that signs two states is convicted. Therefore its first vote stands, and the
      // others' certificate shows which state is right. If there is none, see `voteAgain`.
      let outcome = checkpoints.add(vote, seat: seat, members: members)
      if outcome == .counted || outcome == .duplicate {
        effects.append(.send(.checkpoint(vote), to: nil))
      }
    }
    if let stable, stable.sequence == sequence {
      certified(stable, into: &effects)
    } else {
      stabilise(at: sequence, into: &effects)
    }
  }

  mutating func receive(
    checkpoint vote: SignedStatement, seat: Seat, into effects: inout Effects
  ) -> Rejection? {
    let statement = vote.statement
    if let fault = wrongEpoch(statement.epoch) { return fault }
    guard statement.sequence > window.low else { return .staleSequence }
    let isBeyond = statement.sequence > window.high
    guard statement.view == 0 || statement.view == view && !isBeyond else {
      return statement.view < view ? .staleView : .futureView
    }
    let outcome =
      isBeyond
      ? checkpoints.recordClaim(vote, seat: seat)
      : checkpoints.add(vote, seat: seat, members: members)
    guard outcome == .counted else { return refuse(vote, outcome, into: &effects) }
    if !isBeyond { stabilise(at: statement.sequence, into: &effects) }
    return nil
  }

  /// A checkpoint is stable when a quorum votes for the state that this replica has (F33).
  private mutating func stabilise(at sequence: SequenceNumber, into effects: inout Effects) {
    guard sequence > window.low, let image = checkpoints.image(at: sequence),
      let (digest, view, signatures) = checkpoints.quorum(
        at: sequence, members: members, own: current.seat)
    else {
      if let split = checkpoints.findSplit(at: sequence, members: members, isOverdue: false) {
        effects.report(.split(split))
      }
      return
    }
    guard digest == image.summary.digest else {
      diverged(at: sequence, own: image.summary.digest, certified: digest, into: &effects)
      return
    }
    certified(
      CheckpointCertificate(
        summary: image.summary, epoch: current.epoch, view: view, signatures: signatures),
      into: &effects)
    considerEndingTurn(into: &effects)
  }

  /// Votes again for the latest checkpoint on which the members disagree, so that corrected programs can
  /// certify it. Called on entering a view, which happens once and is in the journal.
  ///
  /// A replica whose application is deterministic has the same state in each view. So two states can be
  /// certified only if more than f members have a faulty one.
  mutating func voteAgain(into effects: inout Effects) {
    guard let summary = checkpoints.disputed, let seat = current.seat, execution.isTrusted else {
      return
    }
    if let split = checkpoints.findSplit(at: summary.sequence, members: members, isOverdue: true) {
      effects.report(.split(split))
    }
    let vote = sign(.checkpoint, view: view, sequence: summary.sequence, digest: summary.digest)
    _ = checkpoints.add(vote, seat: seat, members: members)
    effects.append(.send(.checkpoint(vote), to: nil))
    stabilise(at: summary.sequence, into: &effects)
  }

  // MARK: Certificates

  /// Handles a certificate from a view-change or manifest: moves the window and lets execution
  /// catch up.
  mutating func learn(_ certificate: CheckpointCertificate, into effects: inout Effects) {
    guard certificate.sequence > window.low,
      certificate.epoch == current.epoch || certificate.summary.epoch == current.epoch
    else { return }
    certified(certificate, into: &effects)
  }

  /// Handles a checkpoint's certificate, from this replica's own votes or from others.
  private mutating func certified(
    _ certificate: CheckpointCertificate, into effects: inout Effects
  ) {
    leaveIfSuperseded(by: certificate, into: &effects)
    let sequence = certificate.sequence
    guard sequence >= window.low else { return }
    let image = checkpoints.image(at: sequence)
    if let image, image.summary.digest != certificate.summary.digest {
      diverged(
        at: sequence, own: image.summary.digest, certified: certificate.summary.digest,
        into: &effects)
      return
    }
    let isNew = sequence > (stable?.sequence ?? 0)
    guard isNew || image != nil else { return }
    // A replica enters the next epoch only with its own state, or by state transfer.
    guard !certificate.endsEpoch || certificate.epoch != current.epoch || image != nil else {
      return
    }
    if isNew {
      effects.append(.persist(.stable(certificate)))
      effects.report(.stable(certificate))
      moveWindow(to: certificate, into: &effects)
    }
    if image != nil {
      checkpoints.becomeStable(sequence, at: now)
      if certificate.endsEpoch, certificate.epoch == current.epoch {
        beginEpoch(after: certificate, members: image?.nextMembers, into: &effects)
      }
    } else {
      checkpoints.leave(sequence)
    }
    if isNew { resumeAfterWindowMove(into: &effects) }
  }

  /// Leaves the view if a block other than the proposed one was certified: a later view decided it,
  /// or the leader proposed two. No more agreement is possible in this view. If this replica is the
  /// leader, it has to leave before the journal records the certificate: a proposal on top of a
  /// block from another view would look like a fault.
  private mutating func leaveIfSuperseded(
    by certificate: CheckpointCertificate, into effects: inout Effects
  ) {
    guard phase == .active, certificate.epoch == current.epoch,
      window.contains(certificate.sequence),
      let proposed = window[certificate.sequence].proposedDigest,
      proposed != certificate.summary.lastBlock
    else { return }
    leave(for: view.next, because: .superseded, into: &effects)
  }

  /// Moves the window to a certified state. Requests that were proposed below it, but not decided
  /// here, may still have to be proposed.
  mutating func moveWindow(to certificate: CheckpointCertificate, into effects: inout Effects) {
    var requests: [Request] = []
    for raw in window.sequences where raw <= certificate.sequence.rawValue {
      let sequence = SequenceNumber(raw)
      guard !window[sequence].isDecided, let block = window[sequence].proposedBlock else {
        continue
      }
      requests += block.requests
    }
    if !requests.isEmpty { effects.append(.returned(requests)) }
    stable = certificate
    window.advance(to: certificate.sequence)
    window.trim(to: parameters.windowBytes / 2, executed: execution.executed)
  }

  /// Continues with everything that waited for the window to move.
  mutating func resumeAfterWindowMove(into effects: inout Effects) {
    dismissVerdicts(upTo: window.low, into: &effects)
    proposeAgain(into: &effects)
    advance(from: window.low.next, into: &effects)
    handleEarlyMessages(into: &effects)
  }

  /// This replica's state differs from the certified one. It no longer executes blocks or answers
  /// clients, and fetches the certified state.
  private mutating func diverged(
    at sequence: SequenceNumber, own: Digest, certified: Digest, into effects: inout Effects
  ) {
    guard execution.isTrusted else { return }
    effects.report(.diverged(sequence, own: own, certified: certified))
    distrustState(into: &effects)
  }

  /// A transfer in progress begins again, because it may rely on the own state.
  mutating func distrustState(into effects: inout Effects) {
    execution.isTrusted = false
    transfer.end()
    askForManifest(into: &effects)
  }

  // MARK: Epochs

  /// Starts a new epoch on top of the certified state.
  private mutating func beginEpoch(
    after certificate: CheckpointCertificate, members: Membership?, into effects: inout Effects
  ) {
    let next = certificate.summary.epoch
    guard next > current.epoch, let members = members ?? verifier.members(of: next) else { return }
    let change = EpochChange(certificate: certificate, members: members)
    verifier.learn(change)
    if lineage.last.map({ $0.certificate.summary.epoch < next }) ?? true {
      lineage.append(change)
      effects.append(.persist(.epoch(change)))
    }
    enter(next, members: change.members, into: &effects)
  }

  /// Enters an epoch at view 0, without votes and locks.
  mutating func enter(_ epoch: Epoch, members: Membership, into effects: inout Effects) {
    pacemaker.endView(of: currentLeader, isTimeout: false, among: self.members)
    if rejoining != nil { limitRejoiningToEpoch() }
    resetPeers(in: epoch, members: members)
    view = 0
    votedView = 0
    phase = .active
    openedBy = nil
    window.beginEpoch(size: parameters.window)
    transfer.forgetPeers()
    pacemaker.beginEpoch(of: members)
    beginTerm(into: &effects)
    // Messages that other members sent before this replica knew them are lost.
    sendStatus(into: &effects)
    effects.report(.enteredEpoch(current.epoch, current.members))
    effects.report(.enteredView(current.epoch, view, leader: currentLeader))
  }

  /// Resets everything that is stored by seat.
  mutating func resetPeers(in epoch: Epoch, members: Membership) {
    setEpoch(epoch, members: members)
    let count = members.count
    viewChanges = ViewChangeBook(peers: count)
    checkpoints.beginEpoch(peers: count)
    early = EarlyMessages(peers: count, parameters: parameters)
    allowances = PeerAllowances(peers: count + 1)
    standings = []
  }
}
