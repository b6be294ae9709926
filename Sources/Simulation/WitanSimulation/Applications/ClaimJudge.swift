/// The judge of the claims that a scenario's clients add to their commands.
public enum ClaimJudge: String, CaseIterable, Hashable, Sendable {
  /// Clients send no claims.
  case none
  /// A model, which trusts what a claim says about itself.
  case simulated
  /// Z3.
  case real
}
