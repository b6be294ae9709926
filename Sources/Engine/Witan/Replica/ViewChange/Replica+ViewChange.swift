/// View changes: OSDI '99 §4.4 and §4.5.2, with a lock for every sequence (see `Selection`).
extension Replica {
  /// Leaves all views before `next`: this replica no longer sends or counts votes in them (F25),
  /// and sends its locks to all members. `suspicion` is nil if the leader's turn is over.
  mutating func leave(for next: View, because suspicion: Suspicion?, into effects: inout Effects) {
    guard next > view, let seat = ownSeat else { return }
    if let suspicion {
      effects.report(.suspected(leader: currentLeader, asks: next, because: suspicion))
    } else {
      effects.report(.turnEnded(leader: currentLeader, asks: next))
    }
    // A replica that joins others was usually about to time out itself.
    let waited = suspicion == nil ? 0 : now - (wait()?.since ?? now)
    let isTimeout = waited > pacemaker.viewTimeout / 2
    pacemaker.endView(of: currentLeader, isTimeout: isTimeout, among: members)
    endTerm(into: &effects)
    view = next
    phase = .changingView
    recordRoundProgress()
    let viewChange = seal(
      .viewChange, ViewChangeBody(stable: stable, locks: locks), view: next,
      sequence: stable?.sequence ?? 0)
    viewChanges.keep(viewChange, from: seat)
    effects.append(.persist(.leftView(viewChange)))
    effects.append(.send(.viewChange(viewChange), to: nil))
    viewChangesGathered(into: &effects)
  }

  /// Waits for the new-view of a later view. A decision, or a new-view whose view-changes are
  /// missing, proves that a quorum has left the earlier views. This replica must not vote in them
  /// any more, because a decision's lock belongs to the later view.
  mutating func waitFor(view later: View, into effects: inout Effects) {
    guard later > view else { return }
    endTerm(into: &effects)
    view = later
    phase = .changingView
    viewChanges.openingSince = now
  }

  /// Resets everything that belongs to a view, except for its votes.
  mutating func endTerm(into effects: inout Effects) {
    viewChanges.endView()
    proposer.reset()
    dismissVerdicts(into: &effects)
    for timer in [Timer.progress, .viewChange, .turn, .propose] { timers.cancel(timer) }
  }

  /// The view-change that this replica sent for the view it waits for.
  @inline(__always)
  var ownViewChange: ViewChange? {
    guard phase == .changingView, let seat = ownSeat, let sent = viewChanges[seat],
      sent.statement.view == view
    else { return nil }
    return sent
  }

  /// This replica's locks above the stable checkpoint, up to the first slot without one. Replicas
  /// prepare in order, so that every slot up to one where this replica committed has a lock. A lock
  /// needn't follow the one below it, which a later view may have superseded: `Selection` decides
  /// what is proposed again.
  var locks: [Lock] {
    var locks: [Lock] = []
    for raw in window.sequences {
      let sequence = SequenceNumber(raw)
      guard window.contains(sequence), let lock = window[sequence].lock else { break }
      locks.append(lock)
    }
    return locks
  }

  // MARK: Gathering view-changes

  mutating func receive(
    _ viewChange: ViewChange, seat: Seat, isRelayed: Bool, into effects: inout Effects
  ) -> Rejection? {
    let statement = viewChange.statement
    if let fault = wrongEpoch(statement.epoch) { return fault }
    // A new-view may name a view-change that its signer has since replaced by one for a later view.
    let isAwaited = viewChanges.awaited?.add(viewChange) ?? false
    let rejection = gather(viewChange, seat: seat, isRelayed: isRelayed, into: &effects)
    guard isAwaited else { return rejection }
    enterIfWhole(into: &effects)
    return rejection == .equivocation ? rejection : nil
  }

  private mutating func gather(
    _ viewChange: ViewChange, seat: Seat, isRelayed: Bool, into effects: inout Effects
  ) -> Rejection? {
    let statement = viewChange.statement
    checkForConflict(viewChange.signed, into: &effects)
    if let known = viewChanges[seat], known.statement.view >= statement.view {
      guard known.statement.view == statement.view else { return .staleView }
      guard known.statement.digest != statement.digest else {
        if !isRelayed { showNewView(to: seat, into: &effects) }
        return .duplicate
      }
      return .equivocation
    }
    checkForOmission(viewChange, seat: seat, into: &effects)
    checkForSecondProposal(viewChange, into: &effects)
    guard statement.view > view || (statement.view == view && phase == .changingView) else {
      if !isRelayed { showNewView(to: seat, into: &effects) }
      return .staleView
    }
    viewChanges.keep(viewChange, from: seat)
    // This replica is past the beginning of its epoch, whose signatures weren't checked.
    if let stable = viewChange.body.stable, !stable.endsEpoch { learn(stable, into: &effects) }
    // Join immediately, without waiting for the own timer (F26). A leader that has left proposes
    // nothing more. Late in the turn, the others' turn has merely ended a moment earlier.
    let isLeaderGone = phase == .active && seat == leader
    if let next = viewChanges.supportedView(above: view, members: members)
      ?? (isLeaderGone ? view.next : nil)
    {
      let isTurnOver = phase == .active && (isLeaderGone || pacemaker.isTurnEnding)
      leave(for: next, because: isTurnOver ? nil : .joined, into: &effects)
    } else {
      viewChangesGathered(into: &effects)
    }
    return nil
  }

  /// A view-change for an open view is late, or the new-view was lost. Only the leader sends the
  /// new-view again without being asked: other replicas may have asked for this view-change
  /// themselves.
  private mutating func showNewView(to seat: Seat, into effects: inout Effects) {
    if phase == .active, isLeader { repeatNewView(to: seat, into: &effects) }
  }

  /// With a quorum's view-changes, the new leader opens the view.
  ///
  /// Backups start the timer for it when a quorum has left the earlier views. An earlier start
  /// would leave slow replicas behind (OSDI '99 §4.5.2, F22). View-changes for later views count as
  /// well: their senders may never repeat the one for this view.
  mutating func viewChangesGathered(into effects: inout Effects) {
    guard phase == .changingView else { return }
    if viewChanges.openingSince == nil,
      quorum.isReached(by: viewChanges.power(from: view, members: members))
    {
      viewChanges.openingSince = now
    }
    if isLeader, quorum.isReached(by: viewChanges.power(for: view, members: members)) {
      openView(into: &effects)
    }
  }
}
