import Witan
import WitanLedger

/// The rollup's accounts after a block, as a value with cheap copies.
public struct WorldState: Sendable {
  /// The last block; nil before the first.
  public internal(set) var header: RollupHeader?
  /// The transactions that it executed.
  public private(set) var transactions: [RollupTransaction] = []
  public let rules: RollupRules
  let chain: Digest
  let scheme: SignatureScheme
  private var accounts = StateMap()

  public init(_ genesis: RollupGenesis, scheme: SignatureScheme) throws(ContractRefusal) {
    rules = try genesis.rules()
    chain = genesis.chain
    self.scheme = scheme
    self[genesis.owner].balance = RollupGenesis.deposits
  }

  public var number: BlockNumber { header?.number ?? 0 }
  public var archive: Digest { header?.archive ?? .zero }
  public var root: Digest { (try? accounts.root) ?? .zero }

  public private(set) subscript(key: PublicKey) -> Account {
    get { (try? accounts.value(of: key.bytes).map { try Account(decoding: $0) }) ?? Account() }
    set { try? accounts.set(key.bytes, to: newValue.encoded) }
  }

  /// The sender's balance after the amount and the fee.
  func balance(after transaction: RollupTransaction) throws(LedgerRefusal) -> Amount {
    try self[transaction.sender].balance.minus(transaction.amount).minus(rules.transactionFee)
  }

  /// The state after a block with the valid ones of these transactions. Proposers, attesters and followers of L1
  /// all use this, so that not even a faulty committee can spend an account's tokens.
  func executing(_ candidates: [RollupTransaction], in slot: SlotNumber) -> WorldState {
    var next = self
    next.transactions = []
    for transaction in candidates where next.transactions.count < rules.transactionLimit {
      guard next[transaction.sender].nonce == transaction.nonce,
        let rest = try? next.balance(after: transaction),
        transaction.isSigned(for: chain, scheme)
      else { continue }
      next[transaction.sender].balance = rest
      next[transaction.sender].nonce += 1
      next[transaction.receiver].balance = Amount(
        next[transaction.receiver].balance.units + transaction.amount.units)
      next.transactions.append(transaction)
    }
    try? next.accounts.commit()
    let value = header?.valueAfter ?? RollupGenesis.deposits
    let count = next.transactions.count
    let fees = min(value, rules.transactionFee.times(UInt64(count)))
    next.header = RollupHeader(
      number: number.next, slot: slot, previous: archive, stateRoot: next.root,
      effects: SHA256.hash(next.transactions.flatMap(\.encoded)), transactions: UInt32(count),
      fees: fees,
      valueBefore: value, valueAfter: Amount(value.units - fees.units))
    return next
  }
}
