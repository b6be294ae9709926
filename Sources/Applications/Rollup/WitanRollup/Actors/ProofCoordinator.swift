import Witan

/// A validator's work on proofs: it has a prover prove an epoch, and sends the parts to L1.
struct ProofCoordinator: Sendable {
  private struct Session: Sendable {
    let epoch: Epoch
    var sent: [RollupHeader] = []
    /// The time since which the coordinator has waited for further parts.
    var finalisedAt: Micros?
  }

  private var session: Session?
  /// The parts of a proof that it hasn't sent to L1 yet.
  private var parts: ArraySlice<ProofPart> = []
  private(set) var failures = 0

  /// With `prunes`, it also sends the witnesses with which L1 finds an invalid block.
  mutating func nextCalls(after head: ChainHead, of chain: PendingChain, prunes: Bool)
    -> [ContractCall]
  {
    parts = parts.drop { $0.block <= head.verified }
    // The coordinators may belong to the committee that has signed the invalid block.
    if parts.isEmpty, prunes, let invalid = chain.invalid {
      parts = chain.verified.proof(of: chain.block(chain.verified.number.next) ?? invalid)[...]
    }
    guard parts.isEmpty else { return nextParts() }
    guard session?.finalisedAt != nil, let last = session?.sent.last, last.number <= head.verified
    else { return [] }
    session = nil
    return [.processProvenBlock(last.number, archive: last.archive)]
  }

  mutating func nextParts() -> [ContractCall] {
    var calls: [ContractCall] = []
    var room = 2 * ProofPart.byteLimit
    // L1 checks the signatures of all transactions, and its other calls wait meanwhile.
    while calls.count < 4, let part = parts.first, calls.isEmpty || part.witness.count <= room {
      room -= part.witness.count
      calls.append(.verify(parts.removeFirst()))
    }
    return calls
  }

  mutating func nextProverCall(for epoch: Epoch, of chain: PendingChain, at now: Micros) -> Prover
    .Call?
  {
    let table = chain.tip.rules.timetable
    let unproven = chain.unproven
    let end = table.lastSlot(of: epoch)
    // Only whole epochs can be proven.
    let excess = unproven.dropFirst(Prover.blockLimit).first.map { table.epoch(of: $0.slot) }
    let due = unproven.prefix { $0.slot <= end && table.epoch(of: $0.slot) != excess }
    guard let open = session, open.epoch == epoch, due.starts(with: open.sent) else {
      session = Session(epoch: epoch)
      return .startEpoch(epoch)
    }
    guard parts.isEmpty else { return nil }
    if let header = due.dropFirst(open.sent.count).first {
      session?.sent.append(header)
      return .addTx(epoch, header)
    }
    guard chain.tip.header?.slot ?? 0 >= end || now > table.end(of: end) + table.slotLength / 2
    else {
      return nil
    }
    session?.finalisedAt = open.finalisedAt ?? now
    return .finalizeEpoch(epoch)
  }

  mutating func onProofParts(_ answer: [ProofPart]?, for chain: PendingChain, at now: Micros) {
    let table = chain.tip.rules.timetable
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
      failures += 1
    }
  }
}
