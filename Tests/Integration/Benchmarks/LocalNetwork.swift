import Foundation
import WitanNode
import WitanText

/// Nodes in processes of their own, with TLS connections and synced disks, in a temporary folder.
/// Everything is done with the `witan` command.
final class LocalNetwork {
  let folder = FileManager.default.temporaryDirectory.appending(path: "witan-\(UUID())")
  /// That of r0. The other nodes have the following ones.
  let port = Int.random(in: 20_000...30_000)
  private var nodes: [Int: Process] = [:]

  private var environment = ProcessInfo.processInfo.environment

  /// Starts the nodes, and waits until they are connected. `prepare` gets the folder, and returns
  /// variables for their environment.
  init(members: Int = 4, prepare: (URL) throws -> [String: String] = { _ in [:] }) throws {
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    let (cluster, table) = try launch(
      "cluster --data . --port \(port) --replicas \(members)")
    // The table is printed when the folder is complete.
    try require(!table.fileHandleForReading.availableData.isEmpty, "the cluster didn't start")
    try run("client --cluster . submit a b")
    cluster.interrupt()
    cluster.waitUntilExit()
    environment.merge(try prepare(folder)) { $1 }
    for index in 0..<members { try start(index) }
    try run("client --cluster . submit a b")
  }

  deinit {
    for index in nodes.keys { stop(index) }
    try? FileManager.default.removeItem(at: folder)
  }

  func launch(_ line: String) throws -> (Process, output: Pipe) {
    let own = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
    let (process, output) = (Process(), Pipe())
    process.executableURL = own.deletingLastPathComponent().appending(path: "witan")
    process.arguments = line.split(separator: " ").map(String.init)
    (process.currentDirectoryURL, process.standardOutput) = (folder, output)
    (process.standardError, process.environment) = (FileHandle.nullDevice, environment)
    do { try process.run() } catch {
      throw Diagnostic.environment("can't run witan", remedy: "build it: swift build -c release")
    }
    return (process, output)
  }

  /// Runs a command, and returns its lines of JSON.
  @discardableResult
  func run(_ line: String) throws -> [JSON] {
    let (process, output) = try launch("\(line) --json")
    let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    process.waitUntilExit()
    try require(process.terminationStatus == 0, "witan \(line) failed: \(text)")
    return try text.split(separator: "\n").map { try JSON(parsing: String($0)) }
  }

  @discardableResult
  func load(_ options: String) throws -> JSON {
    let result = try run("client --cluster . load \(options)")[0]
    try require(result["errors"]?.unsigned == 0, "requests failed: \(result.text)")
    return result
  }

  // MARK: Nodes

  func start(_ index: Int) throws {
    nodes[index] = try launch("node run --config r\(index)/config").0
  }

  func stop(_ index: Int) {
    guard let node = nodes.removeValue(forKey: index) else { return }
    kill(node.processIdentifier, SIGKILL)
    node.waitUntilExit()
  }

  /// Starts a fifth node with an empty folder, and makes it a member.
  func addMember() throws {
    try FileManager.default.createDirectory(
      at: folder.appending(path: "r4"), withIntermediateDirectories: false)
    try run("keygen --out r4/key")
    try run("node init --data r4/data")
    try
      "genesis ../genesis\nkey key\ndata data\nreplica 4\nlisten 127.0.0.1:\(port + 4)\npeers 0=127.0.0.1:\(port)\n"
      .write(to: folder.appending(path: "r4/config"), atomically: true, encoding: .utf8)
    try run("network --cluster . add 4 r4/key")
    try start(4)
  }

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

  /// The seconds of all nodes together.
  var processorTime: Double {
    nodes.values.reduce(0) {
      $0 + Double(SystemClock.processorTime(of: $1.processIdentifier).rawValue) / 1e6
    }
  }

  /// By default, the memory of a node without mapped files, which the page cache holds.
  func memory(of index: Int, _ field: String = "RssAnon") -> Double {
    let path = "/proc/\(nodes[index]?.processIdentifier ?? 0)/status"
    let lines = ((try? String(contentsOfFile: path, encoding: .utf8)) ?? "").split(separator: "\n")
    return 1_024
      * (lines.first { $0.hasPrefix(field) }.flatMap { Double($0.filter(\.isNumber)) } ?? .nan)
  }

  /// The size of the files in a node's data folder.
  func diskSize(of index: Int) throws -> Double {
    try FileManager.default.contentsOfDirectory(
      at: folder.appending(path: "r\(index)/data"), includingPropertiesForKeys: nil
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
