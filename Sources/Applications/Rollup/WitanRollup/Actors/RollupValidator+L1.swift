import Witan

extension RollupValidator {
  /// Takes over L1's state, and some of the pending blocks after ``state``.
  public mutating func follow(_ status: L1Status, blocks: [PendingBlock], at now: Micros) {
    self.status = status
    if committees.last != status.committee {
      committees = committees.suffix(3) + [status.committee]
    }
    let invalid = chain.invalid
    for (block, state) in chain.follow(status.head, blocks: blocks) {
      let slot = block.header.slot
      queue.follow(state)
      rounds[slot]?.signersOnL1 = block.signers
      // A late block has displaced the later ones on the same parent.
      for later in rounds.keys.sorted() where later > slot { rounds[later]?.isTimely = false }
      guard hasSynced else { continue }
      finish(.advance, state, since: now)
      if block.proposer == signer.publicKey { finish(.submit, state, since: table.end(of: slot)) }
    }
    if let block = chain.invalid, block != invalid { effects.append(.foundInvalid(block)) }
    if isSynced, !exchange(&hasSynced, with: true) {
      effects.append(.finished(.sync, transactions: chain.transactions, since: startedAt))
    }
    receiveEarlyVotes(at: now)
    takePart(at: now)
  }

  /// The next transaction for L1; empty if none is due. One that was lost or refused comes again if
  /// it is still needed.
  public mutating func nextCalls(at now: Micros) -> [ContractCall] {
    guard let status else { return [] }
    let present = table.slot(at: now)
    let key = signer.publicKey
    if !status.hasContributed, status.committee.contributors(table).contains(key),
      status.committee.epoch == table.epoch(of: present),
      let call = status.committee.contribution(by: signer)
    {
      return [call]
    }
    for slot in rounds.keys.sorted() where slot < present && proposer(of: slot) == key {
      guard rounds[slot]?.hasQuorum == true, let own = rounds[slot]?.votes[key],
        own.header.previous == status.head.archive
      else { continue }
      return [
        .publish(own.header.encoded), .publish(own.effects),
        .processPendingBlock(
          own.header, archive: own.header.archive, signatures: attestations(in: slot)),
      ]
    }
    if case let calls = nextProofCalls(after: status.head), !calls.isEmpty { return calls }
    guard isSynced, let stake = status.stake,
      state.rules.needsPresence(of: stake, at: status.head, in: present),
      exchange(&presenceSlot, with: present) != present
    else { return [] }
    return [.attestTip(present, state.number, archive: state.archive)]
  }

  // MARK: Proofs

  struct ProofSession: Sendable {
    let epoch: Epoch
    var sent: [RollupHeader] = []
    /// The time since which the coordinator has waited for further parts.
    var finalisedAt: Micros?
  }

  private mutating func nextProofCalls(after head: ChainHead) -> [ContractCall] {
    parts = parts.drop { $0.block <= head.verified }
    // The coordinators may belong to the committee that has signed the invalid block.
    if parts.isEmpty, !makesInvalidBlocks, let invalid = chain.invalid {
      parts = chain.verified.proof(of: chain.block(chain.verified.number.next) ?? invalid)[...]
    }
    guard parts.isEmpty else { return nextParts() }
    guard session?.finalisedAt != nil, let last = session?.sent.last, last.number <= head.verified
    else { return [] }
    session = nil
    return [.processProvenBlock(last.number, archive: last.archive)]
  }

  /// The next transaction with parts of a proof. The host needn't follow L1 between these.
  public mutating func nextParts() -> [ContractCall] {
    var calls: [ContractCall] = []
    var room = 2 * ProofPart.byteLimit
    // L1 checks the signatures of all transactions, and its other calls wait meanwhile.
    while calls.count < 4, let part = parts.first, calls.isEmpty || part.witness.count <= room {
      room -= part.witness.count
      calls.append(.verify(parts.removeFirst()))
    }
    return calls
  }

  /// The coordinator's next call to its prover. It acts during its epoch and the next, and includes
  /// the blocks that earlier coordinators have left.
  public mutating func nextProverCall(at now: Micros) -> Prover.Call? {
    let present = table.epoch(at: now)
    let unproven = chain.unproven
    guard isSynced, let oldest = unproven.first,
      let epoch = [present.previous, present].first(where: {
        oldest.slot <= table.lastSlot(of: $0)
          && proposer(of: table.lastSlot(of: $0)) == signer.publicKey
      })
    else { return nil }
    let end = table.lastSlot(of: epoch)
    // Only whole epochs can be proven.
    let excess = unproven.dropFirst(Prover.blockLimit).first.map { table.epoch(of: $0.slot) }
    let due = unproven.prefix { $0.slot <= end && table.epoch(of: $0.slot) != excess }
    guard let open = session, open.epoch == epoch, due.starts(with: open.sent) else {
      session = ProofSession(epoch: epoch)
      return .startEpoch(epoch)
    }
    guard parts.isEmpty else { return nil }
    if let header = due.dropFirst(open.sent.count).first {
      session?.sent.append(header)
      return .addTx(epoch, header)
    }
    guard state.header?.slot ?? 0 >= end || now > table.end(of: end) + table.slotLength / 2 else {
      return nil
    }
    session?.finalisedAt = open.finalisedAt ?? now
    return .finalizeEpoch(epoch)
  }

  /// Passes on the prover's answer, or nil if there was none. A wrong or overdue proof is a
  /// failure, too.
  public mutating func proverAnswered(_ answer: [ProofPart]?, at now: Micros) {
    guard let open = session else { return }
    // The prover may have seen an earlier or later state of L1.
    var news = answer?.filter { $0.block > chain.verified.number }
    if news?.first?.block ?? 0 > chain.verified.number.next { news = [] }
    if news == [], now - (open.finalisedAt ?? now) < table.slotLength * table.slotsPerEpoch / 2 {
      return
    }
    if let news, !news.isEmpty, open.finalisedAt != nil, chain.isProof(news) {
      parts = news[...]
      session?.finalisedAt = now
    } else {
      session = nil
      proverFailures += 1
    }
  }
}
