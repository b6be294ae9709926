import Witan

extension Run {
  /// The verdict on a run, by the rules of a ``Trial``.
  ///
  /// Recovery may fail even if the run itself went well, and a cluster that refuses all requests
  /// has none pending. So a copy of the run continues under load, then with all faults healed, and
  /// must serve each client once more; the run itself is left as it ended.
  package struct Judgement: Sendable {
    package let outcome: Outcome
    /// The violations, by time.
    package let violations: [Violation]
    /// The copy, if the first violation came only after the run's end. A recording then continues with it.
    package let continuation: Run?

    /// Judges a run after ``Run/complete(_:onDecision:onObservations:)``.
    package init(of run: Run, _ scenario: Scenario, _ outcome: Outcome) {
      self.outcome = outcome
      let earlier = run.violations
      var run = run
      run.recorded = []
      let hasTimedOut =
        outcome.decidedAt == nil && run.cluster.now >= scenario.limit && run.violations.isEmpty
      if hasTimedOut { _ = run.settle(.frozen) }
      if outcome.isLive || hasTimedOut {
        run.sustainLoad(for: scenario.sustain)
        _ = run.settleMended(scenario, after: outcome.noProgressReason)
        if run.violations.isEmpty { run.expectRemedies() }
        run.serveOnceMore()
      }
      violations = run.violations
      continuation = earlier.isEmpty && !violations.isEmpty ? run : nil
    }

    /// Whether no safety property was violated.
    package var isSafe: Bool { !violations.contains { $0.kind.isSafety } }

    /// Whether the run was live, and stayed so after its faults were healed.
    package var isLive: Bool { outcome.isLive && violations.allSatisfy(\.kind.isSafety) }
  }

  /// Heals the lasting faults and settles again; nil if there are none, or after a violation.
  mutating func settleMended(_ scenario: Scenario, after noProgressReason: NoProgressReason?)
    -> Settlement?
  {
    guard noProgressReason != nil || scenario.calm == nil, violations.isEmpty else { return nil }
    return settle(.healed)
  }

  /// Demands that each client is served once more, unless no progress can be demanded.
  mutating func serveOnceMore() {
    if violations.isEmpty, noProgressReason == nil { expectService() }
  }
}
