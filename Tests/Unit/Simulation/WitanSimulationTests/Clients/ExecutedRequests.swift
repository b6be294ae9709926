import Witan
import WitanSimulation

extension [Observation] {
  /// The number of requests that each of four replicas executed.
  var executedRequests: [Int] {
    reduce(into: [0, 0, 0, 0]) { counts, observation in
      guard case .report(.executed(let execution)) = observation.event else { return }
      counts[observation.node] += execution.requests.count
    }
  }
}
