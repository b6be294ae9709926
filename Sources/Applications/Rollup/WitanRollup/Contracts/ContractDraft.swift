import Witan
import WitanLedger

/// A transaction that counts the value in the records that it writes.
struct ContractDraft {
  var tx: L1.Transaction
  let rules: RollupRules
  let network: Contracts.Network
  private(set) var gain: Int128 = 0

  mutating func write<Value: Holding>(_ value: Value?, to row: Row<Value>) throws {
    gain += try (value?.holdings ?? 0) - (tx[row]?.holdings ?? 0)
    try tx.set(row, to: value)
  }
}

/// A record that holds value.
protocol Holding {
  /// The value held. Issued tokens count as negative, so that the sum over the state is zero.
  var holdings: Int128 { get }
}

extension L1Account: Holding {
  var holdings: Int128 { Int128(balance.units) + Int128(claimable.units) }
}

extension StakeRecord: Holding {
  var holdings: Int128 { Int128(amount.units) }
}

extension Treasury: Holding {
  var holdings: Int128 {
    [free, rewards, deposits, burnt].reduce(-Int128(issued.units)) { $0 + Int128($1.units) }
  }
}

extension ContractDraft {
  mutating func clock() throws -> L1Block { try required(L1.clock) }
  mutating func head() throws -> ChainHead { try required(L1.head) }
  mutating func treasury() throws -> Treasury { try required(L1.treasury) }
  mutating func registry() throws -> Registry { try required(L1.registry) }
  mutating func nextSeed() throws -> NextSeed { try required(L1.seed) }

  private func required<Value>(_ row: Row<Value>) throws -> Value {
    guard let value = try tx[row] else { throw ContractError.unreadable }
    return value
  }

  mutating func account(_ key: PublicKey) throws -> L1Account {
    try tx[L1.accounts[key]] ?? L1Account()
  }

  mutating func epoch() throws -> Epoch {
    rules.timetable.epoch(at: try clock().time)
  }

  mutating func slot() throws -> SlotNumber {
    rules.timetable.slot(at: try clock().time)
  }

  /// Adds to the balance of an account.
  mutating func pay(_ amount: Amount, to key: PublicKey) throws {
    var account = try account(key)
    account.balance = try account.balance.adding(amount)
    try write(account, to: L1.accounts[key])
  }

  /// Adds to the rewards that an account can claim.
  mutating func credit(_ amount: Amount, to key: PublicKey) throws {
    var account = try account(key)
    account.claimable = try account.claimable.adding(amount)
    try write(account, to: L1.accounts[key])
  }
}

extension Amount {
  func adding(_ other: Amount) throws(ContractError) -> Amount {
    do { return try plus(other) } catch { throw .overflow }
  }

  func taking(_ other: Amount) throws(ContractError) -> Amount {
    do { return try minus(other) } catch { throw .insufficient }
  }
}
