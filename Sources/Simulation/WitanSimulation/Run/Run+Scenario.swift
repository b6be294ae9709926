import Witan
import WitanEvents

/// Runs a scenario from its start to the verdict.
extension Run {
  /// The outcome of a scenario.
  package struct Outcome: Sendable {
    /// The time at which the last block was decided; nil if the limit came first.
    package let decidedAt: Micros?
    /// The reason why no progress could be demanded of the cluster when the run ended, if there is
    /// one.
    package let noProgressReason: NoProgressReason?
    /// What the cluster waits for in the end; nil if the run is complete.
    package let stall: FailureStory?

    /// Whether all blocks were decided within the limit. Faults may prevent that in a live cluster.
    package var isComplete: Bool { decidedAt != nil }
  }

  /// Creates a run for a scenario. With `keepsHistory`, ``StateChecker`` keeps all agreed blocks.
  package init(
    _ scenario: Scenario, isChecked: Bool = true, keepsLog: Bool = true,
    keepsHistory: Bool = false
  ) throws {
    var configuration = scenario.configuration
    configuration.keepsLog = keepsLog
    configuration.keepsHistory = keepsHistory
    var load = Load()
    load.operations = scenario.operations
    load.calls = scenario.calls
    load.largeValueSize = scenario.largeValues.map { Int($0) }
    load.clientTimeout = scenario.clientTimeout
    // A scenario with a short horizon tests the expiry of sessions. Make the clients pause for that
    // many blocks, because the session of a client that never pauses doesn't expire.
    if scenario.horizon < Scenario().horizon { load.pause = scenario.horizon }
    try self.init(configuration, blocks: scenario.blocks, load: load, isChecked: isChecked)
    cluster.plan(scenario.faults)
    // A scenario that was saved for a violation is judged as it was when that was found.
    sought = scenario.namedViolation
  }

  /// The evidence that correct replicas reported, followed by what the audit of the disks found
  /// against further culprits.
  package var evidence: [Evidence] {
    let reported = reportedEvidence
    let audited = oracle.accountability.verdict?.evidence ?? []
    return reported
      + audited.filter { found in !reported.contains { $0.culprit == found.culprit } }
  }

  /// The throughput until the target was decided, or until now if it wasn't. The wait for planned
  /// faults to end doesn't count.
  package var blocksPerSecond: Double? {
    let span = targetDecidedAt ?? cluster.now
    guard span > 0 else { return nil }
    // A replica that fetches a state skips blocks, so a quorum of correct ones may never execute them.
    let last = min(max(decidedFinally, executedByAwaited), target)
    return Double(last.distance(after: cluster.genesis.firstHeight)) * 1e6 / Double(span.rawValue)
  }

  /// Stops the clients.
  package mutating func stopAsking() { isAsking = false }

  /// Runs a scenario to its end, in three stages: until all blocks are decided or the time is up;
  /// then without new requests until the last fault is over; and then until the last calls have
  /// ended, for at most one leader's turn. The last two stages are skipped if the blocks weren't
  /// decided.
  ///
  /// Faults that end after the limit, or never, stay in place.
  package mutating func complete(
    _ scenario: Scenario, onDecision: (DecidedBlock) -> Void = { _ in },
    onObservations: ([Observation]) -> Void = { _ in }, unless isCancelled: () -> Bool = { false }
  ) -> Outcome {
    eventLimit = scenario.eventLimit ?? .max
    defer { eventLimit = .max }
    run(
      until: scenario.limit, onDecision: onDecision, onObservations: onObservations,
      unless: isCancelled)
    let decidedAt = isDone ? cluster.now : nil
    stopAsking()
    if decidedAt != nil {
      let calm = max(cluster.now, min(scenario.lastChange, scenario.limit))
      let end = calm + Micros(cluster.parameters.turn)
      pass(until: calm, onDecision: onDecision, onObservations: onObservations)
      while !isIdle, !isStopped, cluster.now < end {
        pass(
          until: cluster.now + Repair.messageDelay(in: cluster), onDecision: onDecision,
          onObservations: onObservations)
      }
    }
    oracle.inspect(at: cluster)
    return Outcome(
      decidedAt: decidedAt, noProgressReason: noProgressReason,
      stall: decidedAt == nil ? stall : nil)
  }

  /// Runs a scenario up to a time, as ``complete(_:onDecision:onObservations:unless:)`` would.
  package mutating func advance(
    _ scenario: Scenario, until instant: Micros,
    onObservations: ([Observation]) -> Void = { _ in }
  ) {
    if isAsking {
      run(until: min(instant, scenario.limit), onObservations: onObservations)
      if isDone { stopAsking() }
    }
    if cluster.now < instant { pass(until: instant, onObservations: onObservations) }
  }
}

extension Scenario {
  /// The time of the last planned change of the network.
  public var lastChange: Micros {
    faults.reduce(stabilisation ?? 0) { max($0, $1.ends ?? $1.begins) }
  }
}
