import Foundation
import Harness
import WitanNode
import WitanText

/// What the benchmarks measure on a cluster.
extension ProcessCluster {
  /// Starts four nodes, and waits until they are connected.
  static func connected() throws -> ProcessCluster {
    let cluster = try ProcessCluster(4)
    try cluster.run("client --cluster . submit a b")
    return cluster
  }

  func fill() throws { try load("--keys \(StoreLoad.million) --fill --clients 32 --bundle 256") }

  func signalAll(_ number: Int32) { for index in processes.keys { signal(number, to: index) } }

  func status(of index: Int) throws -> JSON? {
    try run("client --cluster . status").first { $0["replica"]?.unsigned == UInt64(index) }
  }

  /// Waits until a node has executed all that r0 had a moment before, and returns its status.
  @discardableResult
  func awaitCaughtUp(_ index: Int, within seconds: Double = 600) throws -> JSON {
    let end = Date(timeIntervalSinceNow: seconds)
    while true {
      let target = try status(of: 0)?["executed"]?.unsigned ?? .max
      if let status = try status(of: index), status["executed"]?.unsigned ?? 0 >= target,
        status["votes"] == .bool(true)
      {
        return status
      }
      try require(Date() < end, "r\(index) doesn't catch up")
      Thread.sleep(forTimeInterval: 0.5)
    }
  }

  /// The processor seconds of a node and of its child processes, running or ended.
  func processorTime(of index: Int) -> Double {
    guard let node = processes[index].map({ "\($0.id)" }) else { return 0 }
    let ids = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    let ticks = ids.reduce(0.0) { sum, id in
      // After the name come the state, the parent, nine other fields, and four times.
      let text =
        Int(id) == nil ? nil : try? String(contentsOfFile: "/proc/\(id)/stat", encoding: .utf8)
      let fields = text?.split(separator: ")").last?.split(separator: " ") ?? []
      guard fields.count > 14, id == node || fields[1] == node else { return sum }
      return fields[11...14].reduce(sum) { $0 + (Double($1) ?? 0) }
    }
    return ticks / Double(sysconf(Int32(_SC_CLK_TCK)))
  }

  /// The size of the files in a node's data folder.
  func diskSize(of index: Int) throws -> Double {
    try FileManager.default.contentsOfDirectory(
      at: URL(filePath: data(of: index)), includingPropertiesForKeys: nil
    ).reduce(0) {
      $0 + Double((try? $1.resourceValues(forKeys: [.fileSizeKey]).fileSize) ?? 0)
    }
  }
}

func inNewFolder<Value>(_ body: (URL) throws -> Value) throws -> Value {
  let folder = FileManager.default.temporaryDirectory.appending(path: "witan-\(UUID())")
  try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
  defer { try? FileManager.default.removeItem(at: folder) }
  return try body(folder)
}
