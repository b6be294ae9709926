/// The judge of the claims that a scenario's clients add to their commands.
public enum ClaimJudge: String, CaseIterable, Hashable, Sendable {
  /// Clients send no claims.
  case none
  /// A model, which trusts what a claim says about itself.
  case simulated
  /// Z3.
  case real
}

/// The members whose solvers prove the claims that they should refute.
public enum WrongSolvers: String, CaseIterable, Hashable, Sendable {
  case none
  /// That of machine 1.
  case one
  case all

  static let machine = 1
}
