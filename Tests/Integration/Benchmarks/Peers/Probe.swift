import Foundation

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

  let network: LocalNetwork
  private var file: URL { network.folder.appending(path: "probe") }

  init(members: Int = 4) throws {
    network = try LocalNetwork(members: members) { folder in
      let source = URL(filePath: #filePath).deletingLastPathComponent().path + "/probe.c"
      try output(of: "clang", "-O2", "-shared", "-fPIC", source, "-o", "\(folder.path)/probe.so")
      try Data(count: 8 * Counter.allCases.count).write(to: folder.appending(path: "probe"))
      return ["LD_PRELOAD": "\(folder.path)/probe.so", "WITAN_PROBE": "\(folder.path)/probe"]
    }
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
