import Foundation
import Harness
import WitanProgram
import WitanService
import WitanText

/// Witan and etcd under the same loads, in turns. The idle side is suspended.
///
/// The ratios differ too much between machines to have limits. `limits.costs` has limits on counts.
struct Comparison {
  private let version: String
  private let witan: ProcessCluster
  private let etcd: Etcd

  init() throws {
    version = try Etcd.version()
    etcd = try Etcd()
    etcd.signal(SIGSTOP)
    witan = try ProcessCluster.connected()
    try witan.fill()
    witan.signalAll(SIGSTOP)
  }

  /// Bundles leave etcd with millions of revisions, and so come last.
  private static let loads: KeyValuePairs = [
    "median latency of one client": StoreLoad(callers: 1, seconds: 5),
    "linearisable reads a second, 1,024 tasks": StoreLoad(isRead: true),
    "writes a second, 1,024 tasks on one client": StoreLoad().forOneCycle,
    "writes a second, 1,024 clients with their own keys": StoreLoad(hasOwnKeys: true),
    "writes a second, 128 clients with bundles of 256": StoreLoad.bundles.forOneCycle,
  ]

  func table() throws -> Section {
    // A suspended process wouldn't end.
    defer {
      etcd.signal(SIGCONT)
      witan.signalAll(SIGCONT)
    }
    var section = Section("Beside etcd")
    section.add(
      """
      Four Witan nodes and four members of \(version) alternate, while the other side is suspended. Both have synced disks, TLS between
      members, and a million keys with values of 128 bytes, which are chosen at random. etcd's clients use gRPC to its leader without TLS,
      and etcd compacts nothing. Witan has its default parameters and the shipped client, which packs
      the calls of its tasks into shared requests and queries.

      Witan's work of saving comes in waves. So each of its measurements with shared requests or bundles has \(Double(StoreLoad.cycle).asCount) writes, which is one whole
      cycle of merges, and ends when all of them are in a checkpoint. etcd's figure is the mean of a measurement before and one after Witan's.
      """)
    let rows = try Self.loads.map { title, load in
      let isLatency = load.callers == 1
      let figures = try [
        measuringEtcd { try etcd.run(load) }, measuringWitan { try witan.run(load) },
        measuringEtcd { try etcd.run(load) },
      ].map {
        isLatency ? $0.latency(0.5) : $0.perSecond
      }
      let sides = [figures[1], (figures[0] + figures[2]) / 2]
      let row =
        [title] + sides.map { isLatency ? $0.asTime : $0.asCount } + [(sides[0] / sides[1]).asRatio]
      EntryPoint.warn(row.joined(separator: "  "))
      return row
    }
    section.add(table: rows, "load", "Witan", "etcd", "Witan ÷ etcd")
    section.add(
      """
      Programs in other languages write JSON over HTTP, through [the door](../Build/Door.md) of one node or the gateway of etcd's leader.
      Each connection has one write at a time.
      """)
    section.add(table: try rowsOverHTTP(), "load", "Witan", "etcd", "Witan ÷ etcd")
    return section
  }

  private func rowsOverHTTP() throws -> [[String]] {
    let node = try witan.folder.nodes()[0]
    let token = try ServiceOptions.token(in: "\(witan.folder.path)/token")
    witan.signalAll(SIGCONT)
    witan.stop(0)
    try witan.start(
      0,
      ["--http", String(node.http.trimmingPrefix("http://"))] + witan.folder.doorArguments(of: node)
    )
    while (try? RPCClient(url: node.http).call("node_getStatus"))?["votes"] != true { sleep(1) }
    witan.signalAll(SIGSTOP)
    return try [256, 1_024].map { connections in
      let load = HTTPLoad(connections: connections)
      let before = try measuringEtcd { try etcd.run(load) }
      let own = try measuringWitan { try load.run(throughDoorAt: node.http, token: token) }
      let other = try (before + measuringEtcd { try etcd.run(load) }) / 2
      let title = "writes a second, \(Double(connections).asCount) connections"
      return [title, own.asCount, other.asCount, (own / other).asRatio]
    }
  }

  private func measuringWitan<Figure>(_ measure: () throws -> Figure) throws -> Figure {
    witan.signalAll(SIGCONT)
    defer { witan.signalAll(SIGSTOP) }
    return try measure()
  }

  private func measuringEtcd<Figure>(_ measure: () throws -> Figure) throws -> Figure {
    etcd.signal(SIGCONT)
    defer { etcd.signal(SIGSTOP) }
    return try measure()
  }
}
