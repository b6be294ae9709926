import Witan
import WitanEvents
import WitanLedger
import WitanSimulation

extension AnyReplicated {
  /// The ledger; nil for another application.
  public var ledger: Ledger? { machine as? Ledger }
}

extension Cluster {
  /// The ledgers by machine; empty for another application.
  public var ledgers: [Ledger] { machines.compactMap(\.host.application.ledger) }
}

extension Ledger: AccountingApplication {
  package var claimExaminer: (any ClaimExaminer)? { network?.examiner.map(LedgerExaminer.init) }

  package var lastTransition: (any Sendable)? { transition }

  package func blockAccount(of execution: Execution) -> BlockAccount {
    let examiner = network?.examiner
    let claims = (try? examiner?.claims(of: execution.requests)) ?? []
    let rulings = examiner?.adjudicator.rulings(on: claims.map(\.claim)) ?? []
    return BlockAccount(
      sequence: execution.sequence, claims: claims.count,
      difficulty: rulings.reduce(0) { $0 &+ $1.difficulty }, entries: events.compactMap(Self.entry))
  }

  private static func entry(of event: Event) -> BlockAccount.Entry? {
    switch event {
    case .confirmed(let id, let claim): (.verdictGiven, id, claim.mark, 1)
    case .outvoted(let verdict): (.verdictGiven, verdict.signer, verdict.outcome.claim.mark, 0)
    case .earned(let id, let amount): (.rewardPaid, id, amount.units, 0)
    case .slashed(let id, let offence, let amount): (.slashed, id, amount.units, offence.rawValue)
    // These follow from other events, or concern no replica.
    case .inaccurate, .rewarded, .doubleSpent: nil
    }
  }

  package func replicated(judging judge: ClaimJudge) -> Ledger {
    var ledger = judging(judge)
    ledger.leavesTransitions = false
    return ledger
  }

  /// The same ledger with its own adjudicator, whose cache is empty.
  func judging(_ judge: ClaimJudge) -> Ledger {
    guard let network, let adjudicator = judge.adjudicator
    else { return self }
    var ledger = self
    ledger.network = Network(
      genesis: network.genesis, scheme: network.scheme, adjudicator: adjudicator)
    return ledger
  }
}
