import Witan

/// Runs a scenario from its start to the verdict.
extension Run {
  /// The outcome of a scenario.
  package struct Outcome: Sendable {
    /// Whether all blocks were decided within the limit, all pending requests executed afterwards,
    /// and no bound on progress exceeded.
    package let isLive: Bool
    /// The time at which the last block was decided; nil if the limit came first.
    package let decidedAt: Micros?
    /// The reason why no more progress can be demanded in the end.
    package let noProgressReason: NoProgressReason?
    /// An explanation of what the cluster waits for in the end; nil if it waits for nothing.
    package let diagnosis: Diagnosis?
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
    // The session of a client without pauses never expires.
    if scenario.horizon < Scenario().horizon { load.rest = scenario.horizon }
    try self.init(configuration, blocks: scenario.blocks, load: load, isChecked: isChecked)
    cluster.plan(scenario.faults)
  }

  /// The evidence that correct replicas reported, and that of an audit against others.
  package var proofs: [Evidence] {
    let reported = evidence
    let audited = oracle.accountability.verdict?.evidence ?? []
    return reported
      + audited.filter { proof in !reported.contains { $0.culprit == proof.culprit } }
  }

  /// The throughput until the target was decided, or until now if it wasn't. The wait for planned
  /// faults to end doesn't count.
  package var blocksPerSecond: Double? {
    let span = targetDecidedAt ?? cluster.now
    return span > 0
      ? Double(min(decidedFinally, target).distance(after: cluster.genesis.firstHeight)) * 1e6
        / Double(span.rawValue) : nil
  }

  /// Stops the clients.
  package mutating func stopAsking() { isAsking = false }

  /// Runs a scenario to its end: until all blocks are decided or the time is up, then without new
  /// requests until the last fault is over, and then until all pending requests are executed.
  ///
  /// Faults that end after the limit, or never, stay in place.
  package mutating func complete(
    _ scenario: Scenario, onDecision: (DecidedBlock) -> Void = { _ in },
    onObservations: ([Observation]) -> Void = { _ in }, unless isCancelled: () -> Bool = { false }
  ) -> Outcome {
    watchProgress(in: scenario)
    run(
      until: scenario.limit, onDecision: onDecision, onObservations: onObservations,
      unless: isCancelled)
    guard isDone else {
      oracle.inspect(at: cluster)
      return Outcome(
        isLive: false, decidedAt: nil, noProgressReason: noProgressReason, diagnosis: diagnosis)
    }
    let decidedAt = cluster.now
    stopAsking()
    let end = min(scenario.lastChange, scenario.limit)
    pass(until: max(end, cluster.now), onDecision: onDecision, onObservations: onObservations)
    let settlement = settle(.frozen, onDecision: onDecision, onObservations: onObservations)
    let isExcused = settlement.noProgressReason != nil
    return Outcome(
      isLive: (settlement.isSettled || isExcused) && !oracle.hasStalled, decidedAt: decidedAt,
      noProgressReason: settlement.noProgressReason, diagnosis: settlement.diagnosis)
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
