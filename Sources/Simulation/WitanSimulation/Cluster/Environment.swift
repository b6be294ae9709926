import Witan

/// All that a machine can reach besides its own state. It never sees another machine.
struct Environment: Sendable {
  var configuration: Cluster.Configuration
  let genesis: Genesis
  let scheme: SignatureScheme

  var fabric: Fabric
  var checker: StepChecker
  /// The keys and messages that adversaries share.
  var coalitions: [Coalition] = []
  var connections: (any SimulatedConnections)?
}
