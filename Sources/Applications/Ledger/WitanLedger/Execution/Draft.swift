import Witan

/// The changes of one operation, which must not change the total value.
struct Draft {
  private struct Entry {
    let key: StateKey
    let before: Record?
    var now: Record?
  }

  private let state: Snapshot
  private var entries: [Entry] = []
  /// Index of `entries`, used beyond `linearSearchLimit` entries; below that a linear search is
  /// faster.
  private var indexes: [StateKey: Int] = [:]
  private static let linearSearchLimit = 16

  /// Runs `body` on a draft, and writes its changes.
  static func run(
    in tx: inout Ledger.Rules.Transaction, _ body: (inout Draft) throws(LedgerError) -> Void
  ) throws {
    var draft = Draft(state: tx.state)
    try body(&draft)
    for (key, record) in try (consume draft).changes() { try tx.set(key.row, to: record) }
  }

  mutating func record(_ key: StateKey) throws(LedgerError) -> Record? {
    entries[try index(of: key)].now
  }

  mutating func set(_ key: StateKey, _ record: Record?) throws(LedgerError) {
    entries[try index(of: key)].now = record
  }

  private mutating func index(of key: StateKey) throws(LedgerError) -> Int {
    let known =
      entries.count <= Self.linearSearchLimit
      ? entries.firstIndex { $0.key == key } : indexes[key]
    if let known { return known }
    let record: Record?
    // The client gets the reason, and not this refusal: the failed read has ended its call.
    do { record = try state[key.row] } catch { throw .unreadable }
    entries.append(Entry(key: key, before: record, now: record))
    let index = entries.count - 1
    if entries.count == Self.linearSearchLimit + 1 {
      for (index, entry) in entries.enumerated() { indexes[entry.key] = index }
    } else if entries.count > Self.linearSearchLimit {
      indexes[key] = index
    }
    return index
  }

  /// The changes, sorted by first access. Throws if the total value would change.
  func changes() throws(LedgerError) -> [(key: StateKey, record: Record?)] {
    var sum: Int128 = 0
    var changes: [(key: StateKey, record: Record?)] = []
    for entry in entries where entry.now != entry.before {
      sum += (entry.now?.holdings ?? 0) - (entry.before?.holdings ?? 0)
      changes.append((entry.key, entry.now))
    }
    guard sum == 0 else { throw .unbalanced }
    return changes
  }
}

extension Draft {
  mutating func account(_ key: PublicKey) throws(LedgerError) -> Account {
    try record(.account(key)).account
  }

  mutating func pay(_ amount: Amount, to key: PublicKey) throws(LedgerError) {
    var account = try account(key)
    account.balance = try account.balance.plus(amount)
    try set(.account(key), .account(account))
  }

  /// Deducts an amount and uses up the account's next nonce.
  mutating func spend(
    _ amount: Amount, of key: PublicKey, nonce: UInt64
  ) throws(LedgerError) {
    var account = try account(key)
    guard account.nonce == nonce, nonce < .max else { throw .wrongNonce }
    guard amount > 0 else { throw .nothing }
    account.balance = try account.balance.minus(amount)
    account.nonce = nonce + 1
    try set(.account(key), .account(account))
  }

  mutating func validator(_ id: ReplicaID) throws(LedgerError) -> Validator {
    guard let validator = try record(.validator(id)).validator else { throw .unknownValidator }
    return validator
  }

  mutating func validator(_ id: ReplicaID, of owner: PublicKey) throws(LedgerError) -> Validator {
    let validator = try validator(id)
    guard validator.owner == owner else { throw .notOwner }
    return validator
  }

  mutating func roster() throws(LedgerError) -> [ReplicaID] { try record(.roster).roster }

  mutating func epochMembers() throws(LedgerError) -> EpochMembers {
    try record(.epochMembers).epochMembers ?? EpochMembers(epoch: 0, seats: [])
  }

  mutating func supply() throws(LedgerError) -> Supply { try record(.supply).supply }
}
