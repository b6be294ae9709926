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
    if let violations { cluster.record(violations, in: &verdict) }
    verdict.record(
      event: .scenarioRun(
        exceedsFaultBound: !scenario.isWithinFaultBound, scenario: scenario.description))
    return (recorded ?? []) + cluster.endRecord(with: verdict.events)
  }

  /// A sentence about the most serious violation, with which reports of the run begin; nil without
  /// violations.
  package func headline(for violations: [Violation], in scenario: Scenario) -> String? {
    violations.safetyFirst.first.map {
      RecordedJudgement.headline(
        cluster.text(of: $0), guarantee: $0.kind.guarantee,
        exceedsFaultBound: !scenario.isWithinFaultBound)
    }
  }
}

extension [Violation] {
  package func keep(_ guarantee: Guarantee) -> Bool { !contains { $0.kind.guarantee == guarantee } }

  package var safetyFirst: Self { filter(\.kind.isSafety) + filter { !$0.kind.isSafety } }
}

extension Cluster {
  package func record(_ violations: [Violation], in verdict: inout ReplicaRecorder) {
    for found in violations.safetyFirst {
      verdict.record(
        event: .violationFound(
          sequence: found.sequence == 0 ? nil : found.sequence, microsecond: found.time,
          guarantee: found.kind.guarantee, text: text(of: found)), by: NodeID(found.node))
    }
    verdict.record(event: .runJudged(violations: UInt64(violations.count)))
  }

  /// For example `fork in block #7 at r2, 120 ms: …`.
  package func text(of violation: Violation) -> String {
    let block = violation.sequence == 0 ? "" : " in block #\(violation.sequence)"
    let node = violation.node < 0 ? "" : "\(label(of: violation.node)), "
    let kind = violation.kind == .liveness ? "stall" : violation.kind.rawValue
    return "\(kind)\(block) at \(node)\(Human.time(violation.time)): \(violation.detail)"
  }

  /// `r1` for a replica, `r1′` for its twin, `c0` for a client.
  package func label(of node: Int) -> String {
    let names = configuration.names
    if node < names { return "\(name(of: node))" }
    if node < machineCount { return "\(name(of: node))′" }
    let client = node - machineCount
    return client < configuration.clients ? "c\(client)" : "c?"
  }
}
