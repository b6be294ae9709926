import Foundation
import Harness

/// Nodes that run with `probe.c`.
struct Probe {
  enum Counter: CaseIterable { case delay, slept, syncs, signatures, checks, bytes }

  /// The costs of all nodes together for one operation.
  struct Costs {
    let tally: StoreLoad.Tally
    let seconds: Double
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
    for index in 0..<members {
      try network.start(
        index, environment: ["LD_PRELOAD=\(file.path).so", "WITAN_PROBE=\(file.path)"])
    }
    try network.run("client --cluster . submit a b")
  }

  /// `delay` is added to each sync, in microseconds.
  func run(_ load: StoreLoad, delay: UInt64 = 0) throws -> Costs {
    var before = 0.0
    let tally = try network.run(load) {
      let counts = Counter.allCases.map { $0 == .delay ? delay : 0 }
      try FileHandle(forWritingTo: file).write(contentsOf: counts.withUnsafeBytes { Data($0) })
      before = network.processorTime
    }
    let operations = Double(tally.latencies.count * load.bundle)
    let counts = try Data(contentsOf: file).withUnsafeBytes {
      $0.bindMemory(to: UInt64.self).map { Double($0) / operations }
    }
    return Costs(
      tally: tally, seconds: (network.processorTime - before) / operations,
      counts: Dictionary(uniqueKeysWithValues: zip(Counter.allCases, counts)))
  }
}
