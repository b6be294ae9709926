import Witan

/// The pending and proven chains. Each guard enforces a confirmation rule.
extension ContractDraft {
  /// The state keeps only the latest publications of keys with a
  /// stake, so publishing can't grow it.
  mutating func publish(_ bytes: [UInt8], from sender: PublicKey) throws(ContractRefusal) {
    let digest = SHA256.hash(bytes)
    tx.emit(.published(digest))
    guard tx[L1.stakes[sender]] != nil else { return }
    var published = tx[L1.publications[sender]] ?? Publications()
    published.digests = published.digests.filter { $0 != digest } + [digest]
    tx[L1.data[Pair(sender, digest)]] = bytes
    if published.digests.count > Publications.limit {
      tx[L1.data[Pair(sender, published.digests.removeFirst())]] = nil
    }
    tx[L1.publications[sender]] = published
  }

  mutating func processPendingBlock(
    _ header: RollupHeader, _ archive: Digest, _ signatures: [Attestation],
    from sender: PublicKey
  ) throws(ContractRefusal) {
    var head = try head()
    guard header.number == head.pending.next, head.pending != head.pending.next else {
      throw .notNextNumber
    }
    guard header.slot >= head.nextSlot else { throw .slotNotAfterTip }
    guard header.slot < (try slot()) else { throw .slotNotPast }
    guard header.previous == head.archive else { throw .notOnTip }
    let epoch = rules.timetable.epoch(of: header.slot)
    guard let committee = tx[L1.committees[epoch]] else { throw .noCommittee }
    guard sender == committee.proposer(of: header.slot) else { throw .notProposer }
    guard archive == header.archive else { throw .wrongArchive }
    try check(signatures, on: archive, from: sender, by: committee)
    let published = tx[L1.publications[sender]]?.digests ?? []
    guard published.contains(SHA256.hash(header.encoded)) else { throw .headerUnavailable }
    guard let effects = tx[L1.data[Pair(sender, header.effects)]] else { throw .effectsUnavailable }
    let charged = UInt64(min(header.transactions, rules.transactionLimit))
    guard header.fees <= rules.transactionFee.times(charged) else { throw .excessiveFees }
    let spent = try header.valueAfter.adding(header.fees)
    guard header.valueBefore == head.value, spent == header.valueBefore else {
      throw .unbalancedBlock
    }
    head.pending = header.number
    head.nextSlot = header.slot.next
    head.archive = archive
    head.value = header.valueAfter
    head.quietSince = try self.epoch().next
    if !rules.verifiesStates { head.verified = header.number }
    tx[L1.head] = head
    var block = PendingBlock(
      header: header, archive: archive, proposer: sender, signers: signatures.map(\.seat),
      effects: [])
    tx[L1.unproven[header.number]] = block
    block.effects = effects
    tx[L1.blocks[header.number]] = block
    tx[L1.lastProposals[sender]] = header.number
    tx.emit(
      .pendingBlockProcessed(header.number, slot: header.slot, proposer: sender))
    try reward(rules.pendingReward, to: sender, for: .pending)
  }

  private func check(
    _ signatures: [Attestation], on archive: Digest, from proposer: PublicKey,
    by committee: Committee
  ) throws(ContractRefusal) {
    let inOrder = zip(signatures, signatures.dropFirst()).allSatisfy { $0.seat < $1.seat }
    guard inOrder, (signatures.last?.seat ?? 0) < committee.members.count else {
      throw .malformedSignatures
    }
    guard signatures.count >= committee.threshold else { throw .tooFewSignatures }
    let signed = RollupHeader.signedBytes(
      archive: archive, proposer: proposer, chain: network.chain)
    for attestation in signatures {
      let key = committee.members[Int(attestation.seat)]
      let isGood = signed.withUnsafeBytes {
        network.scheme.verifies(attestation.signature, of: $0, by: key)
      }
      guard isGood else { throw .badSignature }
    }
  }

  mutating func processProvenBlock(
    _ last: BlockNumber, _ archive: Digest, from sender: PublicKey
  ) throws(ContractRefusal) {
    var head = try head()
    guard last <= head.pending, let block = tx[L1.blocks[last]],
      block.archive == archive
    else { throw .notPending }
    guard last > head.proven else { throw .provenAlready }
    let epoch = rules.timetable.epoch(of: block.header.slot)
    guard epoch < (try self.epoch()) else { throw .epochRunning }
    let following = tx[L1.blocks[last.next]]
    if last < head.pending, let following,
      rules.timetable.epoch(of: following.header.slot) == epoch
    {
      throw .epochIncomplete
    }
    guard try canProve(sender, epoch) else { throw .notCoordinator }
    guard last <= head.verified else { throw .badProof }
    var blocks: [PendingBlock] = []
    for number in head.proven.next.rawValue...last.rawValue {
      guard let block = tx[L1.unproven[BlockNumber(number)]] else {
        throw .unreadable
      }
      blocks.append(block)
      tx[L1.unproven[block.header.number]] = nil
    }
    head.proven = last
    tx[L1.head] = head
    tx.emit(.provenBlockProcessed(last, coordinator: sender))
    for block in blocks { try reward(rules.provenReward, to: block.proposer, for: .proven) }
    for block in blocks { try payFees(block.header.fees, to: block.proposer) }
  }

  /// Whether a sender can prove an epoch: as its coordinator, or as that of a later epoch that has
  /// ended. If one coordinator fails, the next one can therefore prove its epoch too.
  private mutating func canProve(
    _ sender: PublicKey, _ epoch: Epoch
  ) throws(ContractRefusal) -> Bool {
    var candidate = Epoch(try self.epoch().rawValue)
    // After 64 epochs, only the most recent coordinators are considered.
    var left = 64
    while candidate > epoch, left > 0 {
      candidate = candidate.previous
      left -= 1
      if coordinator(of: candidate) == sender { return true }
    }
    return false
  }

  /// The proposer of an epoch's last slot.
  private func coordinator(of epoch: Epoch) -> PublicKey? {
    tx[L1.committees[epoch]]?.proposer(of: rules.timetable.lastSlot(of: epoch))
  }
}
