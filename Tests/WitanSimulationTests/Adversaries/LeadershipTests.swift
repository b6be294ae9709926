import Testing
import Witan
import WitanSimulation

/// Undetected harmful leaders lead only in their turn.
@Suite struct LeadershipTests {
  /// The number of completed requests, with one pending request for each client.
  private static func throughput(
    _ adversary: String? = nil, clients: Int = 16, latency: Micros = .milliseconds(10),
    patience: Micros = .milliseconds(100), for span: Micros = .seconds(10)
  ) throws -> Int {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.clients = clients
    configuration.conditions.quality.latency = .fixed(latency.rawValue)
    configuration.parameters.patience = patience
    configuration.parameters.patienceFloor = min(patience, configuration.parameters.patienceFloor)
    if let adversary { configuration.adversaryRoles = [AdversaryRole(adversary, machines: [1])] }
    var cluster = try Cluster(configuration)
    for client in 0..<clients { cluster.startClient(client, Load(.closedLoop(pause: .fixed(0)))) }
    cluster.run(for: span)
    return cluster.takeObservations().count {
      if case .finished(let finished) = $0.event, case .executed = finished.completion {
        true
      } else {
        false
      }
    }
  }

  @Test(arguments: ["slow-leader", "censoring-leader"])
  func `one bad leader of four costs at most half of the throughput`(_ adversary: String) throws {
    let honest = try Self.throughput()
    let attacked = try Self.throughput(adversary)
    #expect(honest > 2_900)
    #expect(2 * attacked >= honest, "\(attacked) of \(honest)")
  }

  // Red if turns last equally long however slow the network is.
  @Test(arguments: [Micros.seconds(2), .seconds(6)])
  func `on a slow network turns cost less than half of the throughput`(_ latency: Micros) throws {
    let span = latency * 400
    let normal = try Self.throughput(clients: 4, latency: latency, patience: .seconds(2), for: span)
    let control = try Self.throughput(
      clients: 4, latency: latency, patience: .seconds(100), for: span)
    #expect(2 * normal >= control, "\(normal) of \(control)")
  }
}
