import Witan
import WitanLedger

/// The validator registry.
extension ContractDraft {
  mutating func stake(
    _ amount: Amount, of key: PublicKey, from sender: PublicKey
  ) throws {
    guard key == sender else { throw ContractError.notYourKey }
    guard try tx[L1.stakes[key]] == nil else { throw ContractError.stakedAlready }
    guard amount >= rules.minimumStake else { throw ContractError.belowMinimum }
    guard amount <= rules.maximumStake else { throw ContractError.aboveMaximum }
    var account = try account(sender)
    account.balance = try account.balance.taking(amount)
    try write(account, to: L1.accounts[sender])
    var registry = try registry()
    let id = ReplicaID(registry.stakes)
    registry.stakes &+= 1
    try tx.set(L1.registry, to: registry)
    try write(
      StakeRecord(amount: amount, state: .queued, lastSeen: try epoch(), id: id), to: L1.stakes[key]
    )
    try tx.emit(.staked(validator: key, amount: amount))
  }

  mutating func exitStake(of key: PublicKey, from sender: PublicKey) throws {
    guard key == sender else { throw ContractError.notYourKey }
    guard let stake = try tx[L1.stakes[key]] else { throw ContractError.notStaked }
    try leave(stake, of: key)
  }

  mutating func withdraw(_ key: PublicKey, from sender: PublicKey) throws {
    guard key == sender else { throw ContractError.notYourKey }
    guard let stake = try tx[L1.stakes[key]] else { throw ContractError.notStaked }
    guard case .leaving(let due) = stake.state, try epoch() >= due, try !hasUnverifiedBlock(key)
    else { throw ContractError.graceRunning }
    try write(nil, to: L1.stakes[key])
    try tx.delete(L1.publications[key])
    try tx.delete(L1.lastProposals[key])
    for (name, _) in try tx[L1.data[first: key], limit: Publications.limit] {
      try tx.delete(L1.data[name])
    }
    try pay(stake.amount, to: key)
    try tx.emit(.withdrawn(validator: key, amount: stake.amount))
  }

  mutating func addValidator(_ key: PublicKey, from sender: PublicKey) throws {
    guard sender == RollupRules.governance else { throw ContractError.notGovernance }
    guard var stake = try tx[L1.stakes[key]] else { throw ContractError.notStaked }
    switch stake.state {
    case .active: throw ContractError.activeAlready
    case .leaving: throw ContractError.leavingAlready
    case .queued: break
    }
    // The stake may have been slashed in the queue.
    guard stake.amount >= rules.minimumStake else { throw ContractError.belowMinimum }
    var registry = try registry()
    stake.state = .active(index: registry.active)
    // The next epoch's seed may be known already, and the key chosen to win with it.
    stake.firstEpoch = try epoch().advanced(by: 2)
    stake.lastSeen = try epoch()
    try write(stake, to: L1.stakes[key])
    try tx.set(L1.seats[registry.active], to: key)
    registry.active += 1
    try tx.set(L1.registry, to: registry)
    try tx.emit(.activated(validator: key))
  }

  mutating func removeValidator(_ key: PublicKey, from sender: PublicKey) throws {
    guard sender == RollupRules.governance else { throw ContractError.notGovernance }
    guard let stake = try tx[L1.stakes[key]], case .active = stake.state else {
      throw ContractError.notActive
    }
    try leave(stake, of: key)
  }

  /// Deactivates a stake. It won't be drawn again, but stays in current committees until their
  /// epoch ends.
  mutating func leave(_ stake: StakeRecord, of key: PublicKey) throws {
    var stake = stake
    switch stake.state {
    case .leaving: throw ContractError.leavingAlready
    case .queued: break
    case .active(let index): try removeSeat(index)
    }
    let due = try epoch().advanced(by: rules.graceEpochs)
    stake.state = .leaving(due: due)
    try write(stake, to: L1.stakes[key])
    try tx.emit(.left(validator: key, due: due))
  }

  /// Fills the gap with the last validator, so that the list stays contiguous.
  private mutating func removeSeat(_ index: UInt64) throws {
    var registry = try registry()
    let last = registry.active - 1
    if index != last {
      guard let moved = try tx[L1.seats[last]],
        var stake = try tx[L1.stakes[moved]]
      else { throw ContractError.unreadable }
      stake.state = .active(index: index)
      try write(stake, to: L1.stakes[moved])
      try tx.set(L1.seats[index], to: moved)
    }
    try tx.delete(L1.seats[last])
    registry.active = last
    try tx.set(L1.registry, to: registry)
  }

