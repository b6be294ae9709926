import WitanCrypto

/// Suspecting leaders, and ending their turns.
///
/// A leader is suspected when no block was executed for the length of the patience although it had
/// something to propose, or had proposed it. This doesn't detect a leader that stays just below the
/// time-out, ignores some clients, or stops the timestamps of its blocks. But turns are limited and
/// proportional to voting power: faulty members can slow a network down, or delay a request, only
/// until their turns are over.
extension Replica {
  /// The host has updated its count of waiting requests.
  mutating func note(_ demand: Demand) {
    if demand.isOverdue, !proposer.demand.isOverdue { overdueSince = now }
    proposer.demand = demand
  }

  /// The time since which this replica has waited for the leader or for the agreement on its next
  /// block, and the maximum.
  private mutating func wait() -> (since: Micros, limit: Micros)? {
    let next = max(window.low, execution.executed).next
    if window.contains(next), !window[next].isDecided, let proposal = window[next].proposal {
      // A leader doesn't know how long other replicas need to validate its block, nor a replica how
      // long its own application still needs.
      let look = isLeader || proposal.state == .asked ? parameters.patience : proposal.look
      return (
        max(pacemaker.progressAt, proposal.acceptedAt), pacemaker.patience + pacemaker.grant(look)
      )
    }
    // A replica that is behind doesn't know what the leader has proposed. While a block is
    // executed, the leader may have proposed the requests already.
    guard proposer.demand.isOverdue, !isLeader, !isBehind, execution.inFlight == nil,
      nextPlace != nil
    else { return nil }
    return (
      max(pacemaker.progressAt, overdueSince),
      pacemaker.patience + pacemaker.grant(proposer.demand.look)
    )
  }

  /// Starts the progress timer while something waits. It is checked when it fires, so that it
  /// needn't be reset with every input. A replica without a seat can't suspect a leader.
  mutating func watchLeader() {
    guard phase == .active, current.seat != nil, timers[.progress] == nil, let wait = wait()
    else { return }
    timers.set(.progress, at: max(wait.since + wait.limit, now + 1))
  }

  /// Cancels the timer if it runs for longer than the present patience: it may have been set while
  /// the application validated a block, or after failed views.
  mutating func shortenWatch() {
    if let due = timers[.progress], due > now + pacemaker.patience { timers.cancel(.progress) }
  }

  mutating func checkProgress(into effects: inout Effects) {
    guard phase == .active, let wait = wait(), now - wait.since >= wait.limit else { return }
    suspect(.noProgress(waited: now - wait.since), into: &effects)
  }

  /// Asks for another leader, unless a view change is already in progress.
  mutating func suspect(_ suspicion: Suspicion, into effects: inout Effects) {
    guard phase == .active, current.seat != nil else { return }
    leave(for: viewAfter(view), because: suspicion, into: &effects)
  }

  /// Asks for the next leader when the present one's turn is over.
  mutating func endTurn(isCheckpoint: Bool, into effects: inout Effects) {
    guard phase == .active, current.seat != nil,
      pacemaker.isTurnOver(at: now, isCheckpoint: isCheckpoint)
    else { return }
    let next = viewAfter(view)
    guard members.leader(of: next) != leader else { return pacemaker.beginTerm(at: now) }
    leave(for: next, because: nil, into: &effects)
  }

  /// Ends this leader's turn early, if a block is late and a member has left the view. The others
  /// may then need the votes of faulty members, who could delay every block by almost the patience.
  /// A member leaves alone if its turns or its patience are shorter, which a faulty leader can cause.
  mutating func handOverIfDeserted(into effects: inout Effects) {
    guard phase == .active, isLeader, pacemaker.mayHandOver(at: now),
      viewChanges.power(from: view.next, members: members) > 0
    else { return }
    let next = viewAfter(view)
    if members.leader(of: next) != leader { leave(for: next, because: nil, into: &effects) }
  }

  /// The view to ask for after `view`: the next one whose leader is neither convicted nor silent
  /// since it should have led. If these members have more than f voting power, some of them are
  /// merely disconnected from this replica, and none is skipped.
  func viewAfter(_ view: View) -> View {
    var passedOver = pacemaker.absent
    for (index, member) in members.members.enumerated() where evidence.convicts(member.key) {
      passedOver.insert(Seat(index))
    }
    var next = view.next
    guard !quorum.includesCorrect(members.power(of: passedOver)) else { return next }
    while passedOver.contains(members.leader(of: next)), next.next > next { next = next.next }
    return next
  }
}
