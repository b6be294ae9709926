/// How far a replica has come with one sequence number, for people who inspect it.
package struct SlotProgress: Sendable {
  package enum Stage: String, Sendable {
    case open, proposed, refused, prepared, decided, executed
  }

  package let sequence: SequenceNumber
  package let stage: Stage
  /// The decided or proposed block, or else the one that the replica is locked on.
  package let block: Digest?
  /// The voters of the present view. The leader's proposal counts as its prepare.
  package let prepares: [ReplicaID]
  package let commits: [ReplicaID]
  package let lockedIn: View?
  /// Whether the replica has only the header of the proposed block.
  package let lacksBlock: Bool
}

extension Replica {
  /// The slots after the stable checkpoint that have a block or a vote.
  package var slotProgress: [SlotProgress] {
    window.sequences.map { SequenceNumber($0) }.filter(window.contains).map(progressReport(at:))
      .filter { $0.block != nil || !$0.prepares.isEmpty || !$0.commits.isEmpty }
  }

  /// The view for which each member has last asked, as far as this replica has heard.
  package var askedViews: [(member: ReplicaID, view: View)] {
    members.members.indices.compactMap { viewChanges[Seat($0)] }
      .map { ($0.signer, $0.statement.view) }
  }

  /// The number of view-changes that a received new-view names, and that this replica lacks.
  package var missingViewChanges: Int { viewChanges.awaited?.missingCount ?? 0 }

  private func progressReport(at sequence: SequenceNumber) -> SlotProgress {
    let slot = window[sequence]
    let block = slot.decidedDigest ?? slot.proposedDigest ?? slot.lockDigest
    func voters(_ tally: VoteTally) -> [ReplicaID] {
      tally.seats.filter { block == nil || tally.vote(of: $0)?.digest == block }
        .map { members[$0].id }
    }
    var prepares = voters(slot.prepares)
    if block != nil, slot.proposedDigest == block {
      prepares.append(members[members.leader(of: votedView)].id)
    }
    return SlotProgress(
      sequence: sequence, stage: sequence <= executed ? .executed : slot.stage, block: block,
      prepares: prepares.sorted(), commits: voters(slot.commits), lockedIn: slot.lock?.view,
      lacksBlock: slot.proposal != nil && slot.proposedBlock == nil)
  }
}

extension Slot {
  fileprivate var stage: SlotProgress.Stage {
    if isDecided { return .decided }
    if isPrepared { return .prepared }
    guard let state else { return .open }
    return state == .invalid ? .refused : .proposed
  }
}
