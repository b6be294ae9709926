import Witan

/// The changes of a block, verifiable with nothing but the previous root.
///
/// ```
///   root before ──▶ proof of what changes ──▶ values before ─┐
///                                                            ├─ equal total value
///   root after  ◀── partial tree of the proof, updated ──────┘
/// ```
public struct StateTransition: Equatable, Sendable {
  /// The network, by the digest of its genesis.
  public let chain: Digest
  /// The height of the block.
  public let height: SequenceNumber
  public let before: Digest
  public let after: Digest
  /// The changes by ascending key.
  public let changes: [MerkleTree.Change]
  /// Proves the previous values of the changed keys.
  public let proof: TreeProof
  /// The total holdings of the changed records, equal before and after.
  public let sum: Int128

  /// Creates a transition without verifying it.
  public init(
    chain: Digest, height: SequenceNumber, before: Digest, after: Digest,
    changes: [MerkleTree.Change], proof: TreeProof, sum: Int128
  ) {
    self.chain = chain
    self.height = height
    self.before = before
    self.after = after
    self.changes = changes
    self.proof = proof
    self.sum = sum
  }

  /// Records the transition between two trees; nil if they can't be read.
  init?(
    height: SequenceNumber, from before: MerkleTree, to after: MerkleTree,
    changes: [MerkleTree.Change], chain: Digest
  ) {
    let sorted = changes.sorted { $0.key < $1.key }
    guard let proof = try? before.proof(of: sorted.map(\.key)) else { return nil }
    var sum: Int128 = 0
    do throws(TransitionFault) {
      for change in sorted { sum += try Self.record(change.key, in: before)?.holdings ?? 0 }
    } catch { return nil }
    self.init(
      chain: chain, height: height, before: before.root, after: after.root, changes: sorted,
      proof: proof, sum: sum)
  }

  /// Verifies everything that doesn't need the state: the changes lead from one root to the other,
  /// all records are valid, and the total value is unchanged.
  public func check(on chain: Digest) throws(TransitionFault) {
    guard self.chain == chain else { throw .otherChain(self.chain, expected: chain) }
    let tree: MerkleTree
    do throws(TreeFault) {
      // Without changes there is nothing to prove.
      let isIdle = changes.isEmpty && proof.parts.isEmpty
      tree = isIdle ? MerkleTree(hiddenUnder: before) : try proof.tree(under: before)
    } catch { throw .unproved(error) }
    try applied(to: tree)
  }

  /// The token totals before and after; nil if they don't change.
  public var supplies: (before: Supply, after: Supply)? {
    guard let after = nextSupply,
      let old = try? proof.value(of: StateKey.supply.digest, under: before),
      case .supply(let before)? = try? Record(decoding: old)
    else { return nil }
    return (before, after)
  }

  private var nextSupply: Supply? {
    let key = StateKey.supply.digest
    guard let bytes = changes.first(where: { $0.key == key })?.value,
      case .supply(let supply)? = try? Record(decoding: bytes)
    else { return nil }
    return supply
  }

  /// Throws if more rewards were issued than the schedule allows, in total or in this block.
  func check(_ economy: Economy, after old: Supply?) throws(TransitionFault) {
    guard let rewarded = nextSupply?.rewarded else { return }
    let limit = (old?.rewarded ?? 0).tallied(with: economy.emissionLimit(at: height))
    let allowed = min(economy.allowance(at: height), limit)
    if rewarded > allowed { throw .overIssued(rewarded, allowed: allowed) }
  }

  /// Applies the changes to a tree; throws unless they are valid and result in `after`.
  @discardableResult
  func applied(to tree: MerkleTree) throws(TransitionFault) -> MerkleTree {
    if let twice = zip(changes, changes.dropFirst()).first(where: { $0.key >= $1.key }) {
      throw .unordered(twice.1.key)
    }
    var next = tree
    do { try next.apply(changes) } catch { throw .unproved(error) }
    var (had, has): (Int128, Int128) = (0, 0)
    var offender: Digest?
    for change in changes {
      let (old, new) = (
        try Self.record(change.key, in: tree), try Self.record(change.key, in: next)
      )
      try Self.checkRules(change.key, from: old, to: new)
      let (held, holds) = (old?.holdings ?? 0, new?.holdings ?? 0)
      if held != holds { offender = change.key }
      had += held
      has += holds
    }
    guard had == sum else { throw .wrongSum(claimed: sum, found: had) }
    guard has == had else { throw .unbalanced(offender ?? .zero, before: had, after: has) }
    guard next.root == after else { throw .wrongRoot(claimed: after, found: next.root) }
    return next
  }

