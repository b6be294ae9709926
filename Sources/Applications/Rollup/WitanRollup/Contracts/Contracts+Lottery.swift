import Witan

/// The lottery round of a slot.
///
/// ```
///   the slot before ─┬─ the slot ─┬─ 1 ─┬─ 2 ─┬─ … ─┬─ revealSlots ─┤ L1's next block settles it:
///    enter ──────────────────────▶│     │     │                     │ the leader revealed nothing: slashed
///    reveal ───────────────────────────────────────────────────────▶│ no block is pending: skipped
///                the leader's block ─▶  └ an uncle's ─▶ └ the next one's ─▶
/// ```
extension ContractDraft {
  mutating func enter(
    _ slot: SlotNumber, _ entry: Entry, from sender: PublicKey
  ) throws(ContractRefusal) {
    guard case .fernet(let uncles) = rules.proposerSelection else { throw .noLottery }
    let now = try self.slot()
    guard (now...now.next).contains(slot) else { throw .slotClosed }
    guard entry.sequencer == sender else { throw .notYourKey }
    guard let stake = tx[L1.stakes[sender]], case .active = stake.state else {
      throw .notActive
    }
    let epoch = rules.timetable.epoch(of: slot)
    guard let committee = tx[L1.committees[epoch]] else { throw .noCommittee }
    var round = tx[L1.rounds[slot]] ?? SlotRound()
    guard entry.ticket < rules.tickets(of: stake, in: epoch) else { throw .noTicket }
    guard !round.entries.contains(where: { $0.sequencer == sender && $0.ticket == entry.ticket })
    else { throw .enteredAlready }
    // Ignore an entry that can't win a place, before verifying its score.
    if round.entries.count > uncles, let last = round.entries.last, !entry.leads(last) { return }
    let question = SHA256.hash(entry.encoded + committee.randomness(of: slot))
    let isProved = network.scores.holds(question) {
      entry.isValid(for: slot, in: committee)
    }
    guard isProved else { throw .badScore }
    let index = round.entries.firstIndex { entry.leads($0) } ?? round.entries.count
    round.entries.insert(entry, at: index)
    if round.entries.count > uncles + 1 { round.entries.removeLast() }
    tx[L1.rounds[slot]] = round
    tx.emit(.entered(slot, sender))
  }

  /// Publishes a block. L1 can't judge its quality; that is up to the committee.
  mutating func reveal(
    _ header: RollupHeader, _ effects: [UInt8], from sender: PublicKey
  ) throws(ContractRefusal) {
    guard case .fernet = rules.proposerSelection else { throw .noLottery }
    guard var round = tx[L1.rounds[header.slot]],
      round.entries.contains(where: { $0.sequencer == sender })
    else { throw .notProposer }
    guard try slot() <= header.slot.advanced(by: rules.revealSlots) else { throw .roundOver }
    guard SHA256.hash(effects) == header.effects else { throw .otherEffects }
    try publish(header.encoded, from: sender)
    try publish(effects, from: sender)
    guard !round.revealed.contains(sender) else { return }
    round.revealed.append(sender)
    tx[L1.rounds[header.slot]] = round
    tx.emit(.revealed(header.slot, sender))
  }

  /// Checks that the sender can propose in a slot now: first the leader, then one more uncle per
  /// slot. With a lottery, the round must not be over.
  mutating func checkProposer(
    _ sender: PublicKey, to slot: SlotNumber, of committee: Committee
  ) throws(ContractRefusal) {
    let round = tx[L1.rounds[slot]]
    let proposers = rules.proposerSelection.proposers(
      of: slot, in: committee, entries: round?.entries ?? [])
    let now = try self.slot()
    guard let rank = proposers.firstIndex(of: sender), now > slot.advanced(by: UInt64(rank)) else {
      throw .notProposer
    }
    if case .fernet = rules.proposerSelection, now > slot.advanced(by: rules.revealSlots) {
      throw .roundOver
    }
  }

  /// Marks a slot as filled, and returns the uncles that stood ready but weren't needed.
  mutating func fill(
    _ slot: SlotNumber, by sender: PublicKey
  ) throws(ContractRefusal) -> [PublicKey] {
    guard var round = tx[L1.rounds[slot]] else { return [] }
    round.isFilled = true
    if !round.revealed.contains(sender) { round.revealed.append(sender) }
    tx[L1.rounds[slot]] = round
    let used = round.entries.firstIndex { $0.sequencer == sender }
    return round.entries.indices.dropFirst().filter { $0 != used }.map {
      round.entries[$0].sequencer
    }
  }

  /// Settles rounds whose deadlines have passed. L1 knows who entered and who revealed, so no
  /// accusation is needed. A leader isn't slashed if L1 had no block between the slot and the
  /// deadline.
  mutating func settleSlots(_ passed: Range<SlotNumber>) throws(ContractRefusal) {
    guard case .fernet = rules.proposerSelection else { return }
    for slot in unsettled(at: passed.lowerBound)
    where passed.contains(slot.advanced(by: rules.revealSlots)) {
      let round = tx[L1.rounds[slot]] ?? SlotRound()
      if slot < passed.lowerBound, let leader = round.entries.first?.sequencer,
        !round.revealed.contains(leader)
      {
        try slashStake(rules.silenceShare, of: leader, for: .silence)
      }
      if !round.isFilled { tx.emit(.slotSkipped(slot)) }
    }
  }

  /// Whether a key is still accountable for a slot that it entered.
  mutating func isEntered(by key: PublicKey) throws(ContractRefusal) -> Bool {
    guard case .fernet = rules.proposerSelection else { return false }
    for slot in unsettled(at: try self.slot()) {
      let round = tx[L1.rounds[slot]]
      if round?.entries.contains(where: { $0.sequencer == key }) ?? false { return true }
    }
    return false
  }

  /// The slots that can have entries now and whose rounds aren't settled.
  private func unsettled(at slot: SlotNumber) -> [SlotNumber] {
    let first = slot.rawValue - min(slot.rawValue, rules.revealSlots)
    return (first...slot.next.rawValue).map { SlotNumber($0) }
  }
}
