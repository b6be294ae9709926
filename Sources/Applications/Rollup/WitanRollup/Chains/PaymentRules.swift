import Witan
import WitanLedger

/// Executes the rollup's transactions. Validators run it on the whole state, and L1 on a witness.
struct PaymentRules: Sendable {
  let rules: RollupRules
  let chain: Digest
  let scheme: SignatureScheme

  /// Nil unless the header has the right number of transactions, and their fees.
  func transactions(of block: PendingBlock) -> [RollupTransaction]? {
    let count = block.header.transactions
    let all = RollupTransaction.all(in: block.effects)
    let isRight =
      count <= rules.transactionLimit && all.count == count
      && block.effects.count == all.count * RollupTransaction.size
      && block.header.fees == rules.transactionFee.times(UInt64(count))
    return isRight ? all : nil
  }

  /// Returns false, and changes nothing, if the transaction is invalid. Throws if a page is
  /// missing.
  func apply(
    _ transaction: RollupTransaction, to accounts: inout StateMap
  ) throws(StateError) -> Bool {
    var sender = try accounts.account(of: transaction.sender)
    guard sender.nonce == transaction.nonce,
      let rest = try? sender.balance.minus(transaction.amount).minus(rules.transactionFee),
      transaction.isSigned(for: chain, scheme)
    else { return false }
    sender.balance = rest
    sender.nonce += 1
    try accounts.set(transaction.sender.bytes, to: sender.encoded)
    var receiver = try accounts.account(of: transaction.receiver)
    receiver.balance = Amount(receiver.balance.units + transaction.amount.units)
    try accounts.set(transaction.receiver.bytes, to: receiver.encoded)
    return true
  }

  /// The hashed accounts after some transactions, or nil if one is invalid.
  func applying(
    _ transactions: ArraySlice<RollupTransaction>, to accounts: StateMap
  ) throws(StateError) -> StateMap? {
    var next = accounts
    for transaction in transactions where try !apply(transaction, to: &next) { return nil }
    try next.commit()
    return next
  }
}

extension StateMap {
  func account(of key: PublicKey) throws(StateError) -> Account {
    try value(of: key.bytes).flatMap { try? Account(decoding: $0) } ?? Account()
  }
}
