import Foundation
import Witan
import WitanSystem
import WitanText

/// What an operator does beside the nodes.
extension ProcessCluster {
  /// Starts a command of `witan` in the cluster's folder.
  package func launch(_ line: String, output: String = "/dev/null", errors: String = "/dev/null")
    throws
    -> ChildProcess
  {
    let script =
      "cd \(folder.path.shellWord) && exec -a \(ChildProcess.dependent) \(Self.witan.shellWord) \(line)"
    return try ChildProcess(["-c", script], executable: "/bin/bash", log: errors, output: output)
  }

  /// Runs a command of `witan` in the cluster's folder, and returns its lines of JSON.
  @discardableResult
  package func run(_ line: String, exitingWith code: Int32 = 0) throws -> [JSON] {
    let place = try TextFile.makeFolder(below: folder.path)
    defer { try? FileManager.default.removeItem(atPath: place) }
    let process = try launch("\(line) --json", output: "\(place)/output", errors: "\(place)/errors")
    process.wait()
    let output = try TextFile.read("\(place)/output", limit: 1 << 24)
    let errors = try TextFile.read("\(place)/errors", limit: 1 << 24)
    try require(process.exitCode == code, "witan \(line) failed: \(output)\(errors)")
    return try output.split(separator: "\n").map { try JSON(parsing: String($0)) }
  }

  /// Runs another program, and waits for it.
  package func run(_ program: String, _ arguments: [String], log: String = "/dev/null") throws {
    let process = try ChildProcess(arguments, executable: program, log: log)
    process.wait()
    try require(process.exitCode == 0, "\(program) failed with \(arguments)")
  }

  @discardableResult
  package func load(_ options: String) throws -> JSON {
    let result = try run("client --cluster . load \(options)")[0]
    try require(result["errors"]?.unsigned == 0, "requests failed: \(result.text)")
    return result
  }

  /// Creates the key, settings and data folder of a further node. It knows the address of one `peer`.
  package func prepare(_ index: Int, knowing peer: Int) throws {
    let place = "\(folder.path)/r\(index)"
    try TextFile.makeFolder(place)
    try TextFile.write(
      """
      genesis ../genesis
      key key
      data data
      replica \(index)
      listen \(address(of: index))
      peers \(peer)=\(address(of: peer))

      """, to: "\(place)/config")
    try run("keygen --out r\(index)/key")
    try run("node init --config r\(index)/config")
  }

  /// Makes r4 a member from the next epoch on, and starts it. It knows only the address of r2, and no
  /// other node knows its own.
  package func addMember() throws {
    try prepare(4, knowing: 2)
    try run("network --cluster . add 4 r4/key")
    try start(4, ["--listen", "127.0.0.1:0"])
  }

  /// Admits and starts a follower. It isn't one of `processes`, which are the members.
  package func addFollower(_ index: Int, of sources: [Int]) throws -> ChildProcess {
    // The ports of this cluster end with its members', so each follower has a host address of its own.
    func address(_ index: Int) -> String {
      index < folder.peers.count ? "\(self.address(of: index))" : "127.0.1.\(index):\(folder.port)"
    }
    let place = "r\(index)"
    try FileManager.default.createDirectory(
      atPath: "\(folder.path)/\(place)", withIntermediateDirectories: true)
    try run("keygen --out \(place)/key")
    try run("node init --data \(place)/data")
    try run("network --cluster . add \(index) \(place)/key --follower")
    let list = sources.map { "\($0)=\(address($0))" }.joined(separator: ",")
    return try launch(
      "node run --genesis genesis --key \(place)/key --data \(place)/data --replica \(index) --listen \(address(index)) --follow \(list)",
      output: "/dev/null", errors: "\(folder.path)/\(place)/log")
  }

  package func address(of index: Int) -> Address {
    Address(host: "127.0.0.1", port: UInt16(folder.port + index))
  }

  /// The seconds of all nodes together.
  package var processorTime: Double {
    processes.values.reduce(0) {
      $0 + Double(SystemClock.processorTime(of: $1.id).rawValue) / 1e6
    }
  }

  /// By default, the memory of a node without mapped files, which the page cache holds.
  package func memory(of index: Int, _ field: String = "RssAnon") -> Double {
    let path = "/proc/\(processes[index]?.id ?? 0)/status"
    let lines = ((try? String(contentsOfFile: path, encoding: .utf8)) ?? "").split(separator: "\n")
    return 1_024
      * (lines.first { $0.hasPrefix(field) }.flatMap { Double($0.filter(\.isNumber)) } ?? .nan)
  }
}

/// Throws unless a benchmark did what it measures.
package func require(_ condition: Bool, _ problem: String) throws(WitanError) {
  if !condition { throw .environment(problem, remedy: "please report this bug") }
}
