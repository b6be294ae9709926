import Witan

/// A judge that prepares the solver's next context while it is idle.
///
/// Creating a Z3 context takes most of the time needed to judge a small claim. Each prepared
/// context is used for only one claim, so the rulings equal those of `Judge`; only the latency
/// improves.
///
/// Use each instance on one thread only.
package struct PreparedJudge: ~Copyable {
  private var context: SolverContext?

  package init() {}

  package mutating func ruling(on claim: Claim) -> Ruling {
    Judge().ruling(on: claim, in: &context)
  }

  /// Creates the context for the next claim in advance. An error is ignored, because judging that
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
