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

  public init(_ genesis: RollupGenesis, scheme: SignatureScheme) throws(ContractError) {
    rules = try genesis.rules()
    chain = genesis.chain
    self.scheme = scheme
    var owner = Account()
    owner.balance = RollupGenesis.deposits
    try? accounts.set(genesis.owner.bytes, to: owner.encoded)
  }

  public var number: BlockNumber { header?.number ?? 0 }
  public var archive: Digest { header?.archive ?? .zero }
  public var root: Digest { (try? accounts.root) ?? .zero }

  var payments: PaymentRules { PaymentRules(rules: rules, chain: chain, scheme: scheme) }

  public subscript(key: PublicKey) -> Account { (try? accounts.account(of: key)) ?? Account() }

  /// The sender's balance after the amount and the fee.
  func balance(after transaction: RollupTransaction) throws(LedgerError) -> Amount {
    try self[transaction.sender].balance.minus(transaction.amount).minus(rules.transactionFee)
  }

  /// The state after a block with the valid ones of these transactions.
  func executing(_ candidates: [RollupTransaction], in slot: SlotNumber) -> WorldState {
    var next = self
    next.transactions = []
    for transaction in candidates where next.transactions.count < rules.transactionLimit {
      guard (try? payments.apply(transaction, to: &next.accounts)) == true else { continue }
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

  /// The state after the transactions of the next pending block. Its header differs if that block
  /// is invalid.
  func executing(_ block: PendingBlock) -> WorldState {
    executing(RollupTransaction.all(in: block.effects), in: block.header.slot)
  }

  /// The parts with which L1 can tell whether the next pending block is valid.
  func proof(of block: PendingBlock) -> [ProofPart] {
    let all = payments.transactions(of: block) ?? []
    var parts: [ProofPart] = []
    var state: StateMap? = accounts
    var range = all.indices
    while let before = state,
      let (after, pages) = try? before.proving({ try payments.applying(all[range], to: $0) })
    {
      let witness = pages.encoded
      guard witness.count <= ProofPart.byteLimit || range.count <= 1 else {
        range = range.prefix(range.count / 2)
        continue
      }
      parts.append(ProofPart(block: block.header.number, transactions: range, witness: witness))
      state = range.upperBound < all.count ? after : nil
      range = (range.upperBound..<all.count).prefix(range.count)
    }
    return parts
  }

  // MARK: Saving

  func save(to writer: inout ByteWriter) {
    writer.write(chain)
    writer.write(header)
    var entries = accounts.entries()
    while let entry = try? entries.next() {
      writer.write(bytes: entry.key)
      writer.write(bytes: entry.value)
    }
  }

  /// Reads all remaining bytes. Throws unless the accounts have the root that their header names.
  mutating func restore(from reader: inout ByteReader) throws {
    guard try reader.readFixed() == chain else {
      throw FormatError.invalid("rollup of a saved state")
    }
    header = try reader.readOptional("header")
    accounts = StateMap()
    while reader.remaining > 0 {
      try accounts.set(
        reader.readBytes("key", limit: 32), to: reader.readBytes("account", limit: 16))
    }
    try accounts.commit()
    guard root == header?.stateRoot else { throw FormatError.invalid("root of a saved state") }
  }
}
