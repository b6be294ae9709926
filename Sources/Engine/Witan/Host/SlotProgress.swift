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
}

extension Replica {
  /// The slots after the stable checkpoint that have a block or a vote.
  package var slotProgress: [SlotProgress] {
    window.sequences.map { SequenceNumber($0) }.filter(window.contains).map(progressReport(at:))
      .filter { $0.block != nil || !$0.prepares.isEmpty || !$0.commits.isEmpty }
  }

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
      prepares: prepares.sorted(), commits: voters(slot.commits), lockedIn: slot.lock?.view)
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
