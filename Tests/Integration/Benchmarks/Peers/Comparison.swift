import Harness
import WitanReport

/// Witan and etcd under the same loads, in turns.
struct Comparison {
  private struct Row {
    let title: String
    var load: StoreLoad
    /// The share of calls whose latency counts, or nil for the throughput.
    var percentile: Double?
    let goal: ClosedRange<Double>
  }

  private let version: String
  private let witan: ProcessCluster
  private let etcd: Etcd
  /// The most single writes a second that etcd has carried, as the median of a row.
  private var highest = 0.0

  init() throws {
    (version, etcd, witan) = try (Etcd.version(), Etcd(), ProcessCluster.connected())
    try witan.load("--keys \(StoreLoad.million) --fill --clients 32 --bundle 256")
  }

  private static let rows = [
    Row(
      title: "median latency of one client", load: StoreLoad(callers: 1, seconds: 4),
      percentile: 0.5, goal: 0...2.5),
    Row(
      title: "linearisable reads a second, 1,024 tasks", load: StoreLoad(isRead: true, seconds: 4),
      goal: 2 ... .infinity),
    Row(
      title: "writes a second, 1,024 tasks on one client", load: StoreLoad(),
      goal: 4.5 ... .infinity),
    Row(
      title: "writes a second, 1,024 clients with their own keys",
      load: StoreLoad(hasOwnKeys: true), goal: 0.33 ... .infinity),
    Row(
      title: "99th percentile at half of etcd's highest load, one client", load: StoreLoad(rate: 0),
      percentile: 0.99, goal: 0...1),
    Row(
      title: "writes a second, 128 clients with bundles of 256",
      load: StoreLoad(callers: 128, hasOwnKeys: true, bundle: 256, seconds: 15),
      goal: 2.5 ... .infinity),
  ]

  mutating func table() throws -> Section {
    var section = Section("Beside etcd")
    section.add(
      """
      Four Witan nodes and four members of \(version) take turns, each with synced disks, TLS between members, and random ones
      of a million keys with values of 128 bytes. etcd's clients use gRPC to its leader without TLS, and it compacts nothing. Witan has its
      default parameters and the shipped client, and its rates include the time until all writes are in a checkpoint. Its client packs the
      calls of its tasks into shared requests and queries, and etcd's doesn't. Nothing is written during the reads.
      Medians of three runs; each run has a ratio of its own, so their median isn't the ratio of the first two columns:
      """)
    var cells: [[String]] = []
    var chart: LineChart?
    for var row in Self.rows {
      row.load.rate? = highest / 2
      // Transactions leave etcd with millions of revisions, and so come last.
      if row.load.bundle > 1 { chart = try curves() }
      let runs = try (0..<3).map { _ in
        try [witan.run(row.load), etcd.run(row.load)].map {
          row.percentile.map($0.latency) ?? $0.perSecond
        }
      }
      let medians = (0..<2).map { side in runs.map { $0[side] }.median }
      let ratios = runs.map { $0[0] / $0[1] }.sorted { row.percentile == nil ? $0 > $1 : $0 < $1 }
      if row.percentile == nil, row.load.bundle == 1, !row.load.isRead {
        highest = max(highest, medians[1])
      }
      var line = [row.title] + medians.map { row.percentile == nil ? $0.asCount : $0.asTime }
      line += [ratios[1], ratios[0], ratios[2]].map(\.asRatio)
      cells.append(line)
      section.check(row.title, ratios[1], isIn: row.goal)
      EntryPoint.warn(line.joined(separator: "  "))
    }
    section.add(table: cells, "load", "Witan", "etcd", "Witan ÷ etcd", "best", "worst")
    if let chart { section.add(chart, as: "latency-by-load") }
    return section
  }

  private func curves() throws -> LineChart {
    let rates = [0.05, 0.25, 0.5, 0.75, 0.9].map { $0 * highest }
    let tallies = try rates.map { StoreLoad(rate: $0, seconds: 4) }.map {
      try [witan.run($0), etcd.run($0)]
    }
    var lines: [LineChart.Line] = []
    for (side, name) in ["Witan", "etcd"].enumerated() {
      for (word, share) in [("median", 0.5), ("99 %", 0.99)] {
        let points = zip(rates, tallies).map {
          LineChart.Point(x: $0, y: 1e3 * $1[side].latency(share))
        }
        lines.append(LineChart.Line(name: "\(name), \(word)", points: points))
      }
    }
    return LineChart(
      title: "Latency against load, with one client", x: Axis("writes a second"),
      y: Axis("ms", .logarithmic), lines: lines)
  }
}
