import Witan

/// Proof bonds of an epoch.
///
/// ```
///   ├─ the epoch ─┬─ bonds.slots ─┬─ bonds.proofSlots ─┤ L1's next block settles it:
///    postBond ───────────────────▶│                    │ proven: the bond is returned
///                 └ only its prover can prove ────────▶│ not proven: bond burnt, open race
///                                 └ no bond: coordinator slashed, open race
/// ```
extension ContractDraft {
  mutating func postBond(for epoch: Epoch, from sender: PublicKey) throws(ContractRefusal) {
    guard let bonds = rules.bonds else { throw .noBonds }
    let end = rules.timetable.lastSlot(of: epoch).advanced(by: bonds.slots)
    guard tx[L1.committees[epoch]] != nil, try slot() <= end else { throw .bondsClosed }
    guard tx[L1.bonds[epoch]] == nil else { throw .bondPosted }
    var account = try account(sender)
    account.balance = try account.balance.taking(bonds.amount)
    write(account, to: L1.accounts[sender])
    write(EpochBond(prover: sender, amount: bonds.amount), to: L1.bonds[epoch])
    tx.emit(.bondPosted(epoch, sender, bonds.amount))
  }

  /// The active bond of an epoch, if any.
  func bond(of epoch: Epoch) throws(ContractRefusal) -> EpochBond? {
    guard rules.bonds != nil else { return nil }
    return tx[L1.bonds[epoch]]
  }

  /// Whether a bond can still be posted for an epoch, or has been posted and is active.
  mutating func awaitsProver(_ epoch: Epoch) throws(ContractRefusal) -> Bool {
    guard let bonds = rules.bonds else { return false }
    let end = rules.timetable.lastSlot(of: epoch).advanced(by: bonds.slots)
    if try slot() <= end { return true }
    return tx[L1.bonds[epoch]] != nil
  }

  /// Whether a key coordinates an epoch for which a bond can still be posted. The coordinator is
  /// slashed if none is.
  mutating func isCoordinating(_ key: PublicKey) throws(ContractRefusal) -> Bool {
    guard let bonds = rules.bonds else { return false }
    let table = rules.timetable
    let now = try slot()
    let first = table.epoch(of: SlotNumber(now.rawValue - min(now.rawValue, bonds.slots)))
    for number in first.rawValue...table.epoch(of: now).rawValue {
      if try coordinators(of: Epoch(number)).first == key { return true }
    }
    return false
  }

  /// Whether any prover can prove an epoch.
  mutating func isRace(for epoch: Epoch) throws(ContractRefusal) -> Bool {
    guard let bonds = rules.bonds, bonds.isRace else { return false }
    return try !awaitsProver(epoch)
  }

  /// Settles epochs whose deadlines have passed.
  mutating func settleEpochs(_ passed: Range<SlotNumber>) throws(ContractRefusal) {
    guard let bonds = rules.bonds else { return }
    let past = passed.lowerBound
    let span = bonds.slots + bonds.proofSlots
    let first = rules.timetable.epoch(of: SlotNumber(past.rawValue - min(past.rawValue, span)))
    for number in first.rawValue...rules.timetable.epoch(of: past).rawValue {
      let epoch = Epoch(number)
      let end = rules.timetable.lastSlot(of: epoch)
      let close = end.advanced(by: bonds.slots)
      if passed.contains(close) { try closeBonds(of: epoch, wasOver: end < past) }
      if passed.contains(end.advanced(by: span)) { try settleBond(of: epoch, wasDue: close < past) }
    }
  }

  /// Ends the bonding period. A prover's obligations are now fixed; without a prover, the
  /// coordinator is slashed, unless L1 had no block after the epoch in which a bond could have been
  /// posted.
  private mutating func closeBonds(of epoch: Epoch, wasOver: Bool) throws(ContractRefusal) {
    let due = try lastUnproven(of: epoch)
    if var bond = tx[L1.bonds[epoch]] {
      bond.due = due ?? 0
      write(bond, to: L1.bonds[epoch])
    } else if due != nil {
      if wasOver, let coordinator = try coordinators(of: epoch).first {
        try slashStake(rules.bonds?.coordinatorShare ?? 0, of: coordinator, for: .noProver)
      }
      try openRace(for: epoch)
    }
  }

  /// The last block of an epoch, if it isn't proven yet.
  private mutating func lastUnproven(of epoch: Epoch) throws(ContractRefusal) -> BlockNumber? {
    let head = try head()
    var number = head.pending
    while number > head.proven, let block = tx[L1.blocks[number]] {
      let own = rules.timetable.epoch(of: block.header.slot)
      if own <= epoch { return own == epoch ? number : nil }
      number = number.previous
    }
    return nil
  }

  /// Ends the proving period. The bond is burnt only if L1 had a block between the bonding period
  /// and the deadline; otherwise the prover had no chance to submit a proof.
  private mutating func settleBond(of epoch: Epoch, wasDue: Bool) throws(ContractRefusal) {
    guard let bond = tx[L1.bonds[epoch]] else { return }
    write(nil, to: L1.bonds[epoch])
    let isProven = try head().proven >= min(bond.due, head().pending)
    if isProven || !wasDue {
      try pay(bond.amount, to: bond.prover)
      tx.emit(.bondReturned(epoch, bond.prover, bond.amount))
    } else {
      try burn(bond.amount)
      tx.emit(.slashed(bond.prover, bond.amount, .noProof))
    }
    if !isProven { try openRace(for: epoch) }
  }

  private mutating func openRace(for epoch: Epoch) throws(ContractRefusal) {
    if try isRace(for: epoch) { tx.emit(.raceOpened(epoch)) }
  }
}