  /// An attestation may take until the end of the next epoch to arrive.
  mutating func attest(
    to tip: BlockNumber, _ archive: Digest, in slot: SlotNumber, from sender: PublicKey
  ) throws {
    guard var stake = try tx[L1.stakes[sender]], stake.isActive else {
      throw ContractError.notActive
    }
    let epoch = rules.timetable.epoch(of: slot)
    let head = try head()
    guard slot >= stake.attested.upperBound, try slot <= self.slot().next,
      try epoch.next >= self.epoch()
    else { throw ContractError.slotClosed }
    if (tip, archive) != (head.pending, head.archive) {
      guard let next = try tx[L1.blocks[tip.next]]?.header, next.previous == archive,
        rules.timetable.epoch(of: next.slot).next >= epoch
      else { throw ContractError.notOnTip }
    }
    stake.attested =
      (slot == stake.attested.upperBound ? stake.attested.lowerBound : slot)..<slot.next
    if slot.next.distance(after: stake.attested.lowerBound) >= RollupRules.presenceSlots {
      stake.lastSeen = try self.epoch()
      try tx.emit(.present(validator: sender))
    }
    try write(stake, to: L1.stakes[sender])
  }
}

/// Committee selection, including the inactivity rule.
///
/// After `idleEpochs` whole epochs without an accepted block, the next committee is drawn only from
/// validators seen in those epochs: they attested to the tip in successive slots, or became active.
/// If there are none, it is drawn from all validators. The restriction remains, and other
/// validators return by attesting to the tip. A committee is never larger than its pool, so a
/// single remaining validator forms a committee whose own signature is enough. Epochs in which L1
/// had no block don't count, because no validator could have attested.
extension ContractDraft {
  /// Draws the committee of the current epoch, unless it exists. Epochs without an L1 block get
  /// none, because no validator could have known it.
  mutating func drawCommittee(of epoch: Epoch) throws {
    var head = try head()
    guard epoch >= head.nextEpoch else { return }
    try slashWithheldContributions(in: head.nextEpoch.previous)
    // Validators couldn't attest in skipped epochs either.
    if epoch > head.nextEpoch { head.quietSince = epoch }
    let quiet = epoch.rawValue - min(epoch.rawValue, head.quietSince.rawValue)
    if quiet >= rules.idleEpochs {
      let since = Epoch(epoch.rawValue - rules.idleEpochs)
      if since > head.seenSince {
        head.seenSince = since
        try tx.emit(.committeeNarrowed(since: since))
      }
    }
    let count = try registry().active
    var members = try drawn(epoch, from: count, seenSince: head.seenSince)
    // Present validators may be unable to reach each other, or unwilling to.
    if quiet / 3 >= rules.idleEpochs { members = Array(members.prefix(1)) }
    if members.isEmpty { members = try drawn(epoch, from: count, seenSince: 0) }
    head.nextEpoch = epoch.next
    try tx.set(L1.head, to: head)
    let committee = Committee(epoch: epoch, seed: try nextSeed().value, members: members)
    try tx.set(L1.seed, to: NextSeed(value: SHA256.hash(committee.seedInput)))
    try tx.set(L1.committees[epoch], to: committee)
    try tx.emit(.committeeDrawn(epoch: epoch, size: members.count))
  }

  private mutating func drawn(
    _ epoch: Epoch, from count: UInt64, seenSince: Epoch
  ) throws -> [PublicKey] {
    var lottery = Lottery(seed: try nextSeed().value, size: rules.committeeSize)
    for index in 0..<count {
      let key = try validator(at: index)
      guard let stake = try tx[L1.stakes[key]] else { throw ContractError.unreadable }
      if stake.lastSeen >= seenSince { lottery.add(rules.tickets(of: stake, in: epoch), of: key) }
    }
    // The best ticket gets the seat of the first slot. If slots began at any other rank, a
    // coalition could move its tickets into them by withdrawing better ones.
    let winners = lottery.winners
    let first = Int(rules.timetable.firstSlot(of: epoch).rawValue % UInt64(max(1, winners.count)))
    return Array(winners.suffix(first) + winners.dropLast(first))
  }

  private func validator(at index: UInt64) throws -> PublicKey {
    guard let stored = try tx[L1.seats[index]] else { throw ContractError.unreadable }
    return stored
  }
}
