import Witan
import WitanLedger
import WitanProofs
import WitanSimulation

/// False claims, and the evidence against those that vote for them.
extension LedgerWorkload {
  func invalidOperations(_ number: UInt64, _ context: AdversaryContext) -> [[UInt8]] {
    (context.hasClaims ? falseClaims(number, context) : nil) ?? [Array("no operation".utf8)]
  }

  /// Correct machines match the votes that they receive with the blocks that they refuse.
  func observe(_ observation: Observation, in run: inout Run) {
    let node = observation.node
    guard run.oracle.context.isCorrect(node) else { return }
    if run.cluster.configuration.wrongSolvers == .all { inform(of: observation, in: &run) }
    switch observation.event {
    case .report(.evidence(let evidence)):
      run.duties.agent.add(.convict(evidence), at: Timestamp(observation.time))
    case .report(.falseEndorsement(let evidence)): denounce(FalseVote(evidence), by: node, in: &run)
    case .executed:
      let events = run.cluster.machines[node].host.application.output.events(of: Ledger.Rules.self)
      for case .slashed(let id, let kind, _) in events
      where kind == .falseVote && !run.oracle.context.mayVoteAgainstQuorum(id) {
        run.cluster.observe(.lapsed("the correct \(id) is slashed", kind: .falseEvidence), at: node)
      }
    case .died: run.duties.detectors[node] = nil
    case .delivered(let message, _) where run.cluster.configuration.solverKind != .none:
      guard let signed = message.signed,
        let evidence = run.duties.detectors[node, default: FalseVoteDetector()].record(signed)
      else { return }
      denounce(evidence, by: node, in: &run)
    case .validated(let block, .invalid):
      guard let examiner = run.examiner else { return }
      let rulings = run.cluster.machines[node].host.rulings
      let allEvidence = run.duties.detectors[node, default: FalseVoteDetector()]
        .refuse(block, examiner, asking: rulings)
      for evidence in allEvidence { denounce(evidence, by: node, in: &run) }
    default: break
    }
  }

  private func inform(of observation: Observation, in run: inout Run) {
    var allEvidence: [FalseVote] = []
    if case .delivered(let message, _) = observation.event, let signed = message.signed {
      allEvidence = run.duties.informer.record(signed).map { [$0] } ?? []
    } else if case .validated(let block, .valid) = observation.event, let examiner = run.examiner {
      let solver = run.cluster.configuration.solverKind.instance
      allEvidence = run.duties.informer.refuse(block, examiner, asking: solver)
    }
    for evidence in allEvidence { submit(evidence, in: &run) }
  }

  /// Returns false if the offence was submitted before.
  @discardableResult
  private func submit(_ evidence: FalseVote, in run: inout Run) -> Bool {
    guard let economy = Ledger(run.cluster.application)?.economy,
      run.duties.denounced.insert(Offence(evidence, under: economy)).inserted
    else { return false }
    let now = run.cluster.now
    run.duties.agent.add(.denounce(evidence), at: Timestamp(now))
    return true
  }

  /// Every correct machine finds the evidence, which is verified and submitted once.
  private func denounce(_ evidence: FalseVote, by node: Int, in run: inout Run) {
    if let header = evidence.block?.header {
      run.cluster.observe(
        .denounced(Denunciation(of: evidence.vote, for: header, encoded: evidence.encoded)),
        at: node)
    }
    guard submit(evidence, in: &run), let examiner = run.examiner else { return }
    do {
      _ = try FalseVote(decoding: evidence.encoded).verify(
        by: run.cluster.machines[node].host.verifier, examiner)
    } catch {
      let detail = "its evidence that \(evidence.culprit) cast a false vote is invalid: \(error)"
      run.cluster.observe(.lapsed(detail, kind: .falseEvidence), at: node)
    }
  }

  /// Invalid claims: refuted, unsigned, over budget, conflicting, writing files, or malformed.
  private func falseClaims(_ number: UInt64, _ context: AdversaryContext) -> [[UInt8]]? {
    guard let author = context.signer(of: context.id) else { return nil }
    func claim(
      _ script: String, budget: UInt32 = 1_000, title: String = "a lie", spends: [Spend] = []
    ) -> SignedClaim? {
      SampleClaims.signed(
        "(set-info :status unsat)" + script, title, budget: budget, spends: spends, by: author,
        chain: context.chain)
    }
    let claims: [SignedClaim?]
    // A leader proposes only a few invalid blocks, so the kind is drawn.
    var draw = context.draw.split("false claim", number)
    switch draw.integer(in: 0...7) {
    case 0, 6, 7: claims = [SampleClaims.falseClaim(number, by: author, chain: context.chain)]
    case 1:
      claims = [
        claim("(assert false)").map {
          SignedClaim(
            $0.claim, author: author.publicKey, signature: Signature(), countersignatures: [])
        }
      ]
    case 2: claims = [claim("(assert false)", budget: context.parameters.claimBudget &+ 1)]
    case 3:
      let coin = Spend(owner: author.publicKey, thing: SHA256.hash([1]))
      claims = ["once", "twice"].map { claim("(assert false)", title: $0, spends: [coin]) }
    case 4:
      claims = [claim("(set-option :regular-output-channel \"witan-was-here\")(assert false)")]
    default:
      return SampleClaims.claim(number, by: author, chain: context.chain).map {
        [LedgerOperation.prove($0).encoded.dropLast()].map(Array.init)
      }
    }
    return claims.compactMap { $0.map { LedgerOperation.prove($0).encoded } }
  }
}
