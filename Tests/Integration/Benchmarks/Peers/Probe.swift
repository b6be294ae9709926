import Foundation
import Harness

/// Nodes that run with `probe.c`.
struct Probe {
  enum Counter: CaseIterable {
    case delay, slept, syncs, signatures, checks, bytes, received, hashed
  }

  /// The costs of all nodes together for one operation.
  struct Costs {
    let tally: StoreLoad.Tally
    let seconds: Double
    /// Processor time by the name of the thread, and that of the client.
    let threadSeconds: [String: Double]
    let clientSeconds: Double
    let writtenBytes: Double
    let blocks: Double
    fileprivate let counts: [Counter: Double]

    subscript(counter: Counter) -> Double { counts[counter] ?? 0 }
  }

  let network: ProcessCluster
  private var file: URL { URL(filePath: "\(network.folder.path)/probe") }

  init(members: Int = 4) throws {
    network = try ProcessCluster(stopped: members)
    let source = URL(filePath: #filePath).deletingLastPathComponent().path + "/probe.c"
    try output(of: "clang", "-O2", "-shared", "-fPIC", source, "-o", "\(file.path).so")
    try Data(count: 8 * Counter.allCases.count).write(to: file)
    try start(0..<members)
  }

  private var environment: [String] { ["LD_PRELOAD=\(file.path).so", "WITAN_PROBE=\(file.path)"] }

  private func start(_ nodes: Range<Int>) throws {
    for index in nodes { try network.start(index, environment: environment) }
    try network.run("client --cluster . submit a b")
  }

  func restart() throws {
    let nodes = 0..<network.processes.count
    for index in nodes { network.stop(index) }
    try start(nodes)
  }

  /// The number of signatures that a command of `witan client` checks.
  func checks(ofClient command: String) throws -> Double {
    let own = URL(filePath: "\(file.path).client")
    try Data(count: 8 * Counter.allCases.count).write(to: own)
    let line = [environment[0], "WITAN_PROBE=\(own.path)", ProcessCluster.witan, "client"]
    try network.run(
      "/usr/bin/env",
      line + ["--cluster", network.folder.path] + command.split(separator: " ").map(String.init))
    return try Self.counts(in: own)[.checks] ?? .nan
  }

  private static func counts(in file: URL) throws -> [Counter: Double] {
    let counts = try Data(contentsOf: file).withUnsafeBytes {
      $0.bindMemory(to: UInt64.self).map { Double($0) }
    }
    return Dictionary(uniqueKeysWithValues: zip(Counter.allCases, counts))
  }

  /// `delay` is added to each sync, in microseconds.
  func run(_ load: StoreLoad, delay: UInt64 = 0) throws -> Costs {
    var before = try Usage(of: network)
    let tally = try network.run(load) {
      let counts = Counter.allCases.map { $0 == .delay ? delay : 0 }
      try FileHandle(forWritingTo: file).write(contentsOf: counts.withUnsafeBytes { Data($0) })
      before = try Usage(of: network)
    }
    let operations = Double(tally.latencies.count * load.bundle)
    let counts = try Self.counts(in: file).mapValues { $0 / operations }
    try require(counts[.received] ?? 0 >= 1, "the probe has counted nothing")
    let after = try Usage(of: network)
    return Costs(
      tally: tally, seconds: (after.seconds - before.seconds) / operations,
      threadSeconds: after.threadSeconds.merging(before.threadSeconds, uniquingKeysWith: -)
        .mapValues { $0 / operations },
      clientSeconds: (after.clientSeconds - before.clientSeconds) / operations,
      writtenBytes: (after.writtenBytes - before.writtenBytes) / operations,
      blocks: (after.blocks - before.blocks) / operations, counts: counts)
  }
}

/// What the kernel has counted for all nodes so far, and for this process.
private struct Usage {
  let seconds: Double
  let blocks: Double
  let clientSeconds = Double(clock()) / Double(CLOCKS_PER_SEC)
  var threadSeconds: [String: Double] = [:]
  var writtenBytes = 0.0

  init(of network: ProcessCluster) throws {
    seconds = network.processorTime
    blocks = try network.status(of: 0)?["executed"]?.real ?? .nan
    for process in network.processes.values {
      let folder = "/proc/\(process.id)"
      writtenBytes +=
        Self.words(in: "\(folder)/io").drop { $0 != "wchar:" }.compactMap(Double.init).first ?? 0
      for thread in try FileManager.default.contentsOfDirectory(atPath: "\(folder)/task") {
        let name = Self.words(in: "\(folder)/task/\(thread)/comm").joined()
        let nanoseconds = Self.words(in: "\(folder)/task/\(thread)/schedstat").first.flatMap(
          Double.init)
        threadSeconds[name, default: 0] += (nanoseconds ?? 0) / 1e9
      }
    }
  }

  /// Empty if the thread has ended meanwhile.
  private static func words(in path: String) -> [String] {
    let text = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    return text.split(whereSeparator: \.isWhitespace).map(String.init)
  }
}
