import Witan
import WitanProofs

/// The ledger as a replicated application.
extension Ledger: MapApplication {
  /// Whether all operations of a request are valid ledger operations. A request may contain one
  /// attribution, because verifying a ring of 100 keys takes as long as hundreds of signatures.
  /// Claims must be proved, and denounced votes must have been for invalid blocks; both are judged
  /// here, on arrival and before a vote. The voter's signature is verified on execution, because
  /// validators' keys are part of a state that a lagging replica may not have yet.
  public func admits(_ request: Request) -> Bool {
    guard let operations = try? Self.operations(of: request),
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

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    prepare(for: requests, in: header)
  }

  /// Runs a request and returns its ``LedgerReceipt``.
  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    perform(request, in: header).bytes
  }

  public mutating func end(_ header: BlockHeader) { try? finish(header) }

  /// The record at the queried ``StateKey``: a 1 and the record, or a 0 if there is none.
  public func answer(_ query: [UInt8]) -> [UInt8] {
    (try? Self.certifiedAnswer(to: query, in: state)) ?? []
  }

  public static func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    guard (try? StateKey(decoding: query)) != nil else { return nil }
    return try state.value(of: query).map { [1] + $0 } ?? [0]
  }

  /// The record in an answer; nil if there is none or the answer is malformed.
  public static func record(in answer: [UInt8]) -> Record? {
    guard answer.first == 1 else { return nil }
    return try? Record(decoding: Array(answer.dropFirst()))
  }
}
