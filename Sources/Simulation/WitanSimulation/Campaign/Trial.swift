import Witan

/// The result of a scenario that was run under all checkers, brought to rest, and judged.
///
/// ```
/// run until all is decided or the time is up ─▶ wait for planned faults to end ─▶ settle
///      ─▶ continue the load and settle ─▶ heal lasting faults and settle
///      ─▶ demand one more answer for each client
/// ```
public struct Trial: Sendable {
  /// The violations, by time.
  public let violations: [Violation]
  public let reached: Milestones
  /// The postures of correct machines (see `Replica.posture`), if requested.
  package let postures: [UInt64]
  /// The number of blocks that every correct member had executed when the clients stopped.
  public let decided: SequenceNumber
  /// The number of simulated events.
  public let events: UInt64
  /// The virtual time that passed.
  public let span: Micros

  /// The additional checkers after the run.
  public let checkers: [any Checker]

  /// The blocks that were decided until the clients stopped, in order.
  public let blocks: [Run.DecidedBlock]
  /// The run as it ended.
  package let run: Run

  public init(of scenario: Scenario) throws {
    try self.init(of: scenario, watchesPostures: false)
  }

  /// Runs a scenario under the built-in checkers and those that `checkers` returns.
  public init(of scenario: Scenario, checkers: (CheckerContext) -> [any Checker]) throws {
    try self.init(of: scenario, watchesPostures: false, checkers: checkers)
  }

  /// Runs a scenario, and collects postures if requested. With a kind to seek, the run ends at the
  /// first such violation.
  package init(
    of scenario: Scenario, watchesPostures: Bool = false, demandsService: Bool = true,
    seeking kind: Violation.Kind? = nil, endsIfUnsafe: Bool = false, isRecorded: Bool = false,
    checkers: (CheckerContext) -> [any Checker] = { _ in [] }
  ) throws {
    var run = try Run(scenario, keepsLog: false)
    run.oracle.others = checkers(run.oracle.context)
    run.sought = kind
    if isRecorded {
      run.cluster.record()
      run.recorded = []
    }
    if endsIfUnsafe { run.nextLook = 0 }
    if watchesPostures { run.postures = PostureWatch() }
    run.milestones = MilestoneWatch(of: run.cluster)
    run.watchProgress(in: scenario)
    var blocks: [Run.DecidedBlock] = []
    run.run(until: scenario.limit, onDecision: { blocks.append($0) })
    self.blocks = blocks
    decided = run.decided
    run.stopAsking()
    run.pass(until: max(run.cluster.now, min(scenario.lastChange, scenario.limit)))
    // Replicas that have broken safety by themselves may never come to rest, and that takes long.
    let isDecided = kind == nil && !run.isSafe && scenario.isWithinFaultBound
    if !run.hasFound, !isDecided { Self.settle(&run, scenario) }
    for milestone in try run.workload.milestones(in: run) { run.milestones?.record(milestone) }
    if demandsService, run.violations.isEmpty { run.expectRemedies() }
    // The final requests aren't part of the scenario.
    reached = run.milestones?.reached ?? Milestones()
    run.milestones = nil
    if demandsService { run.serveOnceMore() }
    violations = run.violations
    self.checkers = run.oracle.others
    postures = run.postures?.postures ?? []
    events = run.cluster.events
    span = run.cluster.now
    self.run = run
  }

  private static func settle(_ run: inout Run, _ scenario: Scenario) {
    let frozen = run.settle(.frozen)
    run.sustainLoad(for: scenario.sustain)
    let mended = run.settleMended(scenario, after: frozen.noProgressReason)
    if frozen.noProgressReason != nil || mended?.noProgressReason != nil {
      run.milestones?.record(.excused)
    }
    if (mended ?? frozen).isSettled { run.milestones?.record(.settled) }
  }

  /// The first safety violation, or else the first violation.
  public var verdict: Violation? { violations.safetyFirst.first }
}
