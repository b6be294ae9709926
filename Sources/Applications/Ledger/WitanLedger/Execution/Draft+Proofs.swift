import Witan
import WitanProofs

/// Claims that every replica checked before it voted, and votes for invalid blocks.
///
/// Execution never runs a solver, so replicas that checked a block and replicas that fetched it
/// later reach the same state.
extension Draft {
  /// Records a proved claim and marks its spends, once. The oldest deposit determines the author of
  /// its theorem, even if a copy of the claim ran first.
  mutating func prove(_ signed: SignedClaim, in context: Context) throws(LedgerError) {
    let claim = signed.claim
    let (since, _, deposit) = try useDeposit(for: .prove(signed), in: context)
    let theorem = StateKey.theorem(claim.theorem)
    let known = try record(theorem).theorem
    let isOldest = known.map { since < $0.since } ?? true
    if isOldest { try set(theorem, .theorem(Theorem(author: signed.author, since: since))) }
    guard try record(.proof(claim.digest)) == nil else {
      guard isOldest || deposit > 0 else { throw .proved }
      let cost = context.economy.fees.cost(ofDifficulty: 0, deposit: deposit)
      return try release(deposit, to: context.client, burning: cost)
    }
    let proved = ProvedClaim(
      height: context.height, submitter: context.client, deposit: deposit, isFirst: known == nil,
      summary: ProvedClaim.Summary(claim))
    try set(.proof(claim.digest), .proof(proved))
    try charge(records: claim.spends.count, in: context)
    for spend in claim.spends {
      let digest = spend.encodedDigest
      guard try record(.spend(digest)) == nil else { throw .spent }
      try set(.spend(digest), .mark(context.height))
    }
  }

  /// Slashes a validator that voted for an invalid block, or said that it had proved a false claim.
  mutating func denounce(
    _ vote: FalseVote, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerError) {
    let network = try context.requireNetwork()
    let key = try validator(vote.culprit).key
    do throws(FalseVote.VerificationError) {
      try vote.verifyVote(key: key, chain: network.genesis.digest, scheme: network.scheme)
      _ = try vote.verifyBlock(network.examiner)
    } catch { throw .noOffence }
    let economy = context.economy
    // Otherwise a validator could have its future offences punished while it has no stake.
    guard !vote.isEarly(at: context.timestamp) else { throw .early }
    if let claim = vote.disputedClaim(network.examiner) {
      // The quorum that refutes the claim now may have proved it with earlier solvers.
      // A theorem doesn't cover its witness, and so doesn't excuse a wrong one.
      let key: StateKey =
        claim.expectation == .unsatisfiable ? .theorem(claim.theorem) : .proof(claim.digest)
      guard try record(key) == nil, !vote.isLate(at: context.timestamp, under: economy)
      else {
        throw .noOffence
      }
    }
    try report(Offence(vote, under: economy), by: .denounce(vote), &events, in: context)
  }
}

extension FalseVote {
  func isEarly(at now: Timestamp) -> Bool { time > now + Statement.endorsementTolerance }

  /// Whether the time for reporting a false claim is over. A statement counts even if its signer has
  /// dated it back a little, so that much is added.
  func isLate(at now: Timestamp, under economy: Economy) -> Bool {
    let margin = block == nil ? Statement.endorsementTolerance : .zero
    return counterexample != nil && now > time + economy.term + economy.reportDelay + margin
  }
}

extension LedgerOperation {
  /// The claim of a `prove` operation.
  var claim: SignedClaim? { if case .prove(let claim) = self { claim } else { nil } }

  var falseVote: FalseVote? { if case .denounce(let vote) = self { vote } else { nil } }

  /// The claim in an encoded operation; nil for other kinds of operation.
  static func claim(in bytes: [UInt8]) throws(FormatError) -> SignedClaim? {
    guard carriesClaim(bytes) else { return nil }
    return try LedgerOperation(decoding: bytes).claim
  }
}

extension BlockExaminer {
  /// The reason why requests can't be in one block, regardless of the solver's rulings; nil if they
  /// can.
  func jointError(in requests: [Request]) -> BlockError? {
    do throws(BlockError) { return jointError(of: try claims(of: requests)) } catch { return error }
  }
}