  /// The economic rules never change. Value is issued only as rewards, and totals never decrease.
  /// Totals exist at one key only: a second record would have negative holdings, which could hide
  /// value created elsewhere.
  private static func checkRules(
    _ key: Digest, from old: Record?, to new: Record?
  ) throws(TransitionFault) {
    switch (old, new) {
    case (.supply(let old)?, .supply(let new)?) where key == StateKey.supply.digest:
      guard new.issued >= old.issued, new.rewarded >= old.rewarded, new.burnt >= old.burnt,
        new.issued.units - old.issued.units == new.rewarded.units - old.rewarded.units
      else { throw .unruly(key) }
    case (.supply?, _), (_, .supply?), (.economy?, _), (_, .economy?): throw .unruly(key)
    default: break
    }
  }

  private static func record(
    _ key: Digest, in tree: MerkleTree
  ) throws(TransitionFault) -> Record? {
    let bytes: [UInt8]?
    do { bytes = try tree.value(of: key) } catch { throw .unproved(error) }
    guard let bytes else { return nil }
    do { return try Record(decoding: bytes) } catch {
      throw error == .invalid("amount") ? .overflow(key) : .unreadable(key)
    }
  }
}

/// The reason why a transition was rejected. A rejected transition changes nothing.
public enum TransitionFault: Error, Hashable, Sendable, CustomStringConvertible {
  /// It belongs to another network.
  case otherChain(Digest, expected: Digest)
  /// It starts from a state other than the current one.
  case stale(before: Digest, present: Digest)
  /// Its height isn't above that of the previous transition.
  case misplaced(SequenceNumber, after: SequenceNumber)
  /// The proof doesn't show the previous state.
  case unproved(TreeFault)
  /// A key is out of order or repeated.
  case unordered(Digest)
  /// An amount exceeds the maximum supply.
  case overflow(Digest)
  /// A value isn't a valid record.
  case unreadable(Digest)
  /// The stated holdings of the changed records are wrong.
  case wrongSum(claimed: Int128, found: Int128)
  /// The total value changes; the key is the last record whose holdings differ.
  case unbalanced(Digest, before: Int128, after: Int128)
  /// The economic rules changed, or the token totals changed in a forbidden way.
  case unruly(Digest)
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
    case .unproved(let fault): "its proof doesn't match the previous state: \(fault)"
    case .unordered(let key): "key \(key.short) is out of order or repeated"
    case .overflow(let key): "the amount at key \(key.short) exceeds the maximum supply"
    case .unreadable(let key): "the value at key \(key.short) isn't a valid record"
    case .wrongSum(let claimed, let found):
      "the changed records hold \(found) units, not \(claimed)"
    case .unbalanced(let key, let before, let after):
      "the changed records hold \(before) units before and \(after) after; see key \(key.short)"
    case .unruly(let key):
      "the rules or token totals change in a forbidden way; see key \(key.short)"
    case .overIssued(let rewarded, let allowed):
      "\(rewarded) tokens were issued as rewards, but the schedule allows \(allowed)"
    case .wrongRoot(let claimed, let found):
      "the changes result in root \(found.short), not \(claimed.short)"
    }
  }
}

extension MerkleTree {
  /// Applies a transition atomically.
  public mutating func apply(
    _ transition: StateTransition, on chain: Digest
  ) throws(TransitionFault) {
    guard transition.chain == chain else {
      throw .otherChain(transition.chain, expected: chain)
    }
    guard transition.before == root else {
      throw .stale(before: transition.before, present: root)
    }
    let next = try transition.applied(to: self)
    if let record = try? Ledger.record(StateKey.economy.digest, in: self),
      case .economy(let economy) = record
    {
      try transition.check(
        economy, after: try? Ledger.record(StateKey.supply.digest, in: self).supply)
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
  public mutating func append(_ transition: StateTransition) throws(TransitionFault) {
    guard transition.height > height else { throw .misplaced(transition.height, after: height) }
    guard transition.before == root else {
      throw .stale(before: transition.before, present: root)
    }
    try transition.check(on: chain)
    try transition.check(economy, after: transition.supplies?.before)
    (height, root) = (transition.height, transition.after)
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
      writer.write(change.key)
      writer.write(change.value != nil)
      if let value = change.value { writer.write(bytes: value) }
    }
    writer.write(proof)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    let version = try reader.readUInt8()
    guard version == ByteWriter.formatVersion else { throw .unknownVersion(version) }
    chain = try reader.readFixed()
    height = try SequenceNumber(from: &reader)
    before = try reader.readFixed()
    after = try reader.readFixed()
    let low = try reader.readUInt64()
    sum = Int128(truncatingIfNeeded: try reader.readUInt64()) << 64 | Int128(low)
    let count = try reader.readCount("changes", limit: 1 << 20, minimumSize: 33)
    var changes: [MerkleTree.Change] = []
    for _ in 0..<count {
      let key: Digest = try reader.readFixed()
      guard try reader.readFlag("value of a change") else {
        changes.append(.delete(key))
        continue
      }
      let value = try reader.readBytes("bytes of a value", limit: MerkleTree.valueLimit)
      changes.append(.put(key, value))
    }
    self.changes = changes
    proof = try TreeProof(from: &reader)
  }
}
