import Witan
import WitanProofs

/// The admission and order of requests.
extension Ledger: Deployment {
  /// Whether all operations of a request are valid ledger operations. A request may contain one
  /// attribution, because verifying a ring of 100 keys takes as long as hundreds of signatures.
  public func admits(_ request: Request) -> Bool {
    // Only the canonical encoding, by whose first bytes later checks recognise claims.
    let operations = try? request.commands.map { try LedgerOperation(decoding: $0) }
    return operations.map { $0.count(where: \.isAttribution) <= 1 } ?? false
  }

  /// Claims must be proved, and denounced votes must have been for invalid blocks. The voter's signature is
  /// verified on execution, because validators' keys are part of a state that a lagging replica may not have yet.
  public func judge(_ request: Request, under parameters: Parameters) -> ProofStatus {
    let operations = request.commands.filter(LedgerOperation.needsSolver)
      .compactMap { try? LedgerOperation(decoding: $0) }
    guard !operations.isEmpty else { return .noClaims }
    guard var examiner = network?.examiner else {
      return .refused(reason: "this ledger judges no claims")
    }
    examiner.rules.claimBudget = parameters.claimBudget
    if let fault = examiner.jointFault(in: [request])
      ?? examiner.examine(operations.compactMap(\.claim)).fault
    {
      return .refused(reason: "\(fault)")
    }
    let isGuilty = operations.compactMap(\.denounced).allSatisfy {
      (try? $0.verifyBlock(examiner)) != nil
    }
    return isGuilty ? .proved : .refused(reason: "the denounced vote isn't for an invalid block")
  }

  /// Records the block since which the proof rules are unchanged: earlier votes were right or wrong by other ones.
  public mutating func adopt(_ parameters: Parameters, in header: BlockHeader) throws {
    limitStorage(to: parameters.storageQuota)
    guard let first = network?.genesis.parameters,
      try (first.solver, first.claimBudget) != (parameters.solver, parameters.claimBudget)
        || record(.rulesChange) != nil
    else { return }
    try transact(by: PublicKey(), in: header.height, at: header.timestamp) {
      $0[StateKey.rulesChange.row] = .mark(header.height)
    }
  }

  /// Checks the rules for a block as a whole: no conflicting claims, and no more than the block's
  /// budget. Each request was checked by ``admits(_:)``.
  public func validate(_ block: Block) -> Verdict {
    let fault = network?.examiner?.jointFault(in: block.requests)
    return fault.map { .invalid($0.reason) } ?? .valid
  }

  /// An idle network makes blocks until a change of stakes has taken effect.
  public var deadline: Micros? {
    network?.genesis.parameters.epochLength ?? 0 > 0 && nextMembers != nil ? 0 : nil
  }

  /// Requests with claims are proposed by descending difficulty.
  public var queue: ClaimQueue {
    ClaimQueue(blockBudget: network?.examiner?.rules.blockBudget ?? .max)
  }

  /// The difficulty of a request's claims, and the budget needed to judge it.
  public func weigh(_ request: Request) -> ClaimQueue.Weight {
    guard let examiner = network?.examiner, let claims = try? examiner.claims(of: [request]) else {
      return ClaimQueue.Weight()
    }
    let rulings = claims.isEmpty ? [] : examiner.adjudicator.rulings(on: claims.map(\.claim))
    var weight = ClaimQueue.Weight(claims, rulings)
    let budget = examiner.budget(ofDenounced: [request])
    // A denunciation proves no claim, but uses the block's budget too.
    if budget > 0 { weight.difficulty = max(1, weight.difficulty) }
    weight.budget += budget
    return weight
  }
}
