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
    /// The copy, if the first violation came only after the run's end. A recording then continues
    /// with it.
    package let continuation: Run?

    /// Judges a run after ``Run/complete(_:onDecision:onObservations:unless:)``.
    package init(of run: Run, _ scenario: Scenario, _ outcome: Outcome) {
      self.outcome = outcome
      let earlier = run.violations
      var run = run
      run.recorded = []
      let hasTimedOut =
        outcome.decidedAt == nil && run.cluster.now >= scenario.limit && run.violations.isEmpty
      if hasTimedOut { _ = run.settle(.frozen) }
      if outcome.isLive || hasTimedOut { run.conclude(scenario, after: outcome.noProgressReason) }
      violations = run.violations
      continuation = earlier.isEmpty && !violations.isEmpty ? run : nil
    }

    /// Whether no safety property was violated.
    package var isSafe: Bool { !violations.contains { $0.kind.isSafety } }

    /// Whether the run was live, and stayed so after its faults were healed.
    package var isLive: Bool { outcome.isLive && violations.allSatisfy(\.kind.isSafety) }
  }

  /// The demands on every run that has come to rest: it makes progress under load, recovers once
  /// its lasting faults are healed, completes its changes, serves each client once more, and frees
  /// its resources.
  mutating func conclude(
    _ scenario: Scenario, after reason: NoProgressReason?, demandsService: Bool = true
  ) {
    defer { if isSafe { oracle.auditDisks(of: cluster) } }
    sustainLoad(for: scenario.sustain)
    var last = reason
    if reason != nil || scenario.calm == nil, violations.isEmpty {
      last = settle(.healed).noProgressReason
    }
    if reason != nil || last != nil { milestones?.record(.excused) }
    if last == nil, !oracle.hasStalled { milestones?.record(.settled) }
    guard demandsService else { return }
    if violations.isEmpty { expectRemedies() }
    // The final requests aren't part of the scenario.
    let watch = milestones.take()
    if violations.isEmpty, noProgressReason == nil { expectService() }
    milestones = watch
  }
}
