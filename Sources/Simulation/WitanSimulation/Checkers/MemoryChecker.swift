import Witan

/// Checks that memory is bounded: no correct replica and no disk exceeds the limits that follow
/// from the parameters. Also checks the replicas' internal invariants.
///
/// Unlike other checkers, this one inspects the replicas periodically instead of observing events.
package struct MemoryChecker: Sendable {
  package private(set) var findings = Findings()
  /// The number of inspections.
  package private(set) var looks = 0

  package init() {}

  /// Checks one replica's resource usage and invariants.
  mutating func inspect(at host: Host, of node: Int, at time: Micros) {
    looks += 1
    for count in host.resourceUsage.exceeded { record(count, of: node, at: time) }
    if let invariant = host.replica.violatedInvariant {
      findings.add(.invariant, node: node, time: time, host.replica.executed, detail: invariant)
    }
  }

  mutating func record(_ count: ResourceUsage.Count, of node: Int, at time: Micros) {
    findings.add(
      .memory, node: node, time: time,
      detail: "holds \(count.held) \(count.name); at most \(count.bound) are allowed")
  }

  /// Inspects the machines in `nodes`, except the faulty ones.
  mutating func inspect(
    at nodes: some Sequence<Int>, of cluster: Cluster, context: CheckerContext
  ) {
    for node in nodes where context.isCorrect(node) {
      inspect(at: cluster.machines[node].host, of: node, at: cluster.now)
    }
  }
}
