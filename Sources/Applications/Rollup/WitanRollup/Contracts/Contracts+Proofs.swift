import Witan

/// Verifies the states of pending blocks in order, and prunes the chain at the first wrong one.
extension ContractDraft {
  /// The most blocks that one call deletes within its budget. Later ones follow no block, and are
  /// overwritten.
  private static let pruningLimit = 2_048

  /// Any sender may submit parts, because a witness can't lie. Each has its own position within the
  /// block, so that a tiny part can't make those of another sender useless.
  mutating func verify(_ part: ProofPart, from sender: PublicKey) throws {
    var head = try head()
    guard part.block > head.verified else { throw ContractError.provenAlready }
    guard part.block <= head.pending, let block = try tx[L1.blocks[part.block]] else {
      throw ContractError.notPending
    }
    guard part.block == head.verified.next else { throw ContractError.badProof }
    let begun = try part.transactions.lowerBound > 0 ? tx[L1.verifications[sender]] : nil
    var verification = begun ?? BlockVerification(of: block, after: head.stateRoot)
    let payments = PaymentRules(rules: rules, chain: network.chain, scheme: network.scheme)
    let result = try verification.add(part, of: block, under: payments)
    try tx.set(L1.verifications[sender], to: result == .incomplete ? verification : nil)
    switch result {
    case .incomplete: break
    case .invalid: try prune(from: block)
    case .valid:
      head.verified = part.block
      head.stateRoot = block.header.stateRoot
      try tx.set(L1.head, to: head)
    }
  }

  /// The next slot stays as it is, so that the pruned blocks can't be submitted again.
  private mutating func prune(from block: PendingBlock) throws {
    var head = try head()
    for number in (block.header.number.rawValue...head.pending.rawValue).prefix(Self.pruningLimit) {
      try tx.delete(L1.blocks[BlockNumber(number)])
      try tx.delete(L1.unproven[BlockNumber(number)])
    }
    head.pending = head.verified
    head.archive = block.header.previous
    head.value = block.header.valueBefore
    try tx.set(L1.head, to: head)
    try tx.emit(.pruned(from: block.header.number, proposer: block.proposer))
    try slashStake(rules.slashShare, of: block.proposer, for: .invalidBlock)
  }

  /// Whether a key has proposed a block that may still turn out to be invalid.
  mutating func hasUnverifiedBlock(_ key: PublicKey) throws -> Bool {
    let head = try head()
    return try min(tx[L1.lastProposals[key]] ?? 0, head.pending) > head.verified
  }
}
