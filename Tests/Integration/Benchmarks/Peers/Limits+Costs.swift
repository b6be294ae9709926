import Harness
import Witan
import WitanText

/// What a call costs each node and the client.
extension Limits {
  private typealias Results = [(load: String, costs: Probe.Costs)]

  private static let nodes = 4.0
  /// Each of the first five does its work in order, so the busiest one limits a node with many cores.
  private static let threads = ["replica", "execution", "state", "journal", "network", "checks"]

  static func costs() throws -> Section {
    var section = Section("What a write costs")
    let probe = try Probe()
    try probe.network.fill()
    let loads: KeyValuePairs = [
      "1,024 concurrent calls": StoreLoad().forOneCycle,
      "bundles of 256": StoreLoad.bundles.forOneCycle,
      "1,024 clients with their own keys": StoreLoad(hasOwnKeys: true, seconds: 6),
      "one call at a time": StoreLoad(callers: 1, seconds: 3),
    ]
    let results: Results = try loads.map { ($0.key, try probe.run($0.value)) }
    addTimes(of: results, to: &section)
    addCounts(of: results, to: &section)
    try addLimits(of: results[0].costs, on: probe, to: &section)
    return section
  }

  private static func addTimes(of results: Results, to section: inout Section) {
    let rows = results.map { load, costs in
      let times = threads.map { costs.threadSeconds["witan-\($0)", default: 0] / nodes }
      return [load] + (times + [costs.seconds / nodes, costs.clientSeconds]).map(\.asTime)
    }
    section.add(
      """
      Processor time of one node for one write to a million keys, by thread. Only the checks spread over several cores, so the busiest of the
      other threads limits a node that has enough of them.
      """)
    section.add(
      table: rows, "load", "replica", "execution", "state", "journal", "network", "checks", "node",
      "client")
  }

  private static func addCounts(of results: Results, to section: inout Section) {
    let rows = results.map { load, costs in
      let bytes = [costs[.hashed], costs.writtenBytes, costs[.received]].map {
        ($0 / nodes).asBytes
      }
      let counters: [Probe.Counter] = [.signatures, .checks, .syncs]
      return [load] + bytes + counters.map { Human.number(costs[$0] / nodes) }
    }
    section.add("Counts for one write on one node:")
    section.add(
      table: rows, "load", "hashed", "written", "received", "signatures", "checks", "syncs")
  }

  /// `.ci/nightly counts` fails when one of these leaves its range. Each range leaves room for the
  /// variation between runs.
  private static func addLimits(
    of calls: Probe.Costs, on probe: Probe, to section: inout Section
  ) throws {
    section.check("kB hashed for a write", calls[.hashed] / nodes / 1e3, isIn: 0...1)
    section.check("kB written for a write", calls.writtenBytes / nodes / 1e3, isIn: 0...1)
    section.check(
      "bytes received ÷ payload", calls[.received] / nodes / StoreLoad.payload, isIn: 0...1.2)
    let control = try probe.checks(ofClient: "submit a b")
    try require(control >= 3, "the probe has missed the checks for a receipt")
    let clientChecks = try probe.checks(ofClient: "load --clients 1 --keys 100 --fill") / 100
    try probe.restart()
    let reads = try probe.run(StoreLoad(isRead: true, seconds: 4))
    let counts: [(name: String, value: Double, range: ClosedRange<Double>)] = [
      ("calls in a block, of 1,024 concurrent ones", 1 / calls.blocks, 650 ... .infinity),
      (
        "the client's processor time for such a call ÷ a node's",
        calls.clientSeconds / calls.seconds * nodes, 0...0.9
      ),
      ("signatures that a client checks for a write without a receipt", clientChecks, 0...0.1),
      ("instructions for a read through eleven trees", try CountedReads.measure(), 0...31_000),
      ("bytes that a node hashes for a read after a restart", reads[.hashed] / nodes, 0...250),
    ]
    for count in counts { section.check(count.name, count.value, isIn: count.range) }
    section.add(table: counts.map { [$0.name, $0.value.asCount] }, "further counts", "measured")
  }
}
