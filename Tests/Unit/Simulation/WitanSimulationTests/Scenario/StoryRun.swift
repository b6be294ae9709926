import Witan
import WitanCrypto

@testable import WitanSimulation

/// A completed scenario that was observed by all checkers.
struct StoryRun {
  private struct Record {
    /// The times of decisions.
    var decisions: [Micros] = []
    var unfit: NodeSet = []
    var fullDisks: NodeSet = []
    var transferred: NodeSet = []
    var damaged = 0

    mutating func record(_ observation: Observation) {
      switch observation.event {
      case .unfit: unfit.insert(observation.node)
      case .diskFull: fullDisks.insert(observation.node)
      case .installed: transferred.insert(observation.node)
      case .report(.rejected(.malformed, _, _)), .report(.rejected(.badSignature, _, _)):
        damaged += 1
      default: break
      }
    }
  }

  let scenario: Scenario
  private(set) var run: Run
  let outcome: Run.Outcome
  private let record: Record

  /// Runs the scenario. The digest needs `keepsLog`.
  init(_ scenario: Scenario, keepsLog: Bool = false) throws {
    self.scenario = scenario
    var run = try Run(scenario, keepsLog: keepsLog)
    var record = Record()
    outcome = run.complete(
      scenario, onDecision: { record.decisions.append($0.time) },
      onObservations: { for observation in $0 { record.record(observation) } })
    self.run = run
    self.record = record
  }

  /// Whether all faults begin while there are blocks to decide.
  var faultsBeginInTime: Bool {
    let begins = scenario.faults.map(\.begins) + scenario.adversaries.map(\.trigger.from)
    return begins.allSatisfy { $0 < outcome.decidedAt ?? scenario.limit }
  }

  var digest: Digest { run.cluster.statistics.digest }

  // MARK: SolverKind

  /// Descriptions of unmet expectations.
  mutating func flaws(in expectations: [Story.Expectation]) -> [String] {
    expectations.flatMap { flaws(in: $0) }
  }

  private mutating func flaws(in expectation: Story.Expectation) -> [String] {
    func unless(_ holds: Bool, _ text: @autoclosure () -> String) -> [String] {
      holds ? [] : [text()]
    }
    switch expectation {
    case .safe: return run.violations.map(\.description)
    case .live:
      guard outcome.isComplete, outcome.noProgressReason == nil else {
        return ["not live, decided \(run.decided): \(run.stall)"]
      }
      // With loss, a last call may still be on its way. The final phase then decides.
      return run.isIdle ? [] : flaws(in: .recovers)
    case .stuck(let words): return stuck(words)
    case .recovers:
      let excuse = run.conclude()
      return unless(excuse == nil && run.violations.isEmpty, "didn't recover: \(run.violations)")
    case .halts(let span):
      let within = record.decisions.filter { Self.contains(span, $0) }
      return unless(within.isEmpty, "decided at \(within)")
    case .decides(let span):
      return unless(
        record.decisions.contains { Self.contains(span, $0) }, "nothing decided in \(span)")
    case .forked(let culprits): return forked(culprits)
    case .convicts(let culprits):
      let convicted = Self.machines(run.oracle.accountability.evidence.map(\.culprit))
      return unless(convicted == culprits, "convicted were \(convicted)")
    case .views(let count):
      let changes = run.viewChanges.union(run.suspicions).count
      return unless(changes >= count, "\(changes) views")
    case .steady: return unless(run.viewChanges.isEmpty, "\(run.viewChanges.count) views")
    case .epoch(let epoch):
      let epochs = run.oracle.context.names.indices.filter(run.oracle.context.isCorrect)
        .filter { run.cluster.machines[$0].isUp }.map { run.cluster.replica(at: $0).epoch }
      return unless(epochs.allSatisfy { $0 == Epoch(epoch) }, "epochs \(epochs)")
    case .transfers(let nodes):
      return unless(
        nodes.allSatisfy(record.transferred.contains), "transferred: \(record.transferred)")
    case .unfit(let nodes): return unless(record.unfit == nodes, "unfit: \(record.unfit)")
    case .stalls(let nodes):
      return unless(record.fullDisks == nodes, "stalled: \(record.fullDisks)")
    case .refuses: return unless(record.damaged > 0, "nothing was refused")
    }
  }

  private mutating func stuck(_ words: String) -> [String] {
    guard outcome.decidedAt == nil else { return ["it isn't stuck"] }
    let text = (outcome.stall?.lines ?? []).map { "\($0.who) \($0.text)" }.joined(separator: "\n")
    guard outcome.noProgressReason != nil else {
      return ["no noProgressReason: \(text)"]
    }
    return text.contains(words) ? [] : ["other words: \(text)"]
  }

  private func forked(_ culprits: NodeSet) -> [String] {
    guard run.violations.first?.kind == .fork else { return ["no fork: \(run.violations)"] }
    // A fork causes these violations, but no others.
    let others = Set(run.violations.map(\.kind)).subtracting([
      .fork, .chain, .state, .sessions, .linearisability, .certificate,
    ])
    let verdict = Self.machines(run.oracle.accountability.verdict.map { Array($0.culprits) } ?? [])
    return (others.isEmpty ? [] : ["also \(others.map(\.rawValue).sorted())"])
      + (verdict == culprits ? [] : ["convicted were \(verdict)"])
  }

  private static func contains(_ span: TimeSpan, _ time: Micros) -> Bool {
    time >= span.begins && span.ends.map { time < $0 } ?? true
  }

  private static func machines(_ names: [ReplicaID]) -> NodeSet {
    NodeSet(names.map { Int($0.rawValue) })
  }
}
