import Testing
import Witan
import WitanCrypto
import WitanTestSupport

@testable import WitanSimulation

/// Correct leaders aren't suspected, and timeouts grow on a slow network.
struct ViewTimeoutTests {
  @Test(
    "OSDI §4.5.2: view timeout doubles from view to view until a correct leader has time enough")
  func livenessByBackOff() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 5)
    configuration.parameters.viewTimeout = .milliseconds(200)
    configuration.conditions.quality.latency = .fixed(900_000)
    var cluster = try Cluster(configuration)
    cluster.submit(.put(key: [1], value: [1]))
    let isDone = cluster.run(until: .seconds(600)) { cluster in
      cluster.replicas.allSatisfy { $0.executed == 1 }
    }
    #expect(isDone, "a network four times slower than the first view timeout allows")
  }

  // Red if the wait begins before the leader has the request, or if requests are forwarded late.
  @Test("F44: a client that keeps its requests from the leader alone causes no view change")
  func f44ClientsThatAvoidTheLeader() throws {
    var cluster = try Cluster(.init(replicas: 4, seed: 3))
    let rogue = SimulatedAuthority(seed: 3).signer(99)
    for round in UInt64(1)...90 {
      cluster.submit(.put(key: [1], value: [UInt8(round)]))
      let request = Request(
        number: round, expiry: 10_000, operations: [[9]], signer: rogue,
        chain: cluster.genesis.digest)
      cluster.fabric.send(request, to: [1, 2, 3])
      cluster.run(for: .milliseconds(137 + round % 50))
    }
    cluster.run(for: .seconds(5))
    let observations = cluster.takeObservations()
    #expect(Self.blame(in: observations).isEmpty)
    #expect(observations.executedRequests == [180, 180, 180, 180])
  }

  // Red if requests that weren't forwarded count against the leader.
  @Test(
    "F44: clients that keep a burst of requests from the leader alone cause no view change", .sweep)
  func f44BurstsThatAvoidTheLeader() throws {
    var cluster = try Cluster(.init(replicas: 4, seed: 3))
    cluster.watch = [.reports]
    let authority = SimulatedAuthority(seed: 3)
    for rogue in UInt64(100)..<3_100 {
      let request = Request(
        number: 1, expiry: 10_000, operations: [[9]], signer: authority.signer(rogue),
        chain: cluster.genesis.digest)
      cluster.fabric.send(request, to: [1, 2, 3])
    }
    cluster.run(for: .seconds(5))
    let observations = cluster.takeObservations()
    #expect(Self.blame(in: observations).isEmpty)
    // Those that wait for seconds are refused as busy, and these clients don't repeat them.
    #expect(observations.executedRequests.allSatisfy { $0 > 1_000 })
    #expect(cluster.machines.allSatisfy { $0.host.waitingRequests == 0 })
  }

  // Red if requests that wait behind others count against the leader.
  @Test("F44: a burst of more requests than the pipeline holds causes no view change")
  func f44Bursts() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 3)
    configuration.parameters.blockRequestLimit = 4
    configuration.parameters.checkpointInterval = 16
    configuration.parameters.window = 32
    var cluster = try Cluster(configuration)
    cluster.watch = [.reports]
    for round in 0..<800 { cluster.submit(.put(key: [1], value: [UInt8(round & 255)])) }
    cluster.run(for: .seconds(10))
    let observations = cluster.takeObservations()
    #expect(Self.blame(in: observations).isEmpty)
    #expect(observations.executedRequests == [800, 800, 800, 800])
  }

  // Red if the limit ignores the size of requests.
  @Test("F44: a burst of large requests causes no view change either", .sweep)
  func f44LargeBursts() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 3)
    configuration.parameters.requestByteLimit = 1_024
    configuration.parameters.blockByteLimit = 1_024
    var cluster = try Cluster(configuration)
    cluster.watch = [.reports]
    let value = [UInt8](repeating: 1, count: 600)
    for _ in 0..<800 { cluster.submit(.put(key: [1], value: value)) }
    cluster.run(for: .seconds(10))
    let observations = cluster.takeObservations()
    #expect(Self.blame(in: observations).isEmpty)
    #expect(observations.executedRequests == [800, 800, 800, 800])
  }

  /// The reasons for suspicions, except for joining others.
  private static func blame(in observations: [Observation]) -> [Suspicion] {
    observations.compactMap {
      if case .report(.suspected(_, _, let suspicion)) = $0.event, suspicion != .joined {
        suspicion
      } else {
        nil
      }
    }
  }
}
