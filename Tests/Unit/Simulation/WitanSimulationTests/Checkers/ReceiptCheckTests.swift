import Testing
import Witan
import WitanSimulation

/// Receipts in the simulator.
struct ReceiptCheckTests {
  @Test func `of two requests with one number, only the one that ran has a receipt`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.clients = 2
    var cluster = try Cluster(configuration)
    var oracle = Oracle(watching: &cluster)
    var blind = StateChecker(oracle.context)
    cluster.startClient(1, .equivocates)
    let command = KeyValueStore.Command.swap(key: [1], value: nil)
    cluster.ask(0, .call(try .submit([command], withReceipt: true), tag: 1))
    cluster.run(for: .seconds(2))
    var valid: [Receipt] = []
    var refused = 0
    for observation in cluster.takeObservations() {
      oracle.observe(observation)
      guard case .presented(let receipt, _, _) = observation.event else { continue }
      blind.observe(observation)
      var light = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: oracle.context.scheme)
      if (try? light.verify(receipt)) == nil { refused += 1 } else { valid.append(receipt) }
    }
    #expect(oracle.violations.isEmpty)
    #expect(refused > 0 && Set(valid.map(\.request.client)).count == 2)
    #expect(!blind.violations.isEmpty, "control: a checker that saw no execution objects")
  }
}
