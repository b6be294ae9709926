import Foundation
import Harness

/// Witan and etcd under the same loads, in turns. The idle side is suspended.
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
  /// `ratio` is what Witan has reached. It may not get worse by more than a tenth.
  private static let loads: [(title: String, load: StoreLoad, ratio: Double)] = [
    ("median latency of one client", StoreLoad(callers: 1, seconds: 5), 3.04),
    ("linearisable reads a second, 1,024 tasks", StoreLoad(isRead: true), 2.26),
    ("writes a second, 1,024 tasks on one client", StoreLoad().forOneCycle, 2.75),
    ("writes a second, 1,024 clients with their own keys", StoreLoad(hasOwnKeys: true), 0.34),
    ("writes a second, 128 clients with bundles of 256", StoreLoad.bundles.forOneCycle, 1.43),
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
    let rows = try Self.loads.map { title, load, ratio in
      let isLatency = load.callers == 1
      let figures = try [
        measurementOfEtcd(load), measurementOfWitan(load), measurementOfEtcd(load),
      ].map {
        isLatency ? $0.latency(0.5) : $0.perSecond
      }
      let sides = [figures[1], (figures[0] + figures[2]) / 2]
      let row =
        [title] + sides.map { isLatency ? $0.asTime : $0.asCount } + [(sides[0] / sides[1]).asRatio]
      EntryPoint.warn(row.joined(separator: "  "))
      section.check(
        title, sides[0] / sides[1], isIn: isLatency ? 0...ratio * 1.1 : ratio * 0.9 ... .infinity)
      return row
    }
    section.add(table: rows, "load", "Witan", "etcd", "Witan ÷ etcd")
    return section
  }

  private func measurementOfWitan(_ load: StoreLoad) throws -> StoreLoad.Tally {
    witan.signalAll(SIGCONT)
    defer { witan.signalAll(SIGSTOP) }
    return try witan.run(load)
  }

  private func measurementOfEtcd(_ load: StoreLoad) throws -> StoreLoad.Tally {
    etcd.signal(SIGCONT)
    defer { etcd.signal(SIGSTOP) }
    return try etcd.run(load)
  }
}
