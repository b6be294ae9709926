import Witan
import WitanLedger

/// The validator registry.
extension ContractDraft {
  mutating func stake(
    _ amount: Amount, of key: PublicKey, from sender: PublicKey
  ) throws(ContractRefusal) {
    guard key == sender else { throw .notYourKey }
    guard try !has(.stake(key)) else { throw .stakedAlready }
    guard amount >= rules.minimumStake else { throw .belowMinimum }
    guard amount <= rules.maximumStake else { throw .aboveMaximum }
    var account = try account(sender)
    account.balance = try account.balance.taking(amount)
    try write(account, to: .account(sender))
    try write(
      StakeRecord(amount: amount, state: .queued, lastSeen: try epoch()), to: .stake(key))
    events.append(.staked(key, amount))
  }

  mutating func exitStake(of key: PublicKey, from sender: PublicKey) throws(ContractRefusal) {
    guard key == sender else { throw .notYourKey }
    guard let stake: StakeRecord = try read(.stake(key)) else { throw .notStaked }
    try leave(stake, of: key)
  }

  mutating func withdraw(_ key: PublicKey, from sender: PublicKey) throws(ContractRefusal) {
    guard key == sender else { throw .notYourKey }
    guard let stake: StakeRecord = try read(.stake(key)) else { throw .notStaked }
    guard case .leaving(let due) = stake.state, try epoch() >= due, try !isEntered(by: key),
      try !isCoordinating(key)
    else { throw .graceRunning }
    try erase(.stake(key), StakeRecord.self)
    try erase(.publications(key))
    try pay(stake.amount, to: key)
    events.append(.withdrawn(key, stake.amount))
  }

  mutating func addValidator(_ key: PublicKey, from sender: PublicKey) throws(ContractRefusal) {
    guard sender == RollupRules.governance else { throw .notGovernance }
    guard var stake: StakeRecord = try read(.stake(key)) else { throw .notStaked }
    switch stake.state {
    case .active: throw .activeAlready
    case .leaving: throw .leavingAlready
    case .queued: break
    }
    // The stake may have been slashed in the queue.
    guard stake.amount >= rules.minimumStake else { throw .belowMinimum }
    var registry = try registry()
    stake.state = .active(index: registry.active)
    // The next epoch's seed may be known already, and the key chosen to win with it.
    stake.firstEpoch = try epoch().advanced(by: 2)
    stake.lastSeen = try epoch()
    try write(stake, to: .stake(key))
    try write(StoredKey(key), to: .seat(registry.active))
    registry.active += 1
    try write(registry, to: .registry)
    events.append(.activated(key))
  }

  mutating func removeValidator(_ key: PublicKey, from sender: PublicKey) throws(ContractRefusal) {
    guard sender == RollupRules.governance else { throw .notGovernance }
    guard let stake: StakeRecord = try read(.stake(key)), case .active = stake.state else {
      throw .notActive
    }
    try leave(stake, of: key)
  }

  /// Deactivates a stake. It won't be drawn again, but stays in current committees until their
  /// epoch ends.
  mutating func leave(_ stake: StakeRecord, of key: PublicKey) throws(ContractRefusal) {
    var stake = stake
    switch stake.state {
    case .leaving: throw .leavingAlready
    case .queued: break
    case .active(let index): try removeSeat(index)
    }
    let due = try epoch().advanced(by: rules.graceEpochs)
    stake.state = .leaving(due: due)
    try write(stake, to: .stake(key))
    events.append(.left(key, due: due))
  }

  /// Fills the gap with the last validator, so that the list stays contiguous.
  private mutating func removeSeat(_ index: UInt64) throws(ContractRefusal) {
    var registry = try registry()
    let last = registry.active - 1
    if index != last {
      guard let moved: StoredKey = try read(.seat(last)),
        var stake: StakeRecord = try read(.stake(moved.key))
      else { throw .unreadable }
      stake.state = .active(index: index)
      try write(stake, to: .stake(moved.key))
      try write(moved, to: .seat(index))
    }
    try erase(.seat(last))
    registry.active = last
    try write(registry, to: .registry)
  }

  mutating func declarePresence(of sender: PublicKey) throws(ContractRefusal) {
    guard var stake: StakeRecord = try read(.stake(sender)), case .active = stake.state else {
      throw .notActive
    }
    stake.lastSeen = try epoch()
    try write(stake, to: .stake(sender))
    events.append(.present(sender))
  }
}

/// Committee selection, including the inactivity rule.
///
/// After `idleEpochs` whole epochs without an accepted block, the next committee is drawn only from
/// validators seen in those epochs: they declared themselves present or became active. If there are
/// none, it is drawn from all validators. The restriction remains, and other validators return by
/// declaring themselves present. A committee is never larger than its pool, so a single remaining
/// validator forms a committee whose own signature is enough. Epochs in which L1 had no block don't
/// count, because no validator could have declared presence.
extension ContractDraft {
  /// Draws the committee of the current epoch, unless it exists. Epochs without an L1 block get
  /// none, because no validator could have known it.
  mutating func drawCommittee(of epoch: Epoch) throws(ContractRefusal) {
    var head = try head()
    guard epoch >= head.nextEpoch else { return }
    // Validators couldn't declare presence in skipped epochs either.
    if epoch > head.nextEpoch { head.quietSince = epoch }
    let quiet = epoch.rawValue - min(epoch.rawValue, head.quietSince.rawValue)
    if quiet >= rules.idleEpochs {
      let since = Epoch(epoch.rawValue - rules.idleEpochs)
      if since > head.seenSince {
        head.seenSince = since
        events.append(.committeeNarrowed(since: since))
      }
    }
    let count = try registry().active
    var members = try drawn(epoch, from: count, seenSince: head.seenSince)
    if members.isEmpty { members = try drawn(epoch, from: count, seenSince: 0) }
    head.nextEpoch = epoch.next
    try write(head, to: .head)
    let committee = Committee(epoch: epoch, seed: try nextSeed().value, members: members)
    try write(NextSeed(value: SHA256.hash(committee.seedInput)), to: .seed)
    try write(committee, to: .committee(epoch))
    events.append(.committeeDrawn(epoch, size: members.count))
  }

  private mutating func drawn(
    _ epoch: Epoch, from count: UInt64, seenSince: Epoch
  ) throws(ContractRefusal) -> [PublicKey] {
    var lottery = Lottery(seed: try nextSeed().value, size: rules.committeeSize)
    for index in 0..<count {
      let key = try validator(at: index)
      guard let stake: StakeRecord = try peek(.stake(key)) else { throw .unreadable }
      if stake.lastSeen >= seenSince { lottery.add(rules.tickets(of: stake, in: epoch), of: key) }
    }
    // The best ticket gets the seat of the first slot. If slots began at any other rank, a
    // coalition could move its tickets into them by withdrawing better ones.
    let winners = lottery.winners
    let first = Int(rules.timetable.firstSlot(of: epoch).rawValue % UInt64(max(1, winners.count)))
    return Array(winners.suffix(first) + winners.dropLast(first))
  }

  private func validator(at index: UInt64) throws(ContractRefusal) -> PublicKey {
    guard let stored: StoredKey = try peek(.seat(index)) else { throw .unreadable }
    return stored.key
  }
}
