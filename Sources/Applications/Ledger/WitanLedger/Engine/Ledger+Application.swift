import Witan
import WitanProofs

extension Ledger.Rules: AdmissionPolicy {
  public func isPaid(_ request: Request, in state: Snapshot) -> Bool {
    Ledger(self, state).isPaid(request)
  }

  /// Whether all operations of a request are valid ledger operations. A request may contain one
  /// attribution, because verifying a ring of 100 keys takes as long as hundreds of signatures.
  public func admits(_ request: Request, in state: Snapshot) -> Bool {
    // Only the canonical encoding, by whose first bytes later checks recognise claims.
    let operations = try? request.commands.map { try LedgerOperation(decoding: $0) }
    return operations.map { $0.count(where: \.isAttribution) <= 1 } ?? false
  }

  /// Checks the rules for a block as a whole: no conflicting claims, and no more than the block's budget.
  public func validate(_ block: Block, in state: Snapshot) -> Verdict {
    let fault = network?.examiner.jointFault(in: block.requests)
    return fault.map { .invalid($0.reason) } ?? .valid
  }

  /// Requests with claims are proposed by descending difficulty.
  public func makeQueue() -> any RequestQueue {
    network.map { LedgerQueue($0.examiner) } ?? ClientTurns()
  }
}

extension Ledger.Rules: ProofPolicy {
  public func claims(for operation: LedgerOperation) -> [Claim] {
    operation.claim.map { [$0.claim] } ?? []
  }

  /// Claims must be proved, and denounced votes must have been for invalid blocks. The voter's signature is
  /// verified on execution, because validators' keys are part of a state that a lagging replica may not have yet.
  public func requirement(for request: Request, under parameters: Parameters) -> ProofRequirement? {
    let operations = request.commands.filter(LedgerOperation.needsSolver).compactMap {
      try? LedgerOperation(decoding: $0)
    }
    guard !operations.isEmpty else { return nil }
    guard var examiner = network?.examiner else { return .refusal("this ledger has no network") }
    examiner.rules.claimBudget = parameters.claimBudget
    if let fault = examiner.jointFault(in: [request])
      ?? examiner.screen(operations.compactMap(\.claim))
    {
      return .refusal("\(fault)")
    }
    let own = ProofRequirement(operations.flatMap(claims))
    let votes = operations.compactMap(\.denounced)
    // A block that fails the cheap checks is invalid without a solver.
    let denounced = votes.compactMap { try? examiner.claims(of: $0.block.requests) }.filter {
      examiner.screen($0) == nil
    }
    return ProofRequirement(own.claims + denounced.joined().map(\.claim)) { [examiner] rulings in
      let isGuilty = votes.allSatisfy { (try? $0.verifyBlock(examiner.asking(rulings))) != nil }
      return own.objection(rulings)
        ?? (isGuilty ? nil : "the denounced vote isn't for an invalid block")
    }
  }
}

/// Weighs requests for a `ClaimQueue`.
struct LedgerQueue: RequestQueue {
  private let examiner: BlockExaminer
  private var queue: ClaimQueue

  init(_ examiner: BlockExaminer) {
    self.examiner = examiner
    queue = ClaimQueue(blockBudget: examiner.rules.blockBudget)
  }

  /// The difficulty of a request's claims, and the budget needed to judge it.
  func weight(of request: Request, _ rulings: some Adjudicator) -> ClaimQueue.Weight {
    guard let claims = try? examiner.claims(of: [request]) else { return ClaimQueue.Weight() }
    var weight = ClaimQueue.Weight(claims, rulings.rulings(on: claims.map(\.claim)))
    weight.budget += examiner.budget(ofDenounced: [request])
    // A denunciation proves no claim, but uses the block's budget too.
    if weight.budget > 0 { weight.difficulty = max(1, weight.difficulty) }
    return weight
  }

  mutating func append(_ request: Request, from sender: WorkAccount.Owner, rulings: Rulings) {
    queue.append(request, from: sender, weight: weight(of: request, rulings))
  }

  mutating func remove(_ digests: [Digest]) { queue.remove(digests) }

  mutating func next(count: Int, bytes: Int) -> [Digest] { queue.next(count: count, bytes: bytes) }
}
