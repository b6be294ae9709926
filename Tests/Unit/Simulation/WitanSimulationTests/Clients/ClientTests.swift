import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanTestSupport

@testable import WitanSimulation

/// Clients with a load, and hostile clients.
struct ClientTests {
  private static func cluster(
    clients: Int, adversaryRoles: [AdversaryRole] = [], loss: Double = 0
  ) throws -> Cluster {
    var configuration = Cluster.Configuration(replicas: 4, seed: 4)
    configuration.clients = clients
    configuration.adversaryRoles = adversaryRoles
    configuration.conditions.quality.loss = loss
    return try Cluster(configuration)
  }

  private static func finished(_ observations: [Observation]) -> [FinishedCall] {
    observations.compactMap {
      if case .finished(let finished) = $0.event { finished } else { nil }
    }
  }

  private static func ran(_ finished: [FinishedCall]) -> Int {
    finished.count { if case .success = $0.result { true } else { false } }
  }

  @Test func `a closed loop sends the next request after the answer`() throws {
    var cluster = try Self.cluster(clients: 1)
    cluster.startClient(0, Load(.closedLoop(pause: .fixed(50_000)), limit: 5))
    cluster.run(for: .seconds(20))
    let observations = cluster.takeObservations()
    let finished = Self.finished(observations)
    #expect(finished.map { $0.tag - LoadedClient.firstTag } == [1, 2, 3, 4, 5])
    #expect(Self.ran(finished) == 5)
    #expect(observations.executedRequests == [5, 5, 5, 5])
  }

  @Test func `an open loop sends requests without waiting for answers`() throws {
    var cluster = try Self.cluster(clients: 1)
    cluster.fabric.partition([[0, 1], [2, 3]])
    cluster.startClient(0, Load(.openLoop(gap: .fixed(100_000)), limit: 20))
    cluster.run(for: .seconds(3))
    #expect(Self.finished(cluster.takeObservations()).isEmpty)
    cluster.fabric.heal()
    cluster.run(for: .seconds(60))
    #expect(Self.ran(Self.finished(cluster.takeObservations())) == 20)
  }

  @Test func `a burst sends several requests at once`() throws {
    var cluster = try Self.cluster(clients: 1)
    cluster.startClient(0, Load(.bursts(size: .fixed(6), gap: .fixed(500_000)), limit: 15))
    cluster.run(for: .seconds(20))
    #expect(Self.ran(Self.finished(cluster.takeObservations())) == 15)
  }

  @Test func `sessions get correct answers despite loss and false replies`() throws {
    var cluster = try Self.cluster(
      clients: 8, adversaryRoles: [AdversaryRole(.forge([.reply, .answer]), machines: [1])],
      loss: 0.1)
    for client in 0..<8 {
      cluster.startClient(client, Load(.closedLoop(pause: .exponential(mean: 20_000)), limit: 4))
    }
    cluster.run(for: .seconds(120))
    let finished = Self.finished(cluster.takeObservations())
    #expect(Self.ran(finished) == 32)
    for one in finished {
      #expect(try one.result.get().value(or: Never.self) as [UInt8]? == nil)
    }
  }

  @Test(arguments: HostileBehaviour.allCases)
  func `a hostile client doesn't delay others`(behaviour: HostileBehaviour) throws {
    var cluster = try Self.cluster(clients: 2)
    cluster.startClient(1, behaviour)
    cluster.startClient(0, Load(.closedLoop(pause: .fixed(100_000)), limit: 5))
    // Longer than the replicas' view timeout on this network.
    cluster.run(for: .milliseconds(1_250))
    let observations = cluster.takeObservations()
    #expect(Self.ran(Self.finished(observations).filter { $0.client == 0 }) == 5)
    #expect(Set(cluster.replicas.map(\.view)) == [0])
    switch behaviour {
    case .signsBadly: #expect(observations.executedRequests == [5, 5, 5, 5])
    case .equivocates: #expect(observations.executedRequests.allSatisfy { $0 > 10 })
    }
  }
}
