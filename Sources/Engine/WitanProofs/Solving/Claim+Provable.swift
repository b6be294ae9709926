import Witan

extension Claim: Provable {
  private static let solver = CachingSolver(Z3Solver())

  public func solveInThisProcess() -> Ruling { Self.solver.rulings(on: [self])[0] }
}

extension Rulings: ClaimSolver {
  /// Looks up the stored ruling for each claim. A claim without one gets `Ruling.missing`, which
  /// rejects it as not checked yet, and can't serve as evidence against any member.
  public func rulings(on claims: [Claim]) -> [Ruling] { claims.map { self[$0] ?? .missing } }
}
