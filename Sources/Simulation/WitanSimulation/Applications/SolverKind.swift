/// Selects the solver that decides claims, the logical statements that a scenario's clients add to
/// their commands.
public enum SolverKind: String, CaseIterable, Hashable, Sendable {
  /// Clients send no claims.
  case none
  /// A stand-in for the solver decides. Each claim itself says whether it is true.
  case simulated
  /// The real solver, Z3, decides.
  case real
}

/// Selects the members with a faulty solver, which proves claims that it should refute.
public enum WrongSolvers: String, CaseIterable, Hashable, Sendable {
  case none
  /// Only the solver of machine 1 is faulty.
  case one
  case all

  static let machine = 1
}
