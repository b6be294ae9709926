import Witan

/// The pending and proven chains. Each guard enforces a confirmation rule.
extension ContractDraft {
  /// The state keeps only the latest publications of keys with a
  /// stake, so publishing can't grow it.
  mutating func publish(_ bytes: [UInt8], from sender: PublicKey) throws {
    let digest = SHA256.hash(bytes)
    try tx.emit(.published(digest: digest))
    guard try tx[L1.stakes[sender]] != nil else { return }
    var published = try tx[L1.publications[sender]] ?? Publications()
    published.digests = published.digests.filter { $0 != digest } + [digest]
    try tx.set(L1.data[Pair(sender, digest)], to: bytes)
    if published.digests.count > Publications.limit {
      try tx.delete(L1.data[Pair(sender, published.digests.removeFirst())])
    }
    try tx.set(L1.publications[sender], to: published)
  }

  mutating func processPendingBlock(
    _ header: RollupHeader, _ archive: Digest, _ signatures: [Attestation],
    from sender: PublicKey
  ) throws {
    var head = try head()
    guard header.number == head.pending.next, head.pending != head.pending.next else {
      throw ContractError.notNextNumber
    }
    guard header.slot >= head.nextSlot else { throw ContractError.slotNotAfterTip }
    guard header.slot < (try slot()) else { throw ContractError.slotNotPast }
    guard header.previous == head.archive else { throw ContractError.notOnTip }
    let epoch = rules.timetable.epoch(of: header.slot)
    guard let committee = try tx[L1.committees[epoch]] else { throw ContractError.noCommittee }
    guard sender == committee.proposer(of: header.slot) else { throw ContractError.notProposer }
    guard archive == header.archive else { throw ContractError.wrongArchive }
    try check(signatures, on: archive, from: sender, by: committee)
    let published = try tx[L1.publications[sender]]?.digests ?? []
    guard published.contains(SHA256.hash(header.encoded)) else {
      throw ContractError.headerUnavailable
    }
    guard let effects = try tx[L1.data[Pair(sender, header.effects)]] else {
      throw ContractError.effectsUnavailable
    }
    let charged = UInt64(min(header.transactions, rules.transactionLimit))
    guard header.fees <= rules.transactionFee.times(charged) else {
      throw ContractError.excessiveFees
    }
    let spent = try header.valueAfter.adding(header.fees)
    guard header.valueBefore == head.value, spent == header.valueBefore else {
      throw ContractError.unbalancedBlock
    }
    head.pending = header.number
    head.nextSlot = header.slot.next
    head.archive = archive
    head.value = header.valueAfter
    head.quietSince = try self.epoch().next
    if !rules.verifiesStates { head.verified = header.number }
    try tx.set(L1.head, to: head)
    var block = PendingBlock(
      header: header, archive: archive, proposer: sender, signers: signatures.map(\.seat),
      effects: [])
    try tx.set(L1.unproven[header.number], to: block)
    block.effects = effects
    try tx.set(L1.blocks[header.number], to: block)
    try tx.set(L1.lastProposals[sender], to: header.number)
    try tx.emit(
      .pendingBlockProcessed(block: header.number, slot: header.slot, proposer: sender))
    try reward(rules.pendingReward, to: sender, for: .pending)
  }

  private func check(
    _ signatures: [Attestation], on archive: Digest, from proposer: PublicKey,
    by committee: Committee
  ) throws {
    let inOrder = zip(signatures, signatures.dropFirst()).allSatisfy { $0.seat < $1.seat }
    guard inOrder, (signatures.last?.seat ?? 0) < committee.members.count else {
      throw ContractError.malformedSignatures
    }
    guard signatures.count >= committee.threshold else { throw ContractError.tooFewSignatures }
    let signed = RollupHeader.signedBytes(
      archive: archive, proposer: proposer, chain: network.chain)
    for attestation in signatures {
      let key = committee.members[Int(attestation.seat)]
      let isGood = signed.withUnsafeBytes {
        network.scheme.verifies(attestation.signature, of: $0, by: key)
      }
      guard isGood else { throw ContractError.badSignature }
    }
  }

  mutating func processProvenBlock(
    _ last: BlockNumber, _ archive: Digest, from sender: PublicKey
  ) throws {
    var head = try head()
    guard last <= head.pending, let block = try tx[L1.blocks[last]],
      block.archive == archive
    else { throw ContractError.notPending }
    guard last > head.proven else { throw ContractError.provenAlready }
    let epoch = rules.timetable.epoch(of: block.header.slot)
    guard epoch < (try self.epoch()) else { throw ContractError.epochRunning }
    let following = try tx[L1.blocks[last.next]]
    if last < head.pending, let following,
      rules.timetable.epoch(of: following.header.slot) == epoch
    {
      throw ContractError.epochIncomplete
    }
    guard try canProve(sender, epoch) else { throw ContractError.notCoordinator }
    guard last <= head.verified else { throw ContractError.badProof }
    var blocks: [PendingBlock] = []
    for number in head.proven.next.rawValue...last.rawValue {
      guard let block = try tx[L1.unproven[BlockNumber(number)]] else {
        throw ContractError.unreadable
      }
      blocks.append(block)
      try tx.delete(L1.unproven[block.header.number])
    }
    head.proven = last
    try tx.set(L1.head, to: head)
    try tx.emit(.provenBlockProcessed(block: last, coordinator: sender))
    for block in blocks { try reward(rules.provenReward, to: block.proposer, for: .proven) }
    for block in blocks { try payFees(block.header.fees, to: block.proposer) }
  }

  /// Whether a sender can prove an epoch: as its coordinator, or as that of a later epoch that has
  /// ended. If one coordinator fails, the next one can therefore prove its epoch too.
  private mutating func canProve(
    _ sender: PublicKey, _ epoch: Epoch
  ) throws -> Bool {
    var candidate = Epoch(try self.epoch().rawValue)
    // After 64 epochs, only the most recent coordinators are considered.
    var left = 64
    while candidate > epoch, left > 0 {
      candidate = candidate.previous
      left -= 1
      if try coordinator(of: candidate) == sender { return true }
    }
    return false
  }

  /// The proposer of an epoch's last slot.
  private func coordinator(of epoch: Epoch) throws -> PublicKey? {
    try tx[L1.committees[epoch]]?.proposer(of: rules.timetable.lastSlot(of: epoch))
  }
}
