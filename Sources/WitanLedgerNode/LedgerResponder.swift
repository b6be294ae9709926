import Synchronization
import Witan
import WitanEvents
import WitanLedger
import WitanNode
import WitanNodeProofs
import WitanProofs

extension NodeConfiguration {
  /// Has the node judge a ledger's claims in worker processes, and give clients its signed verdicts on them.
  /// Returns the ledger to run.
  public mutating func judgeClaims(of ledger: Ledger) throws -> Ledger {
    let (pending, identity, signer) = try (PendingRulings(for: self), id, Signer(key))
    let network = Ledger.Network(genesis: genesis, adjudicator: pending)
    let outcomes = Outcomes()
    responder = {
      LedgerResponder(
        claims: ClaimResponder(pending, wake: $0), examiner: network.examiner, pending: pending,
        outcomes: outcomes)
    }
    questions["verdict"] = { [chain = genesis.digest] bytes in
      let claim = Digest(bytes: bytes)
      return outcomes.latest.withLock { $0.last { $0.claim == claim } }
        .map { SignedOutcome($0, by: identity, with: signer, chain: chain).encoded }
    }
    var judged = ledger
    judged.network = network
    return judged
  }
}

extension ByteClient {
  /// The verdicts of a ledger's validators on a claim that a recent block has proved, as far as they
  /// arrive within this time. `LedgerOperation.settle` submits them.
  public func verdicts(on claim: Digest, within time: Micros = .seconds(2)) async -> [SignedOutcome]
  {
    let answers = await ask("verdict", claim.bytes, within: time)
    // A single invalid verdict would spoil the whole certificate.
    return members.members.compactMap { member in
      guard let verdict = answers[member.id].flatMap({ try? SignedOutcome(decoding: $0) }),
        verdict.signer == member.id, verdict.outcome.claim == claim,
        verdict.isSigned(by: member.key, chain: genesis.digest, scheme: .ed25519)
      else { return nil }
      return verdict
    }
  }
}

/// The outcomes of the latest executed claims.
private final class Outcomes: Sendable {
  let latest = Mutex(History<ClaimOutcome>(limit: 4_096))
}

/// Judges claims before a vote, and keeps the outcomes of executed ones.
private struct LedgerResponder: NodeResponder {
  var claims: ClaimResponder
  let examiner: BlockExaminer?
  let pending: PendingRulings
  let outcomes: Outcomes

  var solvers: [SolverVersion]? { claims.solvers }
  var problem: String? { claims.problem }
  mutating func use(_ solver: SolverVersion) { claims.use(solver) }

  mutating func respond(to question: Question, _ application: Respond) -> Response? {
    let response = claims.respond(to: question, application)
    if case .execute(let execution) = question { keepOutcomes(of: execution) }
    return response
  }

  mutating func resume(_ application: Respond) -> [Response] { claims.resume(application) }

  /// A replica that was slower than the quorum hasn't judged the claims of a block. It does so when
  /// the pool is idle, to earn its share.
  private func keepOutcomes(of execution: Execution) {
    let claims = ((try? examiner?.claims(of: execution.requests)) ?? []).map(\.claim)
    let (pool, solver) = (pending.pool, pending.solver)
    for (claim, known) in zip(claims, pool.knownRulings(on: claims)) {
      let keep: @Sendable ([Ruling]) -> Void = { [outcomes] rulings in
        guard let outcome = ClaimOutcome(rulings[0], on: claim, by: solver) else { return }
        outcomes.latest.withLock { $0.append(outcome) }
      }
      if let known { keep([known]) } else { pool.judge([claim], isOffer: true, then: keep) }
    }
  }
}
