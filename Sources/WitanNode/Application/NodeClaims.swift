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
  private var outcomes = History<ClaimOutcome>(limit: 4_096)

  /// Nil for any other application.
  init?(
    for application: some StateMachine, of identity: ReplicaID, _ signer: Signer,
    wake: @escaping @Sendable () -> Void
  ) {
    guard let examiner = (application as? Ledger)?.network?.examiner,
      let pending = examiner.adjudicator as? PendingRulings
    else { return nil }
    responder = ClaimResponder(pending, wake: wake)
    (self.examiner, self.identity, self.signer) = (examiner, identity, signer)
  }

  /// A replica that caught up hasn't judged the claims of a block, and has no verdict on them.
  mutating func note(_ execution: Execution) {
    let claims = ((try? examiner.claims(of: execution.requests)) ?? []).map(\.claim)
    for (claim, ruling) in zip(claims, examiner.adjudicator.rulings(on: claims)) {
      if let outcome = ClaimOutcome(ruling, on: claim) { outcomes.append(outcome) }
    }
  }

  func verdict(on claim: Digest) -> SignedOutcome? {
    outcomes.last { $0.claim == claim }
      .map { SignedOutcome($0, by: identity, with: signer, chain: examiner.chain) }
  }
}
