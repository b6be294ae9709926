import Foundation
import Harness
import Witan
import WitanClient
import WitanText

/// Benchmarks of four nodes with a million keys, and values of 128 bytes. Filling takes long, so all
/// of them share one network.
enum StateBenchmarks {
  static let all: [Benchmark] = [
    Benchmark(
      "state.disk", "a node's folder with a million keys (133 MiB of keys and values)", in: .bytes
    ) { try results.get().disk },
    Benchmark(
      "state.memory", "a node's memory after writing them, without the system's file cache",
      in: .bytes
    ) { try results.get().memory },
    Benchmark("state.restart", "a node's restart after a kill, until a write has its vote") {
      try results.get().restart
    },
    Benchmark(
      "state.fetched", "the part of that state that a node fetches after it missed 1,000 writes",
      in: .bytes
    ) { try results.get().fetched },
    Benchmark(
      "state.join", "a new member's way to its first votes with that state, under load", atMost: 60
    ) { try results.get().join },
    Benchmark(
      "state.scrub", "the throughput that is lost while all four nodes scrub that state",
      in: .percent,
      atMost: 10, scrubbingLoss),
  ]

  private static let results = Result {
    let network = try ProcessCluster.connected()
    try network.fill()
    // Lets the checkpoints finish, and their blocks leave the journal.
    try network.load("--clients 1 --keys 300 --fill")
    for index in 1..<4 { try network.awaitCaughtUp(index) }
    return try (
      disk: network.diskSize(of: 0), memory: (0..<4).map { network.memory(of: $0) }.reduce(0, max),
      restart: (0..<3).map { _ in try restartTime(network) }.median,
      fetched: fetchedBytes(network), join: joiningTime(network)
    )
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

  private static func fetchedBytes(_ network: ProcessCluster) throws -> Double {
    network.kill(3)
    var writes: UInt64 = 0
    while writes < 1_000 {
      writes +=
        try network.load("--for 500ms --clients 1 --keys 1000000")["operations"]?.unsigned ?? 0
    }
    try network.start(3)
    let bytes = try network.awaitCaughtUp(3)["fetchedBytes"]?.real ?? 0
    try require(bytes > 0, "the node fetched no state")
    return bytes
  }

  /// Runs the same load in turns, with scrubs that follow each other without a pause, and with none.
  @Sendable private static func scrubbingLoss() throws -> Double {
    let network = try ProcessCluster.connected()
    try network.fill()
    func rate(isScrubbing: Bool) throws -> Double {
      for index in 0..<4 { network.stop(index) }
      for index in 0..<4 {
        try network.start(index, isScrubbing ? ["--scrub-interval", "1s"] : [])
      }
      for index in 0..<4 {
        while try network.awaitCaughtUp(index)["lastScrubMillis"]?.unsigned == nil {
          Thread.sleep(forTimeInterval: 0.5)
        }
      }
      return try network.run(StoreLoad.bundles.forOneCycle).perSecond
    }
    let ratios = try (0..<7).map { _ in try rate(isScrubbing: true) / rate(isScrubbing: false) }
    return 100 * (1 - ratios.median)
  }

  private static func joiningTime(_ network: ProcessCluster) throws -> Double {
    let client = try network.launch(
      "client --cluster . load --keys 1000000 --clients 4 --bundle 16 --for 1000s")
    defer { client.stop() }
    let began = Date()
    try network.addMember()
    try network.awaitCaughtUp(4)
    return -began.timeIntervalSinceNow
  }
}
