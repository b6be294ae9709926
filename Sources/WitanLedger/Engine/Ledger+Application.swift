import Witan
import WitanProofs

/// The admission and order of requests.
extension Ledger: Deployment {
  /// Whether all operations of a request are valid ledger operations. A request may contain one
  /// attribution, because verifying a ring of 100 keys takes as long as hundreds of signatures.
  /// Claims must be proved, and denounced votes must have been for invalid blocks; both are judged
  /// here, on arrival and before a vote. The voter's signature is verified on execution, because
  /// validators' keys are part of a state that a lagging replica may not have yet.
  public func admits(_ request: Request) -> Bool {
    guard let operations = try? request.commands.map({ try LedgerOperation(decoding: $0) }),
      operations.count(where: \.isAttribution) <= 1
    else { return false }
    let claims = operations.compactMap(\.claim)
    let votes = operations.compactMap(\.denounced)
    guard !claims.isEmpty || !votes.isEmpty else { return true }
    guard let examiner = network?.examiner, examiner.jointFault(in: [request]) == nil else {
      return false
    }
    return examiner.examine(claims).verdict == .valid
      && votes.allSatisfy { (try? $0.verifyBlock(examiner)) != nil }
  }

  /// Checks the rules for a block as a whole: no conflicting claims, and no more than the block's
  /// budget. Each request was checked by ``admits(_:)``.
  public func validate(_ block: Block) -> Verdict {
    let fault = network?.examiner?.jointFault(in: block.requests)
    return fault.map { .invalid($0.reason) } ?? .valid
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
