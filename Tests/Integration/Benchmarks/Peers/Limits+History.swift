import Foundation
import Harness
import Witan
import WitanText

/// What it costs to keep a history, and to verify it.
extension Limits {
  private static let historyLoads: KeyValuePairs = [
    "1,024 clients with their own keys": StoreLoad(hasOwnKeys: true, keys: 8_192, seconds: 3),
    "1,024 tasks on one client": StoreLoad(keys: 8_192, seconds: 3),
  ]
  private static let rounds = 8

  static func history() throws -> Section {
    var section = Section("Keeping a history")
    let rows = try historyLoads.map { try compareWithHistory($0.key, $0.value, in: &section) }
    section.add(
      """
      Two networks of four nodes take turns with writes of \(StoreLoad.payload.asBytes). In one of them, all nodes keep
      [a history](../Operate/History.md). One node's history is then verified on the same machine.
      """)
    section.add(
      table: rows, "load", "rate with ÷ without", "processor time with ÷ without",
      "history for a write",
      "verifying ÷ making")
    let sizes = try [4, 7, 16].map { size in
      let network = try network(of: size, keepsHistory: true)
      let writes = try network.run(StoreLoad(callers: 1, keys: 8_192, writes: 400)).latencies.count
      return ["\(size)", (try historyBytes(of: network) / Double(writes)).asBytes]
    }
    section.add(
      "A block also has the signatures of a quorum, so it grows by 64 bytes for each member in that quorum:"
    )
    section.add(table: sizes, "members", "history for a block with one write")
    return section
  }

  private static func compareWithHistory(
    _ name: String, _ load: StoreLoad, in section: inout Section
  ) throws -> [String] {
    let networks = try [false, true].map { try network(of: 4, keepsHistory: $0) }
    var (writes, seconds) = ([0.0, 0], [0.0, 0])
    for round in 0..<rounds {
      for index in round.isMultiple(of: 2) ? [0, 1] : [1, 0] {
        let tally = try networks[index].run(load)
        writes[index] += Double(tally.latencies.count)
        seconds[index] += Double(tally.latencies.count) / tally.perSecond
      }
    }
    let rate = (writes[1] / seconds[1]) / (writes[0] / seconds[0])
    let time = (networks[1].processorTime / writes[1]) / (networks[0].processorTime / writes[0])
    let bytes = try historyBytes(of: networks[1]) / writes[1]
    let began = StoreLoad.now
    let report = try networks[1].run("history verify --genesis genesis --folders r0/history")[0]
    let verifying = (StoreLoad.now - began) / seconds[1]
    try require(report["lastCertified"]?.unsigned ?? 0 > 0, "no state was verified")
    section.check("rate with a history ÷ without, \(name)", rate, isIn: 0.9 ... .infinity)
    section.check("verifying ÷ making, \(name)", verifying, isIn: 0...1)
    return [name, rate.asRatio, time.asRatio, bytes.asBytes, verifying.asRatio]
  }

  private static func network(of size: Int, keepsHistory: Bool) throws -> ProcessCluster {
    let network = try ProcessCluster(stopped: size)
    for index in 0..<size {
      try network.start(
        index, keepsHistory ? ["--history", "\(network.folder.path)/r\(index)/history"] : [])
    }
    return network
  }

  /// Stops the nodes, and measures r0's files without the space that is reserved at their ends.
  private static func historyBytes(of network: ProcessCluster) throws -> Double {
    for index in network.processes.keys { network.stop(index) }
    let folder = URL(filePath: "\(network.folder.path)/r0/history")
    return try FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil)
      .reduce(0) { try $0 + Double(Data(contentsOf: $1).lastIndex { $0 != 0 } ?? 0) }
  }
}
