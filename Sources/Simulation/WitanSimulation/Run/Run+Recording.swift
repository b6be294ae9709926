import Witan
import WitanEvents
import WitanText

extension Run {
  /// Stops recording. Returns the remaining events, followed by the audit's evidence, the verdict
  /// and the scenario. `violations` is nil for a run that wasn't judged.
  package mutating func endRecord(of scenario: Scenario, violations: [Violation]?) -> [Event] {
    processObservations()
    var verdict = ReplicaRecorder()
    verdict.now = cluster.now
    for found in evidence.dropFirst(reportedEvidence.count) {
      verdict.record(.evidence(found), by: .noNode)
    }
    if let violations { verdict.record(violations.verdictFirst(seeking: sought)) }
    verdict.record(
      event: .scenarioRun(
        exceedsFaultBound: !scenario.isWithinFaultBound, scenario: scenario.description))
    return (recorded ?? []) + cluster.endRecord(with: verdict.events)
  }

  /// A sentence about the most serious violation, with which reports of the run begin; nil without
  /// violations.
  package func headline(for violations: [Violation], in scenario: Scenario) -> String? {
    violations.verdictFirst(seeking: sought).first.map {
      RecordedJudgement.headline(
        "\($0)", guarantee: $0.kind.guarantee,
        exceedsFaultBound: !scenario.isWithinFaultBound)
    }
  }
}

extension [Violation] {
  package func keep(_ guarantee: Guarantee) -> Bool { !contains { $0.kind.guarantee == guarantee } }

  /// Who seeks a kind asks for harm, so deviations of other kinds don't count.
  package func counting(whenSeeking kind: Violation.Kind?) -> Self {
    filter { kind == nil || $0.kind == kind || !$0.kind.isDeviation }
  }

  /// Those of the kind that a run seeks come first, and then those of safety.
  package func verdictFirst(seeking kind: Violation.Kind? = nil) -> Self {
    let others = filter { $0.kind != kind }
    return filter { $0.kind == kind } + others.filter(\.kind.isSafety)
      + others.filter { !$0.kind.isSafety }
  }
}

extension ReplicaRecorder {
  package mutating func record(_ violations: [Violation]) {
    for found in violations {
      record(
        event: .violationFound(
          sequence: found.sequence == 0 ? nil : found.sequence, microsecond: found.time,
          guarantee: found.kind.guarantee, text: "\(found)", story: found.story),
        by: NodeID(found.node))
    }
    record(event: .runJudged(violations: UInt64(violations.count)))
  }
}

extension Cluster {
  /// `r1` for a replica, `r1′` for its twin, `c0` for a client.
  package func label(of node: Int) -> String {
    let names = configuration.names
    if node < names { return "\(name(of: node))" }
    if node < machineCount { return "\(name(of: node))′" }
    let client = node - machineCount
    return client < configuration.clients ? "c\(client)" : "c?"
  }
}
