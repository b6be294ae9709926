import Witan

/// Checks claims in worker processes. A node never runs a solver on hostile claims in its own
/// process.
package protocol NodeSolver: Sendable {
  /// The number of claims that it checks at the same time.
  var width: Int { get }

  /// Calls `report` on any thread when the job has ended.
  func begin(_ job: SolverJob, report: @escaping @Sendable (HostEvent) -> Void)
}

/// `WitanNodeProofs` adds this conformance to `Claim`, so that other nodes need no Z3.
package protocol SolvedByWorkers {
  static func makeSolver(for configuration: NodeConfiguration) throws(WitanError) -> any NodeSolver
}

extension NodeConfiguration {
  /// Nil for an application without claims.
  func makeSolver(for application: Deployment) throws(WitanError) -> (any NodeSolver)? {
    guard let obligation = application.obligation else { return nil }
    if let solver { return solver }
    guard let claim = obligation as? any SolvedByWorkers.Type else {
      throw WitanError(
        "the application has claims, and the node can't check them",
        remedy: "depend on the product WitanProofs")
    }
    return try claim.makeSolver(for: self)
  }
}
