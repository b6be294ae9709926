/// A proposed block that the application has accepted, but with requests that neither this replica
/// nor a quorum has proved yet.
///
/// A correct leader's block is open only until the statements that it relays have arrived. A faulty
/// leader's may stay open for long, and change with each statement. Keeping its remaining requests
/// here means that the application validates it only once.
struct OpenBlock: Sendable {
  let block: Block
  /// The requests that remain, in order. The solver works on the first.
  private var requests: ArraySlice<(digest: Digest, requirement: ProofRequirement)> = []
  /// Whether a ruling or a statement for the first request has arrived since the last `advance`.
  var hasNews = false
  /// Nil while it is unknown. It stays unknown if the solver can't decide a claim that no quorum
  /// proves: calling the block invalid would make the replica suspect a leader that may be correct.
  private(set) var verdict: Verdict?

  private static let refusal = Verdict.invalid(
    InvalidBlockError(code: 3, "it contains a claim that isn't proved"))

  init(
    _ block: Block, requests: [(digest: Digest, requirement: ProofRequirement)], known: Rulings,
    isVouchedFor: (Digest) -> Bool
  ) {
    self.block = block
    for request in requests {
      switch request.requirement.finding(under: known) {
      case .proved: break
      case .refused: verdict = Self.refusal
      // Don't wait for the solver if a quorum has proved the request. A faulty member could
      // otherwise complete that quorum, withhold its vote, and keep this replica's solver busy.
      case .inconclusive, .unsolved:
        if !isVouchedFor(request.digest) { self.requests.append(request) }
      }
    }
  }

  var awaitedRequest: Digest? { verdict == nil ? requests.first?.digest : nil }

  /// Passes the requests that are proved by now, and queues the claims of the next one.
  mutating func advanceToVerdict(
    with claims: inout ClaimScheduler, isVouchedFor: (Digest) -> Bool
  ) {
    hasNews = false
    while verdict == nil, let (digest, requirement) = requests.first {
      var finding = requirement.finding(under: claims.known)
      if finding.isOpen, !isVouchedFor(digest) {
        let leader = Sender.replica(block.header.proposer)
        guard
          let rulings = claims.requestRulings(
            on: requirement.allClaims, for: .validate(block), of: [leader])
        else { return }
        finding = requirement.finding(under: rulings)
        if finding.isOpen { return }
      }
      claims.withdraw([block.digest])
      requests.removeFirst()
      if case .refused = finding { verdict = Self.refusal }
    }
    verdict = verdict ?? .valid
  }
}
