import Witan

/// A solver that prepares Z3's next context while it is idle.
///
/// Creating a Z3 context takes most of the time needed to check a small claim. Each prepared
/// context is used for only one claim, so the rulings equal those of `Z3Solver`; only the latency
/// improves.
///
/// Use each instance on one thread only.
package struct PreparedSolver: ~Copyable {
  private var context: SolverContext?

  package init() {}

  package mutating func ruling(on claim: Claim) -> Ruling {
    Z3Solver().ruling(on: claim, in: &context)
  }

  /// Creates the context for the next claim in advance. An error is ignored, because checking that
  /// claim then tries again to create a context.
  package mutating func prepare() {
    if context == nil { context = try? SolverContext() }
  }

  /// Releases the prepared context, which takes 17 MiB.
  package mutating func rest() { context = nil }
}

extension SolverContext? {
  /// Takes the prepared context, or creates one.
  mutating func takeOrMake() throws(SolverError) -> SolverContext {
    if let context = take() { return context }
    return try SolverContext()
  }
}
