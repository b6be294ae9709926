import Witan

/// Collects the distinct postures of correct machines, in the order in which they were reached.
package struct PostureWatch: Sendable {
  package private(set) var postures: [UInt64] = []
  private var known: Set<UInt64> = []

  package init() {}

  /// Processes the machines with new observations.
  mutating func observe(
    _ observations: [Observation], in cluster: Cluster, _ context: CheckerContext
  ) {
    var seen: Set<Int> = []
    var lowest: View?
    let correct = cluster.machines.indices.lazy.filter(context.isCorrect)
    for observation in observations {
      let machine = observation.node
      guard context.isCorrect(machine), seen.insert(machine).inserted else { continue }
      lowest = lowest ?? correct.map { cluster.machines[$0].host.engine.replica.view }.min()
      let posture = cluster.machines[machine].host.engine.replica.posture(since: lowest ?? 0)
      if known.insert(posture).inserted { postures.append(posture) }
    }
  }
}
