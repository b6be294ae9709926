import Harness
import Witan
import WitanSimulation
import WitanText

extension Limits {
  /// 1 Gbit/s.
  private static let bandwidth: UInt64 = 125_000_000
  /// One operation of this size stands for a bundle of 256 writes.
  private static let bundleBytes = 256 * 155

  static func simulated() throws -> Section {
    var section = Section("Up to 100 members, simulated")
    let results = try [4, 7, 16, 31, 100].map { size in
      let bundles = 8_000 / size
      return (
        size: size, latency: try time(of: 1, bytes: 155, among: size),
        rate: try Double(256 * bundles) / time(of: bundles, bytes: bundleBytes, among: size)
      )
    }
    section.add(
      """
      Each member has four cores, 1 Gbit/s, and the costs `\(prices)`. Messages take 30 to 70 ms. Up to 200 bundles
      are in flight, and are timed until all members have executed them. Checkpoints and the clients' links cost nothing here, and `minimum-view-timeout` is a
      minute.
      """)
    let rows = results.map { [Human.count($0.size), $0.latency.asTime, $0.rate.asCount] }
    section.add(table: rows, "members", "a lone write", "writes a second in bundles")
    return section
  }

  private static var prices: Costs {
    var costs = Costs.measured
    costs.execute = costs.execute * 256
    return costs
  }

  private static func time(of requests: Int, bytes: Int, among size: Int) throws -> Double {
    var configuration = Cluster.Configuration(replicas: size, seed: 1)
    configuration.conditions.quality.latency = .uniform(low: 30_000, high: 70_000)
    (configuration.conditions.nodeBandwidth, configuration.conditions.queueLimit) = (
      bandwidth, .max
    )
    (configuration.costs, configuration.watch) = (prices, [.reports])
    configuration.parameters.batchDelay = Parameters().batchDelay
    configuration.parameters.viewTimeout = .minutes(1)
    configuration.parameters.minimumViewTimeout = .minutes(1)
    var cluster = try Cluster(configuration)
    var (sent, executed) = (0, 0)
    var observations: [Observation] = []
    while executed < requests * size {
      try require(cluster.now < .minutes(1), "\(size) members don't execute the requests")
      // One key has room for this many at each replica, and nothing repeats a refused request.
      while sent < min(requests, executed / size + 200) {
        cluster.submit(.put(key: [1], value: [UInt8](repeating: 1, count: bytes)))
        sent += 1
        cluster.run(for: 100)
      }
      cluster.run(for: .milliseconds(1))
      observations = cluster.takeObservations()
      for case .report(.executed(let execution)) in observations.map(\.event) {
        executed += execution.block.requests.count
      }
    }
    return Double(cluster.now.rawValue) / 1e6
  }
}
