import Foundation
import WitanText

/// Real nodes of the example registry beside etcd, over a wide area. `.ci/checks/nodes/wide_area.py`
/// builds the network, and times the calls.
enum WideArea {
  private struct Calls: Decodable {
    let seconds: [Double]
    let failures: Int
  }

  private struct Results: Decodable {
    /// The mean time that a link takes in one direction.
    let delay: Double
    /// The calls a second of each organisation in the busy network, by kind.
    let rates: [String: Double]
    /// The calls by system and kind.
    let alone: [String: [String: Calls]]
    let busy: [String: [String: Calls]]
  }

  static func table() throws -> Section {
    let results = try measure()
    var section = Section("Over a wide area, beside etcd")
    section.add(
      """
      Seven real nodes of the example registry, and seven members of \(try Etcd.version()), run in network namespaces. One of each is down. Links
      take 40 to 150 ms in each direction, and lose 1 % of their packets. Six organisations call their own members over HTTP: Witan's door
      with one key, or etcd's gateway. etcd's reads are linearisable too.

      The times are multiples of the links' mean delay, \(results.delay.asTime), and show the median and the 99th percentile. Lone calls go through each member in
      turn. In the busy network, calls begin at random times, whether or not earlier ones have ended.
      """)
    var rows: [[String]] = []
    var failures: [String: Int] = [:]
    for kind in ConsortiumCalls.Kind.allCases {
      var row = [kind.rawValue, results.rates["\(kind)"]?.shortDescription ?? ""]
      for (load, system) in [results.alone, results.busy].flatMap({ [($0, "witan"), ($0, "etcd")] })
      {
        guard let calls = load[system]?["\(kind)"] else {
          row.append("")
          continue
        }
        failures[system, default: 0] += calls.failures
        var tally = StoreLoad.Tally()
        tally.latencies = calls.seconds.map { $0 / results.delay }
        row.append(
          [0.5, 0.99].map { Human.decimal(tally.latency($0), places: 1) }.joined(separator: " / "))
      }
      rows.append(row)
    }
    section.add(
      table: rows, "call", "a second at each busy door", "Witan, alone", "etcd, alone",
      "Witan, busy", "etcd, busy")
    section.add(
      "The table leaves out the calls that failed or timed out after two minutes: \(failures["witan"] ?? 0) of Witan's, and \(failures["etcd"] ?? 0) of etcd's."
    )
    section.check("failed calls", Double(failures.values.reduce(0, +)), isIn: 0...0)
    return section
  }

  private static func measure() throws -> Results {
    _ = try Etcd.version()
    let registry = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent()
      .appending(path: "registry").path
    guard geteuid() == 0, FileManager.default.isExecutableFile(atPath: registry) else {
      throw WitanError.environment(
        "peers.wide creates namespaces, and runs \(registry)",
        remedy: "build the product registry, and run this as root")
    }
    let script = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../../../.ci/checks/nodes/wide_area.py").standardized.path
    return try JSONDecoder().decode(Results.self, from: Data(output(of: script, registry).utf8))
  }
}
