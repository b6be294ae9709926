import Witan
import WitanLedger

/// Rewards.
extension ContractDraft {
  /// Pays a reward, limited by the available funds.
  mutating func reward(
    _ amount: Amount, to key: PublicKey, for merit: ContractEvent.RewardReason
  ) throws {
    var treasury = try treasury()
    let paid = min(amount, treasury.rewards)
    guard paid > 0 else { return }
    treasury.rewards = try treasury.rewards.taking(paid)
    try write(treasury, to: L1.treasury)
    try credit(paid, to: key)
    try tx.emit(.rewarded(validator: key, amount: paid, reason: merit))
  }

  mutating func payFees(_ fees: Amount, to key: PublicKey) throws {
    guard fees > 0 else { return }
    var treasury = try treasury()
    treasury.deposits = try treasury.deposits.taking(fees)
    try write(treasury, to: L1.treasury)
    try credit(fees, to: key)
    try tx.emit(.rewarded(validator: key, amount: fees, reason: .fees))
  }

  mutating func allocateRewards(
    _ amount: Amount, to key: PublicKey, from sender: PublicKey
  ) throws {
    guard sender == RollupRules.governance else { throw ContractError.notGovernance }
    var treasury = try treasury()
    treasury.free = try treasury.free.taking(amount)
    if key == RollupRules.rollup { treasury.rewards = try treasury.rewards.adding(amount) }
    try write(treasury, to: L1.treasury)
    if key != RollupRules.rollup { try credit(amount, to: key) }
    try tx.emit(.allocated(account: key, amount: amount))
  }

  mutating func pullRewards(to sender: PublicKey) throws {
    var account = try account(sender)
    let amount = account.claimable
    guard amount > 0 else { throw ContractError.nothingToPull }
    account.claimable = 0
    account.balance = try account.balance.adding(amount)
    try write(account, to: L1.accounts[sender])
    try tx.emit(.pulled(account: sender, amount: amount))
  }
}

/// Slashing, by the slasher's key or by the contracts themselves.
extension ContractDraft {
  mutating func slash(_ keys: [PublicKey], from sender: PublicKey) throws {
    guard sender == rules.slasher else { throw ContractError.notSlasher }
    guard !keys.isEmpty else { throw ContractError.emptyList }
    guard Set(keys).count == keys.count else { throw ContractError.duplicateKey }
    for key in keys { try slashStake(rules.slashShare, of: key, for: .named) }
  }

  /// Burns a share of a stake. If the slasher named it, its block was invalid, or the rest is below
  /// the minimum and can't be topped up, the validator leaves. Withdrawn stakes are skipped, so
  /// that the other validators on a list are still slashed.
  mutating func slashStake(
    _ share: UInt64, of key: PublicKey, for offence: ContractEvent.Offence,
    atLeast least: Amount = 0
  ) throws {
    guard var stake = try tx[L1.stakes[key]] else { return }
    let taken = max(stake.amount.share(share, of: 10_000), min(stake.amount, least))
    stake.amount = try stake.amount.taking(taken)
    try write(stake, to: L1.stakes[key])
    try burn(taken)
    try tx.emit(.slashed(validator: key, amount: taken, offence: offence))
    if offence == .named || offence == .invalidBlock, stake.isActive {
      return try leave(stake, of: key)
    }
    guard case .active = stake.state, stake.amount < rules.minimumStake else { return }
    try topUp(&stake, of: key)
    if stake.amount < rules.minimumStake { try leave(stake, of: key) }
  }

  /// Tops up a stake below the minimum from the validator's rewards, then from its balance. If they
  /// aren't sufficient, they remain untouched.
  private mutating func topUp(
    _ stake: inout StakeRecord, of key: PublicKey
  ) throws {
    var account = try account(key)
    let means = try account.claimable.adding(account.balance)
    let missing = try rules.minimumStake.taking(stake.amount)
    guard means >= missing else { return }
    let paid = try missing.adding(min(rules.spareStake, try means.taking(missing)))
    let earned = min(paid, account.claimable)
    account.claimable = try account.claimable.taking(earned)
    account.balance = try account.balance.taking(try paid.taking(earned))
    stake.amount = try stake.amount.adding(paid)
    try write(account, to: L1.accounts[key])
    try write(stake, to: L1.stakes[key])
    try tx.emit(.toppedUp(validator: key, amount: paid))
  }

  mutating func burn(_ amount: Amount) throws {
    var treasury = try treasury()
    treasury.burnt = try treasury.burnt.adding(amount)
    try write(treasury, to: L1.treasury)
  }
}
