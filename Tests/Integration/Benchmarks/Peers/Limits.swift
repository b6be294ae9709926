import Foundation
import WitanReport
import WitanText

/// Measurements of slow disks, overload and larger networks.
enum Limits {
  private static let lone = StoreLoad(callers: 1, keys: 8_192, seconds: 3)
  private static let bundles = StoreLoad(
    callers: 16, hasOwnKeys: true, bundle: 256, keys: 8_192, seconds: 4)

  static func syncs() throws -> Section {
    var section = Section("Slow disks")
    let probe = try Probe()
    let overlapping = StoreLoad(callers: 64, hasOwnKeys: true, rate: 50, keys: 8_192, seconds: 4)
    let loads = [
      ("one client", lone, 1.15), ("50 requests a second, which overlap", overlapping, 2.5),
    ]
    let rows = try loads.map { name, load, limit in
      let (fast, slow) = try (probe.run(load), probe.run(load, delay: 100_000))
      let sync = slow[.slept] / slow[.syncs] / 1e6
      let latency = slow.tally.latency(0.5) - fast.tally.latency(0.5)
      section.check("syncs in sequence, \(name)", latency / sync, isIn: 0...limit)
      return [name, sync.asTime, latency.asTime, (latency / sync).asRatio]
    }
    section.add(
      "A request waits for the sync of its block's lock. Under load, it also waits for the rest of a sync in progress."
    )
    section.add(
      table: rows, "load", "added to each sync", "added to the median", "syncs in sequence"
    )
    return section
  }

  static func overload() throws -> Section {
    var section = Section("Overload")
    let probe = try Probe()
    let loads: KeyValuePairs = [
      "single requests of 4,096 clients": StoreLoad(callers: 4_096, hasOwnKeys: true),
      "bundles of 256, of 512 clients": StoreLoad(callers: 512, hasOwnKeys: true, bundle: 256),
    ]
    let rows = try loads.map { name, load in
      var load = load
      (load.keys, load.seconds) = (8_192, 12)
      // With fewer callers, requests don't wait long enough to be refused.
      var bearable = load
      if load.bundle > 1 { bearable.callers /= 4 }
      let capacity = try probe.run(bearable).tally.steadyRate
      load.rate = 2 * capacity
      let costs = try probe.run(load)
      let carried = costs.tally.steadyRate
      let received = costs[.received] / 4
      if load.bundle > 1 {
        section.check("bytes received ÷ payload", received / StoreLoad.payload, isIn: 0...1.2)
      }
      section.check(name, carried / capacity, isIn: 0.8 ... .infinity)
      let memory = (0..<4).map { probe.network.memory(of: $0, "VmHWM") }.max() ?? 0
      return [name, (carried / capacity).asRatio, received.asBytes, memory.asBytes]
    }
    section.add(
      """
      The capacity is measured with the same clients, or with a quarter of those that send bundles. Then requests arrive twice as fast, for
      8,192 keys. Each client has one request in progress, and a write has \(StoreLoad.payload.asBytes).
      """)
    section.add(
      table: rows, "load", "carried ÷ capacity", "a node receives for a write",
      "a node's peak memory")
    return section
  }

  static func growth() throws -> Section {
    var section = Section("More members")
    let sizes = [4, 7, 16, 31]
    let results = try sizes.map { size in
      let probe = try Probe(members: size)
      return try [probe.run(lone), probe.run(bundles)]
    }
    section.add(
      "Processor time, sent bytes and checked signatures of each node, for one write to 8,192 keys:"
    )
    let rows = zip(sizes, results).map { size, costs in
      let nodes = Double(size)
      return ["\(size)"]
        + costs.flatMap {
          [
            ($0.seconds / nodes).asTime, ($0[.bytes] / nodes).asBytes,
            ($0[.checks] / nodes).asCount,
          ]
        }
    }
    section.add(
      table: rows, "members", "alone", "bytes", "checks", "in bundles of 256", "bytes", "checks")
    let lines = ["alone", "in bundles of 256"].enumerated().map { index, name in
      LineChart.Line(
        name: name,
        points: zip(sizes, results).map {
          .init(x: Double($0), y: 1e3 * $1[index].seconds / Double($0))
        })
    }
    section.add(
      LineChart(
        title: "A node's processor time for a write against the members", x: Axis("members"),
        y: Axis("ms", .logarithmic), lines: lines),
      as: "cost-by-members")
    return section
  }
}
