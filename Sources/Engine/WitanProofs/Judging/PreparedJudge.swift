import Witan

/// A judge that prepares the solver's next context while it is idle.
///
/// Creating a context takes most of the time for a small claim. A prepared context is as new as any
/// other, so rulings are the same; only the latency improves.
///
/// Use each instance on one thread only.
package struct PreparedJudge: ~Copyable {
  private var context: SolverContext?

  package init() {}

  package mutating func ruling(on claim: Claim) -> Ruling {
    Judge().ruling(on: claim, in: &context)
  }

  /// Creates the next context. Errors are ignored, because the next claim tries again.
  package mutating func prepare() {
    if context == nil { context = try? SolverContext() }
  }

  /// Releases the prepared context, which takes 17 MiB.
  package mutating func rest() { context = nil }
}

extension SolverContext? {
  /// Takes the prepared context, or creates one.
  mutating func takeOrMake() throws(SolverFault) -> SolverContext {
    if let context = take() { return context }
    return try SolverContext()
  }
}
