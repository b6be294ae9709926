import Witan
import WitanCrypto
import WitanEvents
import WitanLedger
import WitanProofs

/// The claims of a node whose application is a ledger with ``PendingRulings`` as its adjudicator.
/// They are judged in the pool, and the verdicts on executed ones are kept for their clients.
struct NodeClaims {
  var responder: ClaimResponder
  private let examiner: BlockExaminer
  private let identity: ReplicaID
  private let signer: Signer
  private let pool: ProofPool
  private let outcomes = ConditionLock(History<ClaimOutcome>(limit: 4_096))

  /// Nil for any other application.
  init?(
    for application: some StateMachine, of identity: ReplicaID, _ signer: Signer,
    wake: @escaping @Sendable () -> Void
  ) {
    guard let examiner = (application as? Ledger)?.network?.examiner,
      let pending = examiner.adjudicator as? PendingRulings
    else { return nil }
    responder = ClaimResponder(pending, wake: wake)
    pool = pending.pool
    (self.examiner, self.identity, self.signer) = (examiner, identity, signer)
  }

  /// A replica that was slower than the quorum hasn't judged the claims of a block. It does so when
  /// the pool is idle, to earn its share.
  func note(_ execution: Execution) {
    let claims = ((try? examiner.claims(of: execution.requests)) ?? []).map(\.claim)
    for (claim, known) in zip(claims, pool.knownRulings(on: claims)) {
      let keep: @Sendable ([Ruling]) -> Void = { [outcomes] rulings in
        guard let outcome = ClaimOutcome(rulings[0], on: claim) else { return }
        outcomes.enter { $0.append(outcome) }
      }
      if let known { keep([known]) } else { pool.judge([claim], isOffer: true, then: keep) }
    }
  }

  func verdict(on claim: Digest) -> SignedOutcome? {
    outcomes.enter { $0.last { $0.claim == claim } }
      .map { SignedOutcome($0, by: identity, with: signer, chain: examiner.chain) }
  }
}
