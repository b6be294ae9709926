import Witan

/// The changes of a block, verifiable with nothing but the previous root.
///
/// ```
///   root before ──▶ proof of what changes ──▶ values before ─┐
///                                                            ├─ equal total value
///   root after  ◀── pages of the proof, updated ─────────────┘
/// ```
public struct StateTransition: Equatable, Sendable {
  /// The network, by the digest of its genesis.
  public let chain: Digest
  /// The height of the block.
  public let height: SequenceNumber
  public let before: Digest
  public let after: Digest
  /// The changes by ascending key.
  public let changes: [StateMap.Change]
  /// Proves the previous values of the changed keys.
  public let proof: StateProof
  /// The total holdings of the changed records, equal before and after.
  public let sum: Int128

  /// Creates a transition without verifying it.
  public init(
    chain: Digest, height: SequenceNumber, before: Digest, after: Digest,
    changes: [StateMap.Change], proof: StateProof, sum: Int128
  ) {
    self.chain = chain
    self.height = height
    self.before = before
    self.after = after
    self.changes = changes
    self.proof = proof
    self.sum = sum
  }

  /// Records the transition that these changes make.
  public init(
    height: SequenceNumber, from state: StateMap, changes: [StateMap.Change], chain: Digest
  ) throws {
    let sorted = changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    let ((before, after, sum), proof) = try state.proving { state in
      var next = state
      var sum = Int128(0)
      for change in sorted { sum += try Self.record(change.key, in: state)?.holdings ?? 0 }
      try next.apply(sorted)
      return try (state.root, next.root, sum)
    }
    self.init(
      chain: chain, height: height, before: before, after: after, changes: sorted, proof: proof,
      sum: sum)
  }

  /// Records the transition between two states, which may be many blocks apart. Reads both
  /// completely.
  public init(
    height: SequenceNumber, from state: StateMap, to next: StateMap, chain: Digest
  ) throws {
    var changes: [StateMap.Change] = []
    var entries = state.entries()
    while let entry = try entries.next() {
      if try next.value(of: entry.key) == nil { changes.append(StateMap.Change(entry.key, nil)) }
    }
    entries = next.entries()
    while let entry = try entries.next() {
      if try state.value(of: entry.key) != entry.value {
        changes.append(StateMap.Change(entry.key, entry.value))
      }
    }
    try self.init(height: height, from: state, changes: changes, chain: chain)
  }

  /// Verifies everything that doesn't need the state: the changes lead from one root to the other,
  /// all records are valid, and the total value is unchanged.
  public func check(on chain: Digest) throws(TransitionError) {
    guard self.chain == chain else { throw .otherChain(self.chain, expected: chain) }
    try applied(to: StateMap(root: before, in: proof.source))
  }

  /// The token totals before and after; nil if they don't change.
  public var supplies: (before: Supply, after: Supply)? {
    guard let after = nextSupply,
      let old = try? StateMap(root: before, in: proof.source).value(of: StateKey.supply.row.key),
      case .supply(let before)? = try? CBOR.decode(Record.self, from: old)
    else { return nil }
    return (before, after)
  }

  private var nextSupply: Supply? {
    let key = StateKey.supply.row.key
    guard let bytes = changes.first(where: { $0.key == key })?.value,
      case .supply(let supply)? = try? Record(key: key, value: bytes)
    else { return nil }
    return supply
  }

  /// Throws if more rewards were issued than the schedule allows, in total or in this block.
  func check(_ economy: Economy, after old: Supply?) throws(TransitionError) {
    guard let (rewarded, time) = nextSupply.map({ ($0.rewarded, $0.rewardedAt) }) else { return }
    let limit = (old?.rewarded ?? 0).tallied(with: economy.emissionLimit(at: time))
    let allowed = min(economy.allowance(at: time), limit)
    if rewarded > allowed { throw .overIssued(rewarded, allowed: allowed) }
  }

