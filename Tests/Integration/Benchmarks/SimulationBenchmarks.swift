import Harness
import Witan
import WitanSimulation

/// Benchmarks of the simulated network with real replicas.
enum SimulationBenchmarks {
  static let all: [Benchmark] = [
    Benchmark(
      "simulation.scale.n1000",
      "virtual time from a request to its execution by 1,000 replicas, 100 ms mean latency",
      atMost: 10
    ) { try timeToDecide(replicas: 1_000) },
    Benchmark(
      "simulation.scale.n10000",
      "virtual time until 10,000 nodes follow the blocks of 100 replicas", atMost: 30
    ) { try timeToFollow(committee: 100, nodes: 10_000) },
  ]

  /// Latencies like those of the Internet: median 70 ms, 99th percentile 460 ms.
  private static func configuration(_ replicas: Int) -> Cluster.Configuration {
    var configuration = Cluster.Configuration(replicas: replicas, seed: 1)
    configuration.conditions.quality.latency = .exponential(mean: 100_000)
    configuration.watch = []
    return configuration
  }

  private static func timeToDecide(replicas: Int) throws -> Double {
    var cluster = try Cluster(configuration(replicas))
    cluster.submit(.put(key: [1], value: [2]))
    return try seconds(of: &cluster) { $0.executedByAll == 1 }
  }

  /// The time of the slowest block until the last node has executed it.
  private static func timeToFollow(committee: Int, nodes: Int, blocks: UInt64 = 3) throws -> Double
  {
    var configuration = configuration(committee)
    configuration.followers = nodes - committee
    var cluster = try Cluster(configuration)
    return try (1...blocks).map { block in
      cluster.submit(.put(key: [UInt8(truncatingIfNeeded: block)], value: [2]))
      return try seconds(of: &cluster) { $0.followedByAll ?? 0 >= SequenceNumber(block) }
    }.max() ?? 0
  }

  private static func seconds(
    of cluster: inout Cluster, until isDone: (Cluster) -> Bool
  ) throws -> Double {
    let start = cluster.now
    while !isDone(cluster) {
      try require(cluster.now - start < .seconds(120), "a node doesn't have the block")
      cluster.run(for: .milliseconds(10))
    }
    return Double((cluster.now - start).rawValue) / 1e6
  }
}
