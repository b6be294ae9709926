import Synchronization
import Witan
import WitanLedger
import WitanNode
import WitanNodeProofs
import WitanProofs

extension NodeConfiguration {
  /// Has the node judge a ledger's claims in worker processes, submit its verdicts, and report offences.
  /// Returns the ledger to run.
  public mutating func judgeClaims(of ledger: Ledger) throws -> Ledger {
    let pending = try PendingRulings(for: self)
    let identity = try id
    let signer = Signer(key)
    let network = Ledger.Network(
      genesis: genesis, scheme: .remembered(VerificationCache()), adjudicator: pending)
    responder = {
      LedgerResponder(
        claims: ClaimResponder(pending, wake: $0), network: network, pending: pending,
        identity: identity, signer: signer)
    }
    var judged = ledger
    judged.network = network
    return judged
  }
}

/// Judges claims before a vote, and passes verdicts and evidence to a `LedgerAgent`.
private struct LedgerResponder: NodeResponder {
  /// Outcomes from the pool's threads.
  final class Outcomes: Sendable {
    let new = Mutex<[ClaimOutcome]>([])
  }

  var claims: ClaimResponder
  let network: Ledger.Network
  let pending: PendingRulings
  let identity: ReplicaID
  let signer: Signer
  let outcomes = Outcomes()
  var agent = LedgerAgent()
  var detector = FalseVoteDetector()
  var falseVotes: [FalseVote] = []
  /// The latest blocks that the replica had to vote on.
  var blocks: [Block] = []

  var solvers: [SolverVersion]? { claims.solvers }
  var problem: String? { claims.problem }

  mutating func use(_ solver: SolverVersion) { claims.use(solver) }

  mutating func respond(to question: Question, _ application: Respond) -> Response? {
    if case .validate(let block) = question { blocks = blocks.suffix(7) + [block] }
    return claims.respond(to: question, application).map { watch($0) }
  }

  mutating func resume(_ application: Respond) -> [Response] {
    claims.resume(application).map { watch($0) }
  }

  private mutating func watch(_ response: Response) -> Response {
    if case .validated(let digest, .invalid) = response, let examiner = network.examiner,
      let block = blocks.last(where: { $0.digest == digest })
    {
      falseVotes += detector.refuse(block, examiner)
    }
    return response
  }

  mutating func observe(_ activity: NodeActivity, at now: Micros) {
    switch activity {
    case .received(let statement):
      if let vote = detector.record(statement) { falseVotes.append(vote) }
    case .found(let evidence): agent.add(.convict(evidence), at: now)
    case .executed(let execution, let ledger):
      judgeClaims(of: execution)
      for case .outvoted(let verdict) in (ledger as? Ledger)?.events ?? [] {
        agent.add(.refute(verdict), at: now)
      }
    }
  }

  mutating func nextRequest(to application: some Replicated, at now: Micros) -> [[UInt8]] {
    guard let ledger = application as? Ledger else { return [] }
    for outcome in outcomes.new.withLock({ exchange(&$0, with: []) }) {
      let verdict = SignedOutcome(
        outcome, by: identity, with: signer, chain: network.genesis.digest)
      agent.add(.settle(VerdictCertificate([verdict])), at: now)
    }
    // Validators take turns, because only the first gets its deposit back.
    let turn = now + .seconds(5) * UInt64(identity.rawValue % 16)
    var offences: Set<Offence> = []
    for vote in exchange(&falseVotes, with: []) where offences.insert(Offence(vote)).inserted {
      agent.add(.denounce(vote), at: turn)
    }
    return agent.nextRequest(by: signer.publicKey, to: ledger, at: now).map(\.encoded)
  }

  /// A replica that was slower than the quorum hasn't judged the claims of a block. It does so when
  /// the pool is idle, to earn its share.
  private func judgeClaims(of execution: Execution) {
    let claims = ((try? network.examiner?.claims(of: execution.requests)) ?? []).map(\.claim)
    let (pool, solver) = (pending.pool, pending.solver)
    for (claim, known) in zip(claims, pool.knownRulings(on: claims)) {
      let keep: @Sendable ([Ruling]) -> Void = { [outcomes] rulings in
        guard let outcome = ClaimOutcome(rulings[0], on: claim, by: solver) else { return }
        outcomes.new.withLock { $0.append(outcome) }
      }
      if let known { keep([known]) } else { pool.judge([claim], isOffer: true, then: keep) }
    }
  }
}