  /// Applies the changes to a state; throws unless they are valid and result in `after`.
  @discardableResult
  func applied(to state: StateMap) throws(TransitionError) -> StateMap {
    if let twice = zip(changes, changes.dropFirst()).first(where: {
      !$0.key.lexicographicallyPrecedes($1.key)
    }) {
      throw .unordered(twice.1.key)
    }
    var next = state
    let (changed, root): (StateMap, Digest)
    do throws(StateError) {
      try next.apply(changes)
      // After hashing, the search for a deleted key may lead to a page that isn't in the proof.
      changed = next
      try next.commit()
      root = try next.root
    } catch { throw .unproved(error) }
    var had: Int128 = 0
    var has: Int128 = 0
    var offender: [UInt8]?
    for change in changes {
      let old = try Self.record(change.key, in: state)
      let new = try Self.record(change.key, in: changed)
      try Self.checkRules(change.key, from: old, to: new)
      let held = old?.holdings ?? 0
      let holds = new?.holdings ?? 0
      if held != holds { offender = change.key }
      had += held
      has += holds
    }
    guard had == sum else { throw .wrongSum(claimed: sum, found: had) }
    guard has == had else { throw .unbalanced(offender ?? [], before: had, after: has) }
    guard root == after else { throw .wrongRoot(claimed: after, found: root) }
    return next
  }

  /// The economic rules never change. Value is issued only as rewards, and totals never decrease.
  /// Totals exist at one key only: a second record would have negative holdings, which could hide
  /// value created elsewhere.
  private static func checkRules(
    _ key: [UInt8], from old: Record?, to new: Record?
  ) throws(TransitionError) {
    switch (old, new) {
    case (.supply(let old)?, .supply(let new)?) where key == StateKey.supply.row.key:
      guard new.issued >= old.issued, new.rewarded >= old.rewarded, new.burnt >= old.burnt,
        new.issued.units - old.issued.units == new.rewarded.units - old.rewarded.units
      else { throw .unruly(key) }
    case (.supply?, _), (_, .supply?), (.economy?, _), (_, .economy?): throw .unruly(key)
    default: break
    }
  }

  private static func record(
    _ key: [UInt8], in state: StateMap
  ) throws(TransitionError) -> Record? {
    let bytes: [UInt8]?
    do { bytes = try state.value(of: key) } catch { throw .unproved(error) }
    guard let bytes else { return nil }
    do { return try Record(key: key, value: bytes) } catch {
      throw error as? FormatError == .invalid("amount") ? .overflow(key) : .unreadable(key)
    }
  }
}

/// The reason why a transition was rejected. A rejected transition changes nothing.
public enum TransitionError: Error, Hashable, Sendable, CustomStringConvertible {
  /// It belongs to another network.
  case otherChain(Digest, expected: Digest)
  /// It starts from a state other than the current one.
  case stale(before: Digest, present: Digest)
  /// Its height isn't above that of the previous transition.
  case misplaced(SequenceNumber, after: SequenceNumber)
  /// The proof doesn't show the previous state.
  case unproved(StateError)
  /// A key is out of order or repeated.
  case unordered([UInt8])
  /// An amount exceeds the maximum supply.
  case overflow([UInt8])
  /// A value isn't a valid record.
  case unreadable([UInt8])
  /// The stated holdings of the changed records are wrong.
  case wrongSum(claimed: Int128, found: Int128)
  /// The total value changes; the key is the last record whose holdings differ.
  case unbalanced([UInt8], before: Int128, after: Int128)
  /// The economic rules changed, or the token totals changed in a forbidden way.
  case unruly([UInt8])
  /// More rewards were issued than the schedule allows.
  case overIssued(Amount, allowed: Amount)
  /// The changes result in another root.
  case wrongRoot(claimed: Digest, found: Digest)

