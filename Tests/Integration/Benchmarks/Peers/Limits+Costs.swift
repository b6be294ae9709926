import Harness
import Witan
import WitanStore
import WitanText

/// What a write costs each node. The counts don't depend on the machine.
extension Limits {
  private typealias Results = [(load: String, costs: Probe.Costs)]

  private static let nodes = 4.0
  /// Each of these does its work in order, so that the busiest one limits a node with many cores.
  private static let serialThreads = ["replica", "execution", "state", "journal", "network"]
  private static let packed = StoreLoad(seconds: 30)

  static func costs() throws -> Section {
    var section = Section("What a write costs")
    let probe = try filled(with: StoreLoad.million)
    let loads: KeyValuePairs = [
      "1,024 concurrent calls": packed,
      "the same, reading first": StoreLoad(readsFirst: true, seconds: 15),
      "bundles of 256": StoreLoad(callers: 128, hasOwnKeys: true, bundle: 256, seconds: 15),
      "1,024 clients with their own keys": StoreLoad(hasOwnKeys: true, seconds: 6),
      "one call at a time": StoreLoad(callers: 1, seconds: 3),
    ]
    let results: Results = try loads.map { ($0.key, try probe.run($0.value)) }
    addTimes(of: results, to: &section)
    addCounts(of: results, to: &section)
    addLimits(of: results[0].costs, to: &section)
    return section
  }

  static func runs() throws -> Section {
    var section = Section("What runs gain")
    let networks = try [ProcessCluster(4), ProcessCluster(4) { $0.runThreshold = .max }]
    for network in networks {
      try network.load("--keys \(StoreLoad.million) --fill --clients 32 --bundle 256")
    }
    let loads: KeyValuePairs = [
      "1,024 concurrent calls": StoreLoad(seconds: 12),
      "the same, reading first": StoreLoad(readsFirst: true, seconds: 12),
    ]
    let rows = try loads.map { name, load in
      let turns = try (0..<2).map { _ in try networks.map { try $0.run(load).perSecond } }
      let rates = zip(turns[0], turns[1]).map { ($0 + $1) / 2 }
      return [name] + rates.map(\.asCount) + [(rates[0] / rates[1]).asRatio]
    }
    section.add(
      """
      A checkpoint with many writes stores them as a *run*, a small tree that is merged into the state's main tree later.
      Writes a second to a million keys, with the default `run-threshold` and with one that is never reached:
      """)
    section.add(table: rows, "load", "with runs", "with one tree", "ratio")
    return section
  }

  private static func filled(with keys: Int) throws -> Probe {
    let probe = try Probe()
    try probe.network.load("--keys \(keys) --fill --clients 32 --bundle 256")
    return probe
  }

  private static func addTimes(of results: Results, to section: inout Section) {
    let rows = results.map { load, costs in
      let times = (serialThreads + ["checks"]).map {
        costs.threadSeconds["witan-\($0)", default: 0] / nodes
      }
      let slowest = max(times.dropLast().max() ?? 0, costs.seconds / nodes / 16)
      return [load, costs.tally.perSecond.asCount]
        + (times + [costs.seconds / nodes, costs.clientSeconds]).map(\.asTime)
        + [(1 / slowest).asCount]
    }
    section.add(
      """
      Processor time of one node for one write to a million keys, by thread. The last column is calculated from the
      busiest thread, for nodes with 16 such cores each:
      """)
    section.add(
      table: rows, "load", "writes a second", "replica", "execution", "state", "journal", "network",
      "checks", "node",
      "client", "writes a second with 16 cores")
  }

  private static func addCounts(of results: Results, to section: inout Section) {
    let rows = results.map { load, costs in
      let bytes = [costs[.hashed], costs.writtenBytes, costs[.received]].map {
        ($0 / nodes).asBytes
      }
      let counters: [Probe.Counter] = [
        .allocations, .replicaAllocations, .signatures, .checks, .syncs,
      ]
      return [load] + bytes + counters.map { Human.number(costs[$0] / nodes) }
    }
    section.add("Counts for one write on one node:")
    section.add(
      table: rows, "load", "hashed", "written", "received", "allocations",
      "of the replica's thread", "signatures",
      "checks", "syncs")
  }

  /// Each limit is a little above the present count, so that `.ci/nightly counts` fails when one gets worse.
  private static func addLimits(of costs: Probe.Costs, to section: inout Section) {
    let write = KeyValueStore.Command.put(
      key: StoreLoad.key(StoreLoad.million / 2), value: Array(repeating: 0, count: 128))
    let payload = Double(4 + ((try? CBOR.encode(write).count) ?? 0))
    let counts: [(name: String, value: Double, limit: Double)] = [
      ("kB hashed", costs[.hashed] / nodes / 1e3, 1),
      ("kB written", costs.writtenBytes / nodes / 1e3, 1.9),
      // The leader receives the payload once, and everything else is counted against the backups.
      (
        "bytes that a backup receives ÷ payload", (costs[.received] / payload - 1) / (nodes - 1),
        1.4
      ),
      ("allocations of the replica's thread", costs[.replicaAllocations] / nodes, 1),
    ]
    for count in counts { section.check(count.name, count.value, isIn: 0...count.limit) }
    section.add("The main counts for concurrent calls:")
    section.add(table: counts.map { [$0.name, $0.value.asRatio] }, "count", "measured")
  }
}
