import Foundation
import Witan
import WitanNode
import WitanText

/// Benchmarks of four nodes under `witan client load`. The clients run on the same machine.
enum NodeBenchmarks {
  static let all: [Benchmark] = [
    Benchmark(
      "node.operation", "an operation of 128 bytes, signed in bundles of 256", atMost: 20e-6
    ) {
      1 / (try load("--clients 32 --bundle 256")["perSecond"]?.real ?? 0)
    },
    Benchmark(
      "node.request", "a request that is signed alone, with 1,024 clients in groups of 64",
      atMost: 1.25, times: "checking its signature four times"
    ) { (1 / (try load("--clients 1024 --sharing 64")["perSecond"]?.real ?? 0), checking() * 4) },
    Benchmark(
      "node.latency", "the median latency of a single client", atMost: 1, times: "four syncs"
    ) { ((try load("--clients 1")["latencyMillis"]?["p50"]?.real ?? .nan) / 1e3, try sync() * 4) },
  ]

  static func inNewFolder<Value>(_ body: (URL) throws -> Value) throws -> Value {
    let folder = FileManager.default.temporaryDirectory.appending(path: "witan-\(UUID())")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    return try body(folder)
  }

  /// The result of five seconds of load on a new cluster.
  private static func load(_ options: String) throws -> JSON {
    try LocalNetwork().load("--for 5s \(options)")
  }

  /// Seconds for a signature, if all processors check signatures.
  private static func checking() -> Double {
    guard let key = Ed25519.SecretKey.random() else { return .nan }
    let seconds = [UInt8](repeating: 1, count: 200).withUnsafeBytes { message in
      let signature = Signer(key).sign(message)
      return Stopwatch.thread.seconds {
        for _ in 0..<1_000 {
          _ = SignatureScheme.ed25519.verifies(signature, of: message, by: key.publicKey)
        }
      }
    }
    return seconds / 1_000 / Double(SystemThread.processors)
  }

  /// The median seconds of a sync while four threads write and sync their own files.
  private static func sync() throws -> Double {
    try inNewFolder { folder in
      let times = ConditionLock<[Double]>([])
      let pool = try WorkerPool(threads: 4)
      for _ in 0..<4 {
        pool.submit {
          let measured = (try? DiskProbe.syncTimes(in: folder.path, count: 100)) ?? []
          times.enter { $0 += measured }
        }
      }
      pool.finish()
      return times.enter(\.self).median / 1e9
    }
  }
}
