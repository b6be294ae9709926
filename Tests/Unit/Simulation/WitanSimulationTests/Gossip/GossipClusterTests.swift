import Testing
import Witan
import WitanDraw
import WitanGossip
import WitanSimulation
import WitanTestSupport

/// The links among the machines of a cluster.
struct GossipClusterTests {
  private func configuration(
    _ replicas: Int, seed: UInt64 = 1, _ change: (inout Cluster.Gossip) -> Void = { _ in }
  ) -> Cluster.Configuration {
    var gossip = Cluster.Gossip()
    change(&gossip)
    var configuration = Cluster.Configuration(replicas: replicas, seed: seed)
    configuration.gossip = gossip
    configuration.conditions.quality.latency = .uniform(low: 10_000, high: 40_000)
    configuration.clients = 2
    return configuration
  }

  @Test func `links return after a crash and a partition`() throws {
    var configuration = configuration(5, seed: 3)
    configuration.conditions.quality.loss = 0.2
    configuration.conditions.quality.duplicate = 0.1
    var run = try Run(configuration, blocks: 1_000)
    run.run(until: .seconds(2))
    run.cluster.crash(0)
    #expect(run.cluster.neighbours(of: 0).isEmpty)
    #expect(!run.cluster.neighbours(of: 1).contains(0))
    run.run(until: .seconds(6))
    try run.cluster.restart(0)
    run.run(until: .seconds(8))
    #expect(!run.cluster.neighbours(of: 0).isEmpty)
    run.cluster.partition([[0, 1, 2], [3, 4]])
    run.run(until: .seconds(12))
    #expect(run.cluster.neighbours(of: 0) == [1, 2])
    run.cluster.heal()
    run.run(until: .seconds(14))
    #expect(run.cluster.neighbours(of: 0).count == 4)
    let settlement = run.settle(.healed)
    #expect(settlement.isSettled)
    #expect(run.violations == [])
    #expect(run.decided > 0)
  }

  @Test func `gossip is deterministic`() throws {
    func digest(_ seed: UInt64) throws -> String {
      var configuration = configuration(7, seed: seed)
      configuration.conditions.quality.loss = 0.1
      configuration.keepsLog = true
      configuration.listeners = 9
      var run = try Run(configuration, blocks: 5, isChecked: false)
      run.run(until: .seconds(20))
      return "\(run.cluster.statistics.digest)"
    }
    let first = try digest(1)
    #expect(try digest(1) == first)
    #expect(try digest(2) != first)
  }

  @Test func `invalid gossip parameters are rejected`() {
    let configuration = configuration(4) { $0.parameters.degreeLow = 0 }
    #expect(throws: InvalidGossipParameters.self) { try Cluster(configuration) }
  }
}
