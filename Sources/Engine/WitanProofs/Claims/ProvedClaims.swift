import Witan

/// Claims that are known to be proved, for example from receipts.
package struct ProvedClaims: Sendable {
  private let theorems: Set<Digest>
  private let contradictions: [ClaimContent]

  package init(_ claims: [Claim]) {
    theorems = Set(claims.map(\.theorem))
    contradictions = claims.compactMap(ClaimContent.init)
  }

  /// What they show about another claim: it has the same statement as one of them, or contains assertions
  /// that contradict each other. Nil if they show nothing.
  ///
  /// The text has no witness, because equal statements may give their names to different constants.
  package func finding(on claim: Claim) -> String? {
    guard claim.expectation == .unsatisfiable else {
      return theorems.contains(claim.theorem) ? Claim.Expectation.consistency() : nil
    }
    let isProved =
      theorems.contains(claim.theorem)
      || ClaimContent(claim).map { whole in contradictions.contains { $0.isPart(of: whole) } }
        == true
    return isProved ? Claim.Expectation.contradiction : nil
  }
}
