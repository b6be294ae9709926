import Witan
import WitanEvents

extension Run {
  /// The verdict on a run, by the rules of a ``Trial``. The final phase, which repairs a quorum and
  /// demands progress, is run on a copy, so that the run's own statistics describe only its
  /// scenario.
  package struct Judgement: Sendable {
    package let outcome: Outcome
    /// The violations, by time.
    package let violations: [Violation]
    /// The reason why liveness couldn't be demanded.
    package let excuse: NoProgressReason?
    /// The copy of the run after the final phase, if that phase found the verdict;
    /// otherwise nil. A recording continues with this copy, so that it includes the violation.
    package let continuation: Run?

    /// Judges a run after ``Run/complete(_:onDecision:onObservations:unless:)``.
    package init(of run: Run, _ scenario: Scenario, _ outcome: Outcome) {
      self.outcome = outcome
      let hadVerdict = run.hasVerdict
      var run = run
      run.recorded = []
      let isInterrupted =
        !outcome.isComplete && !hadVerdict && run.cluster.now < scenario.limit
        && run.cluster.events < scenario.eventLimit ?? .max
      excuse = isInterrupted ? nil : run.conclude(sustain: scenario.sustain)
      violations = run.violations
      continuation = !hadVerdict && run.hasVerdict ? run : nil
    }

    package var isSafe: Bool { violations.keep(.safety) }
    package var isLive: Bool { violations.keep(.liveness) }
  }

  /// The largest number of members for which the final phase (the liveness check) is always run. In
  /// a larger cluster it would take many times as long as the scenario, so it is run only if the
  /// scenario's blocks weren't all decided.
  private static let examinedMembers = 100

  /// Judges liveness, and audits the disks. Returns the reason if liveness can't be demanded.
  @discardableResult
  mutating func conclude(sustain: Micros = 0, checksTiming: Bool = true) -> NoProgressReason? {
    stopAsking()
    guard !hasVerdict, cluster.genesis.members.count <= Self.examinedMembers || !isDone
    else { return nil }
    var phase = FinalPhase(of: consume self)
    phase.judge(sustain: sustain, checksTiming: checksTiming)
    self = phase.run
    oracle.inspect(at: cluster)
    if isSafe { oracle.auditDisks(of: cluster) }
    return phase.excuse
  }
}
