import Witan
import WitanProofs

/// Fees and deposits.
extension Draft {
  /// Burns a fee from the client's balance.
  mutating func charge(_ fee: Amount, in context: Context) throws(LedgerError) {
    try hold(fee, of: context.client)
    try release(fee, to: context.client, burning: fee)
  }

  mutating func charge(records count: Int, in context: Context) throws(LedgerError) {
    try charge(context.economy.fees.record.times(UInt64(count)), in: context)
  }

  private mutating func hold(_ amount: Amount, of key: PublicKey) throws(LedgerError) {
    guard amount > 0 else { return }
    var account = try account(key)
    var supply = try supply()
    account.balance = try account.balance.minus(amount)
    supply.held = try supply.held.plus(amount)
    try set(.account(key), .account(account))
    try set(.supply, .supply(supply))
  }

  /// Pays out held tokens, except for a part that is burnt.
  mutating func release(
    _ amount: Amount, to key: PublicKey, burning fee: Amount = 0
  ) throws(LedgerError) {
    guard amount > 0 else { return }
    var supply = try supply()
    supply.held = try supply.held.minus(amount)
    supply.burnt = try supply.burnt.plus(fee)
    try set(.supply, .supply(supply))
    try pay(try amount.minus(fee), to: key)
  }

  /// Creates or raises a deposit. Its record is permanent, as ``Ledger/isPaid(_:)`` requires.
  mutating func deposit(
    _ amount: Amount, for commitment: Digest, in context: Context
  ) throws(LedgerError) {
    let key = StateKey.deposit(context.client, commitment: commitment)
    var deposit =
      try record(key).deposit ?? Deposit(height: context.height, time: context.timestamp)
    guard !deposit.isUsed else { throw .depositUsed }
    deposit.amount = try deposit.amount.plus(amount)
    try charge(records: 1, in: context)
    try hold(amount, of: context.client)
    try set(key, .deposit(deposit))
  }

  /// Uses the client's deposit for an operation, and pays back what exceeds the required amount.
  /// Returns the deposit's block and time, and the amount that the caller must release: zero after
  /// the first use.
  mutating func useDeposit(
    for operation: LedgerOperation, in context: Context
  ) throws(LedgerError) -> (since: SequenceNumber, paidAt: Timestamp, held: Amount) {
    let required = operation.requiredDeposit(context.economy.fees)
    let key = StateKey.deposit(context.client, commitment: operation.commitment(by: context.client))
    let found = try record(key).deposit
    guard found?.amount ?? 0 >= required else { throw .noDeposit }
    guard var deposit = found, !deposit.isUsed else {
      return (found?.height ?? context.height, found?.time ?? context.timestamp, 0)
    }
    deposit.isUsed = true
    try set(key, .deposit(deposit))
    try release(try deposit.amount.minus(required), to: context.client)
    return (deposit.height, deposit.time, required)
  }
}

extension LedgerOperation {
  /// The deposit for the claims that replicas check before they admit the operation.
  func requiredDeposit(_ fees: Fees) -> Amount {
    claim.map { fees.deposit(for: [$0.claim]) } ?? 0
  }
}

extension Ledger {
  /// The deposit that must be executed before a client sends a claim, or a report that is to earn a
  /// bounty.
  public func deposit(for operation: LedgerOperation, by client: PublicKey) -> LedgerOperation {
    .deposit(
      commitment: operation.commitment(by: client), amount: operation.requiredDeposit(economy.fees))
  }

  /// Whether the client has paid for the work that its request causes.
  public func isPaid(_ request: Request) -> Bool {
    (try? application.isPaid(request, in: Snapshot(state))) ?? false
  }
}

extension Ledger.Rules {
  /// Whether the client has an account or is a validator, and has a deposit for each claim. The
  /// claim in a report needs none, because a validator must have voted for it.
  public func isPaid(_ request: Request, in state: Snapshot) throws -> Bool {
    let client = request.client
    if economy.fees.account > 0,
      try state[StateKey.account(client).row] ?? state[StateKey.validatorKey(client).row] == nil
    {
      return false
    }
    guard economy.fees.work > 0, let operations = try? Ledger.operations(of: request) else {
      return true
    }
    return try operations.allSatisfy { operation in
      if let vote = operation.falseVote { return try isOfValidator(vote, in: state) }
      let required = operation.requiredDeposit(economy.fees)
      guard required > 0 else { return true }
      let key = StateKey.deposit(client, commitment: operation.commitment(by: client))
      return try state[key.row].deposit?.amount ?? 0 >= required
    }
  }

  private func isOfValidator(_ vote: FalseVote, in state: Snapshot) throws -> Bool {
    guard let network, let key = try state[StateKey.validator(vote.culprit).row].validator?.key
    else { return false }
    return (try? vote.verifyVote(key: key, chain: network.genesis.digest, scheme: network.scheme))
      != nil
  }
}
