import Harness
import Witan
import WitanNode
import WitanSimulation

/// Benchmarks of the simulated network with real replicas.
enum SimulationBenchmarks {
  static let all: [Benchmark] = [
    Benchmark("simulation.n4", "1,000 virtual seconds of 4 replicas, 50 ms latency", atMost: 1) {
      let run = try decisions(2_000, of: 4, latency: 50)
      return run.wall / run.virtual * 1_000
    },
    Benchmark("simulation.n100", "1,000 decisions of 100 replicas", atMost: 60) {
      try decisions(1_000, of: 100, latency: 20).wall
    },
    Benchmark("simulation.n1000", "a decision of 1,000 replicas", atMost: 2) {
      try Stopwatch.thread.seconds { _ = try timeToDecide(replicas: 1_000) }
    },
    Benchmark(
      "simulation.memory", "memory growth over 100,000 decisions of 4 replicas", in: .bytes,
      atMost: 8 * 0x1p20, growth),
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

  /// `latency` is in milliseconds, and varies by a tenth.
  private static func configuration(
    _ replicas: Int, latency: UInt64
  ) -> Cluster.Configuration {
    var configuration = Cluster.Configuration(replicas: replicas, seed: 1)
    configuration.conditions.quality.latency = .uniform(
      low: latency * 900, high: latency * 1_100)
    configuration.watch = []
    return configuration
  }

  /// Sends requests at an interval until all replicas have executed `target`.
  private static func drive(
    _ cluster: inout Cluster, to target: SequenceNumber, every interval: Micros
  ) {
    while cluster.executedByAll < target {
      cluster.submit(.put(key: [1], value: [2]))
      cluster.run(for: interval)
    }
  }

  private static func decisions(
    _ count: UInt64, of replicas: Int, latency: UInt64
  ) throws -> (wall: Double, virtual: Double) {
    var cluster = try Cluster(configuration(replicas, latency: latency))
    let seconds = Stopwatch.thread.seconds {
      drive(&cluster, to: SequenceNumber(count), every: .milliseconds(100))
    }
    return (seconds, Double(cluster.now.rawValue) / 1e6)
  }

  private static let growth: @Sendable () throws -> Double = {
    var cluster = try Cluster(configuration(4, latency: 1))
    drive(&cluster, to: 2_000, every: .milliseconds(1))
    return Double(
      MemoryGauge.measure { drive(&cluster, to: 102_000, every: .milliseconds(1)) }.growth)
  }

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
