import Witan
import WitanDraw

extension FuzzTarget {
  static let replica = FuzzTarget(
    "Replica",
    "One replica, all of whose peers and clients are one adversary, and whose machine dies.",
    drawing: ReplicaCase.self)
}

/// The steps of an adversary that has all keys except the replica's own, so that no quorum protects
/// the replica. It still must not trap, exceed its memory limits, forget its own messages, or
/// contradict itself.
struct ReplicaCase: DrawnCase {
  private let parameters: Parameters
  private let steps: [ReplicaStep]

  init?(drawing draw: inout Draw) {
    var parameters = Parameters()
    parameters.checkpointInterval = draw.integer(in: 1...4)
    parameters.window = parameters.checkpointInterval * draw.integer(in: 2...3)
    parameters.epochLength = draw.chance(0.3) ? parameters.checkpointInterval : 0
    parameters.sessionLimit = draw.integer(in: 1...4)
    parameters.sessionHorizon = parameters.window * draw.integer(in: 1...4)
    self.parameters = parameters
    steps = draw.steps(about: 63, atMost: 120, ReplicaStep.init)
    guard !steps.isEmpty else { return nil }
  }

  var description: String {
    let heading =
      "checkpoint \(parameters.checkpointInterval), window \(parameters.window), epoch "
      + "\(parameters.epochLength), sessions \(parameters.sessionLimit)"
    return ([heading] + steps.map { "\($0)" }).joined(separator: "\n")
  }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    guard var driver = ReplicaDriver(parameters) else { return }
    for (index, step) in steps.enumerated() {
      try driver.perform(step)
      trace.record(driver.replica.coarseState(since: 0), after: index + 1)
    }
    try driver.conclude()
  }
}
