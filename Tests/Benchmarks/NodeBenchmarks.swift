import Foundation
import WitanNode
import WitanText

/// Benchmarks of `witan cluster` and `witan client load`: four nodes, each in a process of its own,
/// with TLS connections and synced journals. The clients run on the same machine.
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

  private static func witan(_ line: String, _ folder: URL) throws -> (Process, output: Pipe) {
    let own = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
    let (process, output) = (Process(), Pipe())
    process.executableURL = own.deletingLastPathComponent().appending(path: "witan")
    process.arguments = line.split(separator: " ").map(String.init)
    (process.currentDirectoryURL, process.standardOutput) = (folder, output)
    do { try process.run() } catch {
      throw Diagnostic.environment("can't run witan", remedy: "build it: swift build -c release")
    }
    return (process, output)
  }

  private static func inNewFolder<Value>(_ body: (URL) throws -> Value) throws -> Value {
    let folder = FileManager.default.temporaryDirectory.appending(path: "witan-\(UUID())")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    return try body(folder)
  }

  /// The result of five seconds of load on a new cluster.
  private static func load(_ options: String) throws -> JSON {
    try inNewFolder { folder in
      let port = Int.random(in: 20_000...30_000)
      let (cluster, table) = try witan("cluster --data net --port \(port)", folder)
      defer {
        cluster.interrupt()
        cluster.waitUntilExit()
      }
      // The table is printed when the folder is complete, and a write ends when the nodes are connected.
      try require(!table.fileHandleForReading.availableData.isEmpty, "the cluster didn't start")
      try witan("client --cluster net submit a b", folder).0.waitUntilExit()
      let (client, output) = try witan(
        "client --cluster net load --for 5s --json \(options)", folder)
      let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
      client.waitUntilExit()
      try require(client.terminationStatus == 0, "the nodes executed nothing")
      return try JSON(parsing: text)
    }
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
