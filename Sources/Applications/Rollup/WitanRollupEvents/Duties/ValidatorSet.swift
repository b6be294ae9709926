import Witan
import WitanEvents

/// The streaks and rates of all validators, updated epoch by epoch.
struct ValidatorSet: Sendable {
  private struct Totals: Sendable {
    var proposedAt: Micros?
    var attestedAt: Micros?
    /// Missed since the validator was last active.
    var proposals: Int32 = 0
    var attestations: Int32 = 0
    /// Totals of the window.
    var proposalsDue: Int32 = 0
    var proposalsMissed: Int32 = 0
    var attestationsDue: Int32 = 0
    var attestationsMissed: Int32 = 0
    /// The index of the last miss since then; −1 for none.
    var last: Int32 = -1
    /// The times since its last valid proposal that it missed one, and then attested again.
    var lapses: Int32 = 0
    var lastMissedProposal: Inactivity.Miss?

    /// An outage is one lapse, however long it takes. A validator with several is online, but
    /// doesn't propose.
    var shirksProposals: Bool { lapses >= 3 }
  }

  private var totals: [Totals] = []
  /// All misses, each linked to the validator's previous one.
  private var misses: [(miss: Inactivity.Miss, before: Int32)] = []

  mutating func record(_ view: EpochView, _ epoch: EpochDuties, isInWindow: Bool) {
    for (seat, member) in view.members.enumerated() {
      let index = Int(member.validator.rawValue)
      while totals.count <= index { totals.append(Totals()) }
      if isInWindow {
        totals[index].proposalsDue += Int32(member.proposalsDue)
        totals[index].proposalsMissed += Int32(member.proposalsMissed)
        totals[index].attestationsDue += Int32(member.attestationsDue)
        totals[index].attestationsMissed += Int32(member.attestationsMissed)
      }
      for (position, slot) in epoch.slots.enumerated() {
        record(view.result(ofSeat: seat, inSlot: position), of: index, slot, view.observer)
      }
    }
  }

  /// A validator that misses one duty and fulfils another in the same slot is active.
  private mutating func record(
    _ result: DutyResult, of index: Int, _ slot: SlotDuties, _ observer: NodeID?
  ) {
    if result.contains(.proposed) { totals[index].proposedAt = slot.start }
    if result.contains(.attested) { totals[index].attestedAt = slot.start }
    if !result.isDisjoint(with: .activity) {
      if totals[index].proposals > 0 { totals[index].lapses += 1 }
      if result.contains(.proposed) { totals[index].lapses = 0 }
      totals[index].proposals = 0
      totals[index].attestations = 0
      totals[index].last = -1
      return
    }
    if result.contains(.missedProposal) {
      totals[index].proposals += 1
      let turn = Event(
        .proposerAssigned, at: slot.assignedAt, slot: slot.number, subject: slot.leader)
      add(.init(duty: .proposal, cause: turn), of: index)
      totals[index].lastMissedProposal = misses.last?.miss
    }
    if result.contains(.missedAttestation) {
      totals[index].attestations += 1
      add(.init(duty: .attestation, cause: slot.proposal(to: observer ?? .noNode)), of: index)
    }
  }

  private mutating func add(_ miss: Inactivity.Miss, of index: Int) {
    misses.append((miss, totals[index].last))
    totals[index].last = Int32(misses.count - 1)
  }

  /// Forgets all misses but each validator's last one, so that every entry keeps a reason.
  mutating func forgetMisses() {
    var kept: [(Inactivity.Miss, Int32)] = []
    for index in totals.indices where totals[index].last >= 0 {
      kept.append((misses[Int(totals[index].last)].miss, -1))
      totals[index].last = Int32(kept.count - 1)
    }
    misses = kept
  }

  func entries(_ validators: [ValidatorRecord]) -> [Inactivity.Entry] {
    var entries: [Inactivity.Entry] = []
    for (index, total) in totals.enumerated() where total.last >= 0 || total.shirksProposals {
      var why: [Inactivity.Miss] = []
      var next = total.last
      while next >= 0 {
        why.append(misses[Int(next)].miss)
        next = misses[Int(next)].before
      }
      if total.shirksProposals, total.proposals == 0, let miss = total.lastMissedProposal {
        why.append(miss)
      }
      entries.append(
        Inactivity.Entry(
          validator: NodeID(index), key: validators[index].key,
          lastBlockProposedAt: total.proposedAt, lastBlockAttestedAt: total.attestedAt,
          missedAttestationsStreak: Int(total.attestations),
          missedProposalsStreak: Int(total.proposals + (total.shirksProposals ? total.lapses : 0)),
          missedProposalsRate: Self.share(total.proposalsMissed, of: total.proposalsDue),
          missedAttestationsRate: Self.share(
            total.attestationsMissed, of: total.attestationsDue),
          joinedAt: validators[index].joinedAt, why: why.reversed()))
    }
    return entries.sorted {
      $0.streak == $1.streak ? $0.validator < $1.validator : $0.streak > $1.streak
    }
  }

  private static func share(_ part: Int32, of whole: Int32) -> Double {
    whole == 0 ? 0 : Double(part) / Double(whole)
  }
}

extension SlotDuties {
  /// The event by which the node learnt of the block.
  fileprivate func proposal(to observer: NodeID) -> Event {
    if author == observer {
      return Event(.blockProposed, at: proposedAt, slot: number, actor: author)
    }
    if let arrival = nodes.first?.arrival, arrival != Self.never {
      return Event(
        .blockReceived, at: start + Micros(UInt64(arrival)), slot: number, actor: author,
        subject: observer)
    }
    return Event(.pendingBlock, at: pendingAt ?? start, slot: number, actor: author)
  }
}
