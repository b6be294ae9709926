import Witan
import WitanLedger

/// The changes of one transaction, applied atomically.
struct ContractDraft {
  private struct Entry {
    let key: ContractKey
    let before: [UInt8]?
    var now: [UInt8]?
    /// The change in the value held by the record.
    var gain: Int128
  }

  /// The maximum size of a record.
  private static let recordLimit = 1 << 16

  let rules: RollupRules
  let network: Contracts.Network
  var events: [ContractEvent] = []
  private let state: StateMap
  /// A transaction touches few records, so a linear search is faster than a dictionary.
  private var entries: [Entry] = []

  init(_ state: StateMap, rules: RollupRules, network: Contracts.Network) {
    self.state = state
    self.rules = rules
    self.network = network
  }

  /// The record at a key, including changes of this draft.
  mutating func read<Value: Canonical>(
    _ key: ContractKey, as type: Value.Type = Value.self
  ) throws(ContractRefusal) -> Value? {
    guard let bytes = entries[try index(of: key)].now else { return nil }
    return try decode(bytes)
  }

  /// The record at a key before this draft, for scans over many records.
  func peek<Value: Canonical>(
    _ key: ContractKey, as type: Value.Type = Value.self
  ) throws(ContractRefusal) -> Value? {
    let bytes: [UInt8]?
    do { bytes = try state.value(of: key.bytes) } catch { throw .unreadable }
    guard let bytes else { return nil }
    return try decode(bytes)
  }

  mutating func has(_ key: ContractKey) throws(ContractRefusal) -> Bool {
    entries[try index(of: key)].now != nil
  }

  private func decode<Value: Canonical>(_ bytes: [UInt8]) throws(ContractRefusal) -> Value {
    do { return try Value(decoding: bytes) } catch { throw .unreadable }
  }

  mutating func write(_ value: some Canonical, to key: ContractKey) throws(ContractRefusal) {
    try write(bytes: value.encoded, to: key, gain: 0)
  }

  /// Writes a record that holds value.
  mutating func write<Value: Canonical & Holding>(
    _ value: Value, to key: ContractKey
  ) throws(ContractRefusal) {
    let held: Value? = try read(key)
    try write(
      bytes: value.encoded, to: key, gain: value.holdings - (held?.holdings ?? 0))
  }

  /// Deletes a record that holds value.
  mutating func erase<Value: Canonical & Holding>(
    _ key: ContractKey, _ type: Value.Type
  ) throws(ContractRefusal) {
    let held: Value? = try read(key)
    try write(bytes: nil, to: key, gain: -(held?.holdings ?? 0))
  }

  /// Deletes a record that holds no value.
  mutating func erase(_ key: ContractKey) throws(ContractRefusal) {
    try write(bytes: nil, to: key, gain: 0)
  }

  private mutating func write(
    bytes: [UInt8]?, to key: ContractKey, gain: Int128
  ) throws(ContractRefusal) {
    guard bytes.map({ $0.count <= Self.recordLimit }) ?? true else { throw .tooLarge }
    let index = try index(of: key)
    entries[index].now = bytes
    entries[index].gain += gain
  }

  private mutating func index(of key: ContractKey) throws(ContractRefusal) -> Int {
    if let index = entries.firstIndex(where: { $0.key == key }) { return index }
    let bytes: [UInt8]?
    do { bytes = try state.value(of: key.bytes) } catch { throw .unreadable }
    entries.append(Entry(key: key, before: bytes, now: bytes, gain: 0))
    return entries.count - 1
  }

  /// The changes. Throws if the total value would change.
  func changes() throws(ContractRefusal) -> [StateMap.Change] {
    guard entries.reduce(Int128(0), { $0 + $1.gain }) == 0 else { throw .unbalanced }
    return entries.filter { $0.now != $0.before }.map { StateMap.Change($0.key.bytes, $0.now) }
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
  mutating func clock() throws(ContractRefusal) -> L1Block { try required(.clock) }
  mutating func head() throws(ContractRefusal) -> ChainHead { try required(.head) }
  mutating func treasury() throws(ContractRefusal) -> Treasury { try required(.treasury) }
  mutating func registry() throws(ContractRefusal) -> Registry { try required(.registry) }
  mutating func nextSeed() throws(ContractRefusal) -> NextSeed { try required(.seed) }

  private mutating func required<Value: Canonical>(
    _ key: ContractKey
  ) throws(ContractRefusal) -> Value {
    guard let value: Value = try read(key) else { throw .unreadable }
    return value
  }

  mutating func account(_ key: PublicKey) throws(ContractRefusal) -> L1Account {
    try read(.account(key)) ?? L1Account()
  }

  mutating func epoch() throws(ContractRefusal) -> Epoch {
    rules.timetable.epoch(at: try clock().time)
  }

  mutating func slot() throws(ContractRefusal) -> SlotNumber {
    rules.timetable.slot(at: try clock().time)
  }

  /// Adds to the balance of an account.
  mutating func pay(_ amount: Amount, to key: PublicKey) throws(ContractRefusal) {
    var account = try account(key)
    account.balance = try account.balance.adding(amount)
    try write(account, to: .account(key))
  }

  /// Adds to the rewards that an account can claim.
  mutating func credit(_ amount: Amount, to key: PublicKey) throws(ContractRefusal) {
    var account = try account(key)
    account.claimable = try account.claimable.adding(amount)
    try write(account, to: .account(key))
  }
}

extension Amount {
  func adding(_ other: Amount) throws(ContractRefusal) -> Amount {
    do { return try plus(other) } catch { throw .overflow }
  }

  func taking(_ other: Amount) throws(ContractRefusal) -> Amount {
    do { return try minus(other) } catch { throw .insufficient }
  }
}
