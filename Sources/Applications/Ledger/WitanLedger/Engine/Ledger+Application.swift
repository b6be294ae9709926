import Witan
import WitanProofs

extension Ledger.Rules {
  /// Whether all operations of a request are valid ledger operations. A request may contain one
  /// ring signature or counterexample, because verifying it may take as long as hundreds of
  /// signatures.
  public func admits(_ request: Request, in state: Snapshot) throws -> Bool {
    // Only the canonical encoding, by whose first bytes later checks recognise claims.
    let operations = try? request.commands.map { try LedgerOperation(decoding: $0) }
    return operations != nil
      && request.commands.count(where: LedgerOperation.needsVerification) <= 1
  }

  /// Checks the rules for a block as a whole: no conflicting claims, and no more than the block's
  /// budget.
  public func validate(_ block: Block, in state: Snapshot) -> Verdict {
    let error = network?.examiner.jointError(in: block.requests)
    return error.map { .invalid($0.reason) } ?? .valid
  }

  /// Requests with claims are proposed by descending difficulty.
  public func makeQueue() -> any RequestQueue {
    network.map { LedgerQueue($0.examiner) } ?? FairRequestQueue()
  }
}

extension Ledger.Rules {
  public func claims(for operation: LedgerOperation) -> [Claim] {
    operation.claim.map { [$0.claim] } ?? []
  }

  /// Claims must be signed, within their budgets, and proved. A vote for a false claim can be
  /// reported only if a quorum refutes that claim: a fault that many solvers share is no offence.
  public func requirement(for request: Request, under parameters: Parameters) -> ProofRequirement? {
    let operations = request.commands.filter(LedgerOperation.needsSolver).compactMap {
      try? LedgerOperation(decoding: $0)
    }
    guard !operations.isEmpty else { return nil }
    guard var examiner = network?.examiner else { return .refusal("this ledger has no network") }
    examiner.rules.claimBudget = parameters.claimBudget
    if let error = examiner.jointError(in: [request])
      ?? examiner.screen(operations.compactMap(\.claim))
    {
      if case .claim(_, .budget) = error { return .refusal("\(error)", isFinal: false) }
      return .refusal("\(error)")
    }
    let disputed = operations.compactMap { $0.falseVote?.disputedClaim(examiner) }
    guard disputed.allSatisfy({ $0.budget <= parameters.claimBudget }) else {
      return .refusal("the disputed claim exceeds the network's budget", isFinal: false)
    }
    let claims = operations.flatMap(claims)
    return claims.isEmpty && disputed.isEmpty ? nil : ProofRequirement(claims, refuting: disputed)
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

  /// The difficulty of a request's claims, and the budget needed to check it.
  func weight(of request: Request, _ rulings: some ClaimSolver) -> ClaimQueue.Weight {
    guard let claims = try? examiner.claims(of: [request]) else { return ClaimQueue.Weight() }
    var weight = ClaimQueue.Weight(claims, rulings.rulings(on: claims.map(\.claim)))
    // A claim that only other members have proved uses the block's budget too.
    if weight.budget > 0 { weight.difficulty = max(1, weight.difficulty) }
    return weight
  }

  mutating func append(_ request: Request, from sender: Sender, rulings: Rulings) {
    queue.append(request, from: sender, weight: weight(of: request, rulings))
  }

  mutating func remove(_ digests: [Digest]) { queue.remove(digests) }

  mutating func remove(_ digest: Digest, of sender: Sender) { queue.remove(digest, of: sender) }

  mutating func charge(_ cost: Int, to sender: Sender) { queue.charge(cost, to: sender) }

  mutating func next(count: Int, room: inout BlockRoom) -> [Digest] {
    queue.next(count: count, room: &room)
  }
}
