import Foundation
import Harness
import Witan
import WitanClient
import WitanText

/// Benchmarks of four nodes with large states, and values of 128 bytes. Filling takes long, so that
/// each size has one network for all its benchmarks.
enum StateBenchmarks {
  private typealias Pair = (value: Double, yardstick: Double?)

  static let all: [Benchmark] = [
    Benchmark(
      "state.single", "a write of a single client to one of a million keys", atMost: 1.25,
      times: "one to an empty store"
    ) { try million.get().single },
    Benchmark("state.wait", "that client's longest wait", atMost: 10, times: "its median") {
      try million.get().wait
    },
    Benchmark(
      "state.bundle", "a write to a random one of a million keys, in bundles of 256", atMost: 2.5,
      times: "one of 8,192 keys"
    ) { try million.get().bundle },
    Benchmark(
      "state.fetched",
      "the state that a node fetches after it missed 1,000 changes of a million keys",
      in: .bytes, atMost: 0.1, times: "the keys and values"
    ) { try million.get().fetched },
    Benchmark(
      "state.disk",
      "a node's folder at rest, after each of a million keys was overwritten ten times",
      in: .bytes, atMost: 2, times: "its size before"
    ) { try million.get().disk },
    Benchmark(
      "state.memory", "a node's peak memory with ten million keys, without the page cache",
      in: .bytes,
      atMost: Double(512 << 20)
    ) { try tenMillion.get().memory },
    Benchmark(
      "state.growth", "the nodes' processor time for a write to a random one of ten million keys",
      atMost: 1.6,
      times: "that with a million"
    ) { try tenMillion.get().growth },
    Benchmark(
      "state.restart", "a restart after a kill with ten million keys", atMost: 2,
      times: "one with a thousand"
    ) { try tenMillion.get().restart },
    Benchmark(
      "state.join",
      "a new member's way to its first votes with ten million keys (1.3 GiB), under load",
      atMost: 180
    ) { try tenMillion.get().join },
    Benchmark(
      "state.sessions", "a node's memory after a million new keys have sent one request each",
      in: .bytes, atMost: Double(512 << 20), sessions),
  ]

  private static let bundles = "--clients 32 --bundle 256"

  private static func filled(_ keys: Int) throws -> ProcessCluster {
    let network = try ProcessCluster.connected()
    try network.load("--keys \(keys) --fill \(bundles)")
    return network
  }

  /// Lets the checkpoints after a heavy load finish, and their blocks leave the journal.
  private static func settle(_ network: ProcessCluster) throws {
    try network.load("--clients 1 --keys 300 --fill")
    for index in 1..<4 { try network.awaitCaughtUp(index) }
  }

  private static let million = Result {
    let (large, small) = try (filled(1_000_000), ProcessCluster.connected())
    try settle(large)
    let sizeBefore = try large.diskSize(of: 0)

    // The two networks take turns.
    func compare(_ options: String, with smallKeys: Int, for seconds: [Int], turns: Int) throws -> (
      times: Pair, large: [JSON]
    ) {
      let results = try (0..<turns).map { _ in
        try [(large, 1_000_000, seconds[0]), (small, smallKeys, seconds[1])].map {
          network, keys, seconds in
          defer { try? settle(network) }
          return try network.load("--for \(seconds)s --keys \(keys) \(options)")
        }
      }
      let times = (0..<2).map { side in
        results.map { 1 / ($0[side]["perSecond"]?.real ?? 0) }.median
      }
      return ((times[0], times[1]), results.map { $0[0] })
    }
    let single = try compare("--clients 1", with: 1, for: [4, 4], turns: 7)
    let latencies = single.large.map { $0["latencyMillis"] }
    let wait: Pair = (
      (latencies.compactMap { $0?["max"]?.real }.max() ?? .nan) / 1e3,
      latencies.compactMap { $0?["p50"]?.real }.median / 1e3
    )

    large.kill(3)
    var changes: UInt64 = 0
    while changes < 1_000 {
      changes +=
        try large.load("--for 500ms --clients 1 --keys 1000000")["operations"]?.unsigned ?? 0
    }
    try large.start(3)
    let bytes = try large.awaitCaughtUp(3)["fetchedBytes"]?.real ?? 0
    try require(bytes > 0, "the node fetched no state")
    let fetched: Pair = (bytes, 1e6 * 139)

    for _ in 0..<10 { try large.load("--keys 1000000 --fill \(bundles)") }
    // Long enough that most writes are saved meanwhile.
    let bundle = try compare(bundles, with: 8_192, for: [30, 8], turns: 2).times
    // A node waits 20 s before it gives unused space back.
    Thread.sleep(forTimeInterval: 30)
    let disk: Pair = (try large.diskSize(of: 0), sizeBefore)
    return (single: single.times, wait: wait, bundle: bundle, fetched: fetched, disk: disk)
  }

