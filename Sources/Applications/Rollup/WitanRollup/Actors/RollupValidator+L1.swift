import Witan
import WitanProofs

extension RollupValidator {
  /// Takes over L1's state, and some of the pending blocks after ``state``.
  public mutating func follow(_ status: L1Status, blocks: [PendingBlock], at now: Micros) {
    self.status = status
    if committees.last != status.committee {
      committees = committees.suffix(3) + [status.committee]
    }
    for block in blocks where block.header.previous == state.archive {
      let slot = block.header.slot
      state = state.executing(RollupTransaction.all(in: block.effects), in: slot)
      // If a faulty committee signed a wrong root, the next correct block has the right one again.
      state.header = block.header
      queue.follow(state)
      unproven.append(block.header)
      transactions += Int(block.header.transactions)
      rounds[slot]?.signersOnL1 = block.signers
      // A late block has displaced the later ones on the same parent.
      for later in rounds.keys.sorted() where later > slot { rounds[later]?.isTimely = false }
      guard hasSynced else { continue }
      finish(.advance, state, since: now)
      if block.proposer == signer.publicKey { finish(.submit, state, since: table.end(of: slot)) }
    }
    unproven.removeFirst(unproven.prefix { $0.number <= status.head.proven }.count)
    if isSynced, !exchange(&hasSynced, with: true) {
      effects.append(.finished(.sync, transactions: transactions, since: startedAt))
    }
    takePart(at: now)
  }

  /// The next transaction for L1; empty if none is due. One that was lost or refused comes again if it is still needed.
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
    if let claims = session?.claims, !claims.isEmpty, let last = session.take()?.sent.last {
      let signed = claims.map { SignedClaim($0, author: signer, chain: state.chain) }
      let block = ClaimBatch(
        previous: last.archive, timestamp: Timestamp(now), claims: signed, proposer: signer,
        chain: state.chain
      )
      return [.processProvenBlock(last.number, archive: last.archive, proof: EpochProof(block))]
    }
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
    var finalisedAt: Micros?
    var claims: [Claim] = []
  }

  /// The coordinator's next call to its prover. It acts during its epoch and the next, and includes the blocks
  /// that earlier coordinators have left.
  public mutating func nextProverCall(at now: Micros) -> Prover.Call? {
    let present = table.epoch(at: now)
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
    guard open.claims.isEmpty else { return nil }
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

  /// Passes on the prover's answer, or nil if there was none. A wrong or overdue proof is a failure, too.
  public mutating func proverAnswered(_ claims: [Claim]?, at now: Micros) {
    guard let open = session else { return }
    if claims == [], now - (open.finalisedAt ?? now) < table.slotLength * table.slotsPerEpoch / 2 {
      return
    }
    if let claims, open.finalisedAt != nil, claims == (try? EpochStatement(open.sent).claims) {
      session?.claims = claims
    } else {
      session = nil
      proverFailures = proverFailures + 1
    }
  }
}
