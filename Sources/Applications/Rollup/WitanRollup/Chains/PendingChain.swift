import Witan

/// The valid part of the pending chain, as a validator or a prover follows it.
///
/// ```
///   … ─ proven ─ … ─ verified ─ … ─ tip ┄ invalid
/// ```
///
/// L1 prunes only from the first invalid block on, so nothing here is ever rolled back.
public struct PendingChain: Sendable {
  /// The state after the last valid block.
  public private(set) var tip: WorldState
  /// The state after the last block whose witness L1 has verified.
  public private(set) var verified: WorldState
  /// The blocks that aren't in the proven chain yet.
  public private(set) var unproven: [RollupHeader] = []
  /// The pending block after the tip, if it is invalid.
  public private(set) var invalid: PendingBlock?
  /// The number of transactions up to the tip.
  public private(set) var transactions = 0
  private var unverified: ArraySlice<PendingBlock> = []

  public init(_ genesis: RollupGenesis, scheme: SignatureScheme) throws(ContractError) {
    tip = try WorldState(genesis, scheme: scheme)
    verified = tip
  }

  /// Takes over L1's head, and some of the blocks after the tip. Returns the valid ones with their
  /// states.
  @discardableResult
  mutating func follow(_ head: ChainHead, blocks: [PendingBlock]) -> [(PendingBlock, WorldState)] {
    var added: [(PendingBlock, WorldState)] = []
    let known = invalid.take()
    for block in blocks where block.header.previous == tip.archive {
      guard block != known, case let next = tip.executing(block), next.header == block.header else {
        invalid = block
        break
      }
      tip = next
      transactions += next.transactions.count
      unproven.append(block.header)
      unverified.append(block)
      added.append((block, next))
    }
    if tip.number <= head.verified {
      verified = tip
      unverified = []
    }
    while verified.number < head.verified, let block = unverified.popFirst() {
      verified = verified.executing(block)
    }
    unproven.removeFirst(unproven.prefix { $0.number <= head.proven }.count)
    return added
  }

  /// Nil unless the block is valid, and L1 hasn't verified it yet.
  func block(_ number: BlockNumber) -> PendingBlock? {
    unverified.first { $0.header.number == number }
  }

  /// Whether these parts prove whole blocks, beginning with the first one that L1 hasn't verified.
  func isProof(_ parts: [ProofPart]) -> Bool {
    // L1 would never receive a padded part.
    guard parts.allSatisfy({ $0.witness.count <= ProofPart.byteLimit }) else { return false }
    var rest = parts[...]
    var root = verified.root
    for block in unverified where !rest.isEmpty {
      var verification = BlockVerification(of: block, after: root)
      var result: BlockVerification.Result? = .incomplete
      while result == .incomplete, let part = rest.popFirst() {
        result = try? verification.add(part, of: block, under: tip.payments)
      }
      guard result == .valid else { return false }
      root = block.header.stateRoot
    }
    return rest.isEmpty
  }

  // MARK: Saving

  /// The chain up to its last verified block. After a restart, only later blocks are executed.
  public var saved: [UInt8] {
    var writer = ByteWriter()
    writer.write(UInt64(unverified.reduce(transactions) { $0 - Int($1.header.transactions) }))
    writer.write(unproven.filter { $0.number <= verified.number })
    verified.save(to: &writer)
    return SHA256.hash(writer.bytes).bytes + writer.bytes
  }

  /// Throws if the bytes are damaged, or belong to another rollup.
  public init(_ genesis: RollupGenesis, scheme: SignatureScheme, saved: [UInt8]) throws {
    try self.init(genesis, scheme: scheme)
    let content = Array(saved.dropFirst(Digest.byteCount))
    guard saved.starts(with: SHA256.hash(content).bytes) else {
      throw FormatError.invalid("checksum of a saved state")
    }
    try content.withUnsafeBytes { bytes in
      var reader = ByteReader(bytes)
      transactions = Int(clamping: try reader.readUInt64())
      unproven = try reader.readArray("headers", limit: .max, minimumSize: 128)
      try tip.restore(from: &reader)
    }
    verified = tip
  }
}