  private static let tenMillion = Result {
    let large = try ProcessCluster.connected()
    var memory = 0.0
    /// Returns the nodes' processor time for a write.
    func run(_ options: String, on network: ProcessCluster) throws -> Double {
      let before = (
        time: network.processorTime,
        requests: try network.awaitCaughtUp(0)["executedRequests"]?.real
      )
      let client = try network.launch("client --cluster . load \(options) \(bundles)")
      while client.exitCode == nil {
        memory = (0..<4).map { network.memory(of: $0) }.reduce(memory, max)
        Thread.sleep(forTimeInterval: 0.1)
      }
      try require(client.exitCode == 0, "the nodes executed nothing")
      let requests =
        try (network.awaitCaughtUp(0)["executedRequests"]?.real ?? 0) - (before.requests ?? 0)
      return (network.processorTime - before.time) / (256 * requests)
    }
    _ = try run("--keys 10000000 --fill", on: large)
    // Long enough for merges of each size.
    let growth: Pair = try (
      run("--keys 10000000 --for 200s", on: large),
      run("--keys 1000000 --for 40s", on: filled(1_000_000))
    )

    let small = try filled(1_000)
    for network in [large, small] { try settle(network) }
    let restarts = try (0..<5).map { _ in try [large, small].map(restartTime) }
    let restart: Pair = (restarts.map { $0[0] }.median, restarts.map { $0[1] }.median)

    let client = try large.launch(
      "client --cluster . load --keys 10000000 --clients 4 --bundle 16 --for 1000s")
    defer { client.stop() }
    let began = Date()
    try large.addMember()
    try large.awaitCaughtUp(4)
    return (memory: memory, growth: growth, restart: restart, join: -began.timeIntervalSinceNow)
  }

  /// Fails unless an old and a new client are served afterwards, and no repeated request runs again.
  private static func sessions() throws -> Double {
    let network = try ProcessCluster.connected()
    let oldClient = "client --cluster . --key old submit a b"
    try network.run("keygen --out old")
    try network.run(oldClient)
    let flood = try RequestFlood(network)
    var samples: [Request] = []
    let outcomes = try flood.send(1_000_000) { number, expiry in
      let request = flood.requestOfNewKey(expiry: expiry)
      if number.isMultiple(of: 100), let request { samples.append(request) }
      return request
    }
    try require(outcomes == [.result([]): 1_000_000], "new keys were refused: \(outcomes)")
    let before = try network.awaitCaughtUp(0)["executedRequests"]?.unsigned ?? 0
    let repeated = try flood.send(samples.count) { number, _ in samples[number] }
    try require(repeated[.refused(.forgotten)] != nil, "no session was evicted")
    try network.run(oldClient)
    try network.run("client --cluster . submit a b")
    let after = try network.awaitCaughtUp(0)["executedRequests"]?.unsigned ?? .max
    try require(after <= before + 2, "requests ran twice")
    return (0..<4).map { network.memory(of: $0) }.reduce(0, max)
  }

  /// The seconds until a write succeeds for which the restarted node is needed.
  private static func restartTime(_ network: ProcessCluster) throws -> Double {
    let leader = Int(try network.status(of: 0)?["leader"]?.unsigned ?? 0)
    let (restarted, absent) = ((leader + 1) % 4, (leader + 2) % 4)
    for index in [restarted, absent] { network.kill(index) }
    let began = Date()
    try network.start(restarted)
    try network.run("client --cluster . submit a b")
    let seconds = -began.timeIntervalSinceNow
    try network.start(absent)
    try network.awaitCaughtUp(absent)
    return seconds
  }
}
