import Witan

/// The result of a scenario that was run under all checkers, and judged.
///
/// ```
/// run until all is decided or the time is up ─▶ wait for planned faults to end
///      ─▶ repair a quorum, and demand progress ─▶ audit the disks
/// ```
public struct Trial: Sendable {
  public let scenario: Scenario
  /// The violations, by time.
  public let violations: [Violation]
  /// Whether the run went on after a deviation, because it sought another kind of violation.
  package let hasIgnoredDeviation: Bool
  /// The notable situations that the run has reached.
  public let reached: Set<Milestone>

  /// The number of blocks that every correct member had executed before the final phase.
  public let decided: SequenceNumber
  /// The number of simulated events.
  public let events: UInt64
  /// The virtual time that passed.
  public let span: Micros
  /// The longest time that a client waited for a request, under faults or after them.
  public let longestWait: Micros

  /// The caller's additional checkers, in their state at the end of the run.
  public let checkers: [any Checker]

  /// The blocks that were decided before the final phase, in order.
  public let blocks: [DecidedBlock]
  /// The run as it ended.
  package let run: Run

  public init(of scenario: Scenario) throws {
    try self.init(of: scenario, seeking: nil)
  }

  /// Runs a scenario under the built-in checkers and those that `checkers` returns.
  public init(of scenario: Scenario, checkers: (CheckerContext) -> [any Checker]) throws {
    try self.init(of: scenario, seeking: nil, checkers: checkers)
  }

  /// Runs a scenario. With a `kind`, the run ignores deviations of other kinds, and ends at the first
  /// violation of that kind. Without one, `endsIfUnsafe` ends it soon after any violation of safety.
  /// Without `checksTiming`, the final phase demands only service, and not its speed.
  package init(
    of scenario: Scenario,
    seeking kind: Violation.Kind? = nil, endsIfUnsafe: Bool = false, isRecorded: Bool = false,
    checksTiming: Bool = true,
    checkers: (CheckerContext) -> [any Checker] = { _ in [] }
  ) throws {
    self.scenario = scenario
    var run = try Run(scenario, keepsLog: false)
    run.oracle.others = checkers(run.oracle.context)
    run.sought = kind ?? run.sought
    run.endsAtVerdict = kind != nil
    if isRecorded {
      run.cluster.record()
      run.recorded = []
    }
    if endsIfUnsafe, run.sought == nil { run.nextLook = 0 }

    run.milestones = MilestoneWatch(of: run.cluster)
    var blocks: [DecidedBlock] = []
    _ = run.complete(scenario, onDecision: { blocks.append($0) })
    self.blocks = blocks
    decided = run.decided
    if run.cluster.faulty.contains(where: { !run.cluster.machines[$0].misbehaviour.isEmpty }) {
      run.milestones?.record(.byzantineAct)
    }
    run.conclude(sustain: scenario.sustain, checksTiming: checksTiming)
    longestWait = run.waits.longestWait(until: run.cluster.now)
    var reached = run.oracle.reached.union(run.milestones?.reached ?? [])
    reached.formUnion(try run.workload.milestones(in: run))

    self.reached = reached
    let found = run.violations
    violations = found.counting(whenSeeking: kind)
    hasIgnoredDeviation = violations.count < found.count
    self.checkers = run.oracle.others

    events = run.cluster.events
    span = run.cluster.now
    self.run = run
  }

  /// The first safety violation, or else the first violation. If the scenario's first comment names
  /// a kind, as that of a saved one does, a violation of that kind takes precedence.
  public var verdict: Violation? { violations.verdictFirst(seeking: run.sought).first }

  /// The replicas that were Byzantine at any time.
  public var byzantine: Set<ReplicaID> { Set(run.culprits.map(\.name)) }

  /// The evidence that correct replicas have reported, and that an audit of the disks has found.
  public var evidence: [Evidence] { run.evidence }
}
