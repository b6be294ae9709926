import Witan

/// Everything that a simulated machine can access besides its own state. The other machines are not
/// part of it.
struct Environment: Sendable {
  var configuration: Cluster.Configuration
  let genesis: Genesis
  let scheme: SignatureScheme
  /// For each client, the index of the first client at its address.
  let addresses: [Int]

  var fabric: Fabric
  var checker: StepChecker
  /// The keys and messages that adversaries share.
  var coalitions: [Coalition] = []
  var connections: (any SimulatedConnections)?
}