  public var description: String {
    switch self {
    case .otherChain(let chain, let expected):
      "it belongs to network \(chain.short), not \(expected.short)"
    case .stale(let before, let present):
      "it starts from state \(before.short), but the current state is \(present.short)"
    case .misplaced(let height, let last): "block \(height) doesn't come after block \(last)"
    case .unproved(let error): "its proof doesn't match the previous state: \(error)"
    case .unordered(let key): "key \(Hex.encode(key)) is out of order or repeated"
    case .overflow(let key): "the amount at key \(Hex.encode(key)) exceeds the maximum supply"
    case .unreadable(let key): "the value at key \(Hex.encode(key)) isn't a valid record"
    case .wrongSum(let claimed, let found):
      "the changed records hold \(found) units, not \(claimed)"
    case .unbalanced(let key, let before, let after):
      "the changed records hold \(before) units before and \(after) after; see key \(Hex.encode(key))"
    case .unruly(let key):
      "the rules or token totals change in a forbidden way; see key \(Hex.encode(key))"
    case .overIssued(let rewarded, let allowed):
      "\(rewarded) tokens were issued as rewards, but the schedule allows \(allowed)"
    case .wrongRoot(let claimed, let found):
      "the changes result in root \(found.short), not \(claimed.short)"
    }
  }
}

extension StateMap {
  /// Applies a transition atomically.
  public mutating func apply(
    _ transition: StateTransition, on chain: Digest
  ) throws(TransitionError) {
    guard transition.chain == chain else {
      throw .otherChain(transition.chain, expected: chain)
    }
    let root = (try? root) ?? .zero
    guard transition.before == root else {
      throw .stale(before: transition.before, present: root)
    }
    let next = try transition.applied(to: self)
    if let record = try? Ledger.record(.economy, in: self),
      case .economy(let economy) = record
    {
      try transition.check(
        economy, after: try? Ledger.record(.supply, in: self).supply)
    }
    self = next
  }
}

/// A chain of transitions, verified from a trusted root. Verifying each transition alone doesn't
/// show that they follow each other.
public struct LedgerHistory: Sendable {
  public let chain: Digest
  public let economy: Economy
  public private(set) var height: SequenceNumber
  public private(set) var root: Digest

  /// Starts from a trusted root and the rules in its state.
  public init(chain: Digest, height: SequenceNumber, root: Digest, economy: Economy) {
    self.chain = chain
    self.economy = economy
    self.height = height
    self.root = root
  }

  /// Verifies the next transition and advances to its root.
  public mutating func append(_ transition: StateTransition) throws(TransitionError) {
    guard transition.height > height else { throw .misplaced(transition.height, after: height) }
    guard transition.before == root else {
      throw .stale(before: transition.before, present: root)
    }
    try transition.check(on: chain)
    try transition.check(economy, after: transition.supplies?.before)
    height = transition.height
    root = transition.after
  }
}

extension StateTransition: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    writer.write(chain)
    writer.write(height)
    writer.write(before)
    writer.write(after)
    writer.write(UInt64(truncatingIfNeeded: sum))
    writer.write(UInt64(truncatingIfNeeded: sum >> 64))
    writer.writeCount(changes.count)
    for change in changes {
      writer.write(bytes: change.key)
      writer.write(change.value != nil)
      if let value = change.value { writer.write(bytes: value) }
    }
    writer.write(proof)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let version = try reader.readUInt8()
    guard version == ByteWriter.formatVersion else { throw .unknownVersion(version) }
    chain = try reader.readFixed()
    height = try SequenceNumber(from: &reader)
    before = try reader.readFixed()
    after = try reader.readFixed()
    let low = try reader.readUInt64()
    sum = Int128(truncatingIfNeeded: try reader.readUInt64()) << 64 | Int128(low)
    let count = try reader.readCount("changes", limit: 1 << 20, minimumSize: 5)
    var changes: [StateMap.Change] = []
    for _ in 0..<count {
      let key = try reader.readBytes("bytes of a key", limit: StateMap.keyLimit)
      let value =
        try reader.readFlag("value of a change")
        ? reader.readBytes("bytes of a value", limit: StateMap.valueLimit) : nil
      changes.append(StateMap.Change(key, value))
    }
    self.changes = changes
    proof = try StateProof(from: &reader)
  }
}
