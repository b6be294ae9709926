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
    retryEarlyVotes(at: now)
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
      let call = vrfKey.map(status.committee.contribution(by:))
        ?? status.committee.contribution(bySimulated: signer)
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
    let calls = coordinator.nextCalls(after: status.head, of: chain, prunes: !makesInvalidBlocks)
    guard calls.isEmpty else { return calls }
    guard isSynced, let stake = status.stake,
      state.rules.needsPresence(of: stake, at: status.head, in: present),
      exchange(&presenceSlot, with: present) != present
    else { return [] }
    return [.attestTip(present, state.number, archive: state.archive)]
  }

  // MARK: Proofs

  /// The next transaction with parts of a proof. The host needn't follow L1 between these.
  public mutating func nextParts() -> [ContractCall] { coordinator.nextParts() }

  /// The coordinator's next call to its prover. It acts during its epoch and the next, and includes
  /// the blocks that earlier coordinators have left.
  public mutating func nextProverCall(at now: Micros) -> Prover.Call? {
    let present = table.epoch(at: now)
    guard isSynced, let oldest = chain.unproven.first,
      let epoch = [present.previous, present].first(where: {
        oldest.slot <= table.lastSlot(of: $0)
          && proposer(of: table.lastSlot(of: $0)) == signer.publicKey
      })
    else { return nil }
    return coordinator.nextProverCall(for: epoch, of: chain, at: now)
  }

  /// Passes on the prover's answer, or nil if there was none. A wrong or overdue proof is a
  /// failure, too.
  public mutating func proverAnswered(_ answer: [ProofPart]?, at now: Micros) {
    coordinator.onProofParts(answer, for: chain, at: now)
  }
}
