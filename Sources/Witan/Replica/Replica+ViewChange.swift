import WitanCrypto

/// View changes: OSDI '99 §4.4 and §4.5.2, with a lock for every sequence (see `Selection`).
extension Replica {

  /// Leaves all views before `next`: this replica no longer sends or counts votes in them (F25),
  /// and sends its locks to all members. `suspicion` is nil if the leader's turn is over.
  mutating func leave(for next: View, because suspicion: Suspicion?, into effects: inout Effects) {
    guard next > view, let seat = current.seat else { return }
    if let suspicion {
      effects.report(.suspected(leader: currentLeader, asks: next, because: suspicion))
      pacemaker.noteFailedView(of: leader, wasHeard: isLeaderHeard)
    } else {
      effects.report(.turnEnded(leader: currentLeader, asks: next))
    }
    beginChange(to: next, into: &effects)
    timers.cancel(.viewChange)
    noteRoundProgress()
    let viewChange = seal(
      .viewChange, ViewChangeBody(stable: stable, locks: locks), view: next,
      sequence: stable?.sequence ?? 0)
    viewChanges.keep(viewChange, from: seat)
    effects.append(.persist(.leftView(viewChange)))
    effects.append(.sendDurably(.viewChange(viewChange), to: nil))
    viewChangesGathered(into: &effects)
  }

  /// Waits for the new-view of a later view. A decision, or a new-view whose view-changes are
  /// missing, proves that a quorum has left the earlier views. This replica must not vote in them
  /// any more, because a decision's lock belongs to the later view.
  mutating func waitFor(view later: View, into effects: inout Effects) {
    guard later > view else { return }
    beginChange(to: later, into: &effects)
    timers.set(.viewChange, at: now + pacemaker.patience)
  }

  private mutating func beginChange(to next: View, into effects: inout Effects) {
    view = next
    phase = .changingView
    awaited = nil
    requestedBlocks.removeAll()
    servedBlocks.removeAll()
    proposer.reset()
    dismissVerdicts(into: &effects)
    timers.cancel(.progress)
    timers.cancel(.propose)
  }

  /// Whether the leader of a failed view is known to be online: it asks for this view or a later
  /// one, or has begun to open it.
  private var isLeaderHeard: Bool {
    isLeader || awaited != nil || viewChanges[leader].map { $0.statement.view >= view } ?? false
  }

  /// The view-change that this replica sent for the view it waits for.
  @inline(__always)
  var ownViewChange: ViewChange? {
    guard phase == .changingView, let seat = current.seat, let sent = viewChanges[seat],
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
    let isAwaited = awaited?.take(viewChange) ?? false
    if !isRelayed {
      // A member that sends its view-changes to this replica, although it isn't their leader,
      // doesn't withhold them.
      if members.leader(of: statement.view) != current.seat { withholders.remove(seat) }
    } else if isAwaited {
      withholders.insert(seat)
    }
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
    pacemaker.noteViewChange(of: seat)
    checkForOmission(viewChange, seat: seat, into: &effects)
    checkForSecondProposal(viewChange, into: &effects)
    guard statement.view > view || (statement.view == view && phase == .changingView) else {
      if !isRelayed { showNewView(to: seat, into: &effects) }
      return .staleView
    }
    viewChanges.keep(viewChange, from: seat)
    if let certificate = viewChange.body.stable { learn(certificate, into: &effects) }
    // A leader that hands over would propose no more blocks in this view, and hasn't failed.
    let isHandOver = phase == .active && seat == leader && pacemaker.isTurnEnding(at: now)
    // Join immediately, without waiting for the own timer (F26).
    if let supported = viewChanges.supportedView(above: view, members: members) {
      leave(for: supported, because: isHandOver ? nil : .joined, into: &effects)
    } else if isHandOver {
      leave(for: viewAfter(view), because: nil, into: &effects)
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
  mutating func viewChangesGathered(isLate: Bool = false, into effects: inout Effects) {
    guard phase == .changingView else { return }
    if isLeader, quorum.isReached(by: viewChanges.power(for: view, members: members)) {
      openView(isLate: isLate, into: &effects)
    } else if timers[.viewChange] == nil,
      quorum.isReached(by: viewChanges.power(from: view, members: members))
    {
      timers.set(.viewChange, at: now + pacemaker.patience)
    }
  }

  mutating func viewNeverOpened(into effects: inout Effects) {
    guard phase == .changingView else { return }
    leave(for: viewAfter(view), because: .viewNeverOpened, into: &effects)
  }
}
