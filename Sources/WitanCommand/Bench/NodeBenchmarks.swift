import Glibc
import WitanCrypto
import WitanNode
import WitanText

/// Benchmarks of real nodes, each in a process of its own, with TLS connections and synced journals.
/// The clients run on the same machine.
enum NodeBenchmarks {
  static let all: [Benchmark] = [
    .once(
      "node.operation", "an operation of 128 bytes with four nodes, signed in bundles of 256",
      in: .nanoseconds, goal: .value(atMost: 20_000)
    ) { try time(replicas: 4, clients: 32, bundle: 256) },
    .pairs(
      "node.replication", "the same", against: "the same with one node", goal: .ratio(atMost: 6),
      rounds: { _ in 1 }
    ) {
      { _ in
        (
          try time(replicas: 4, clients: 32, bundle: 256),
          try time(replicas: 1, clients: 32, bundle: 256)
        )
      }
    },
    .pairs(
      "node.request", "a request that is signed alone, with 1,024 clients in groups of 64",
      against: "checking its signature four times", goal: .ratio(atMost: 1.25), rounds: { _ in 1 }
    ) {
      { _ in (try time(replicas: 4, clients: 1_024, sharing: 64, bundle: 1), checking() * 4) }
    },
    .once(
      "node.request.unshared", "the same with 256 clients that each have their own connections",
      in: .nanoseconds
    ) { try time(replicas: 4, clients: 256, bundle: 1) },
    .pairs(
      "node.latency", "the median latency of a single client with four nodes",
      against: "four syncs and round trips", goal: .ratio(atMost: 1),
      rounds: { _ in 1 }
    ) {
      { _ in
        (
          try load(replicas: 4, clients: 1, bundle: 1).tally.latency(0.5),
          try (sync() + roundTrip()) * 4
        )
      }
    },
  ]

  /// The same loads with fewer duties, and without goals.
  static func like(_ other: PublishedBenchmark) -> [Benchmark] {
    [
      .once("node.operation", "an operation of 128 bytes, in bundles of 256", in: .nanoseconds) {
        try time(replicas: 4, clients: 32, bundle: 256, like: other)
      },
      .once("node.request", "a request with one operation, with 256 clients", in: .nanoseconds) {
        try time(replicas: 4, clients: 256, bundle: 1, like: other)
      },
      .once("node.latency", "the median latency of a single client", in: .nanoseconds) {
        try load(replicas: 4, clients: 1, bundle: 1, like: other).tally.latency(0.5)
      },
    ]
  }

  private static func load(
    replicas: Int, clients: Int, sharing: Int = 1, bundle: Int,
    like other: PublishedBenchmark? = nil
  ) throws -> (tally: LoadTest.Tally, seconds: Double) {
    let folder = try ClusterFolder(
      below: other == nil ? "/tmp" : "/dev/shm", replicas: replicas,
      port: .random(in: 20_000...30_000))
    defer { folder.delete() }
    let path = folder.path
    let nodes = try folder.peers.map {
      let place = "\(path)/\($0.replica)"
      let like = other.map { ["--like", $0.rawValue] } ?? []
      return try ChildProcess(["node", "--config", "\(place)/config"] + like, log: "\(place)/log")
    }
    defer { for node in nodes { node.stop() } }
    var options = ClientCommand.Options()
    (options.cluster, options.clients, options.bundle) = (path, clients, bundle)
    options.sharing = sharing
    // Waits until the nodes are connected.
    let client = try options.client()
    _ = try ClientCommand.wait {
      try await client.submit(KeyValueStore.Operation.get(key: []).bytes)
    }
    options.duration = .seconds(5)
    let result = try LoadTest(options).measure()
    try require(result.tally.operations > 0, "the nodes executed nothing")
    return result
  }

  /// Nanoseconds per operation.
  private static func time(
    replicas: Int, clients: Int, sharing: Int = 1, bundle: Int,
    like other: PublishedBenchmark? = nil
  ) throws -> Double {
    let (tally, seconds) = try load(
      replicas: replicas, clients: clients, sharing: sharing, bundle: bundle, like: other)
    return seconds * 1e9 / Double(tally.operations)
  }

  /// Nanoseconds for a signature, if all processors check signatures.
  private static func checking() -> Double {
    guard let key = Ed25519.SecretKey.random() else { return .nan }
    let message = [UInt8](repeating: 1, count: 200)
    let signature = message.withUnsafeBytes { Signer(key).sign($0) }
    let seconds = Clock.thread.seconds {
      for _ in 0..<1_000 {
        let isValid = message.withUnsafeBytes {
          SignatureScheme.ed25519.verifies(signature, of: $0, by: key.publicKey)
        }
        consume(isValid)
      }
    }
    return seconds * 1e9 / 1_000 / Double(SystemThread.processors)
  }

  /// The median time of a sync in nanoseconds while four threads write and sync their own files.
  private static func sync() throws -> Double {
    try medianOfFour { (try? DiskProbe.syncTimes(in: "/tmp", count: 100)) ?? [] }
  }

  /// The median time in nanoseconds in which another thread returns a byte over a socket, with four
  /// such pairs at once.
  private static func roundTrip() throws -> Double {
    try medianOfFour {
      var ends: [Int32] = [0, 0]
      guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) == 0 else { return [] }
      let (near, far) = (ends[0], ends[1])
      defer { for end in ends { close(end) } }
      let echo = try? SystemThread {
        var byte: UInt8 = 0
        for _ in 0..<1_000 where read(far, &byte, 1) == 1 { write(far, &byte, 1) }
      }
      guard let echo else { return [] }
      defer { echo.join() }
      var byte: UInt8 = 0
      return (0..<1_000).map { _ in
        Clock.wall.seconds { if write(near, &byte, 1) == 1 { read(near, &byte, 1) } } * 1e9
      }
    }
  }

  private static func medianOfFour(_ measure: @escaping @Sendable () -> [Double]) throws -> Double {
    let times = ConditionLock<[Double]>([])
    let pool = try WorkerPool(threads: 4)
    for _ in 0..<4 {
      pool.submit {
        let measured = measure()
        times.enter { $0 += measured }
      }
    }
    pool.finish()
    return times.enter(\.self).median
  }
}
