import Foundation
import Synchronization
import Witan
import WitanNode
import WitanProgram
import WitanStore
import WitanStoreCommands
import WitanText

/// Nodes on this machine, each in its own process, with TLS connections and synced disks. Their temporary
/// folder is like that of `witan cluster`. The nodes end with this object, or with this process.
package final class ProcessCluster {
  /// The `witan` executable of this build, unless WITAN_ENDURANCE names another.
  package static let witan =
    ProcessInfo.processInfo.environment["WITAN_ENDURANCE"]
    ?? URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent().path
    + "/witan"

  private static let clusters = Atomic(0)

  package let folder: ClusterFolder
  /// The program whose command `node run` starts a node.
  private let program: String
  package private(set) var processes: [Int: ChildProcess] = [:]

  /// Creates the folder of a network of any application, and starts no node.
  package init(
    stopped count: Int, program: String = witan,
    genesis: (GenesisDraft) throws -> Genesis = StoreApplication.genesis
  ) throws {
    // Other clusters may run at the same time, also in other processes.
    let number = Self.clusters.add(max(8, count), ordering: .relaxed).oldValue
    let port = UInt16(10_000 + (Int(getpid()) * 64 + number) % 22_000)
    self.program = program
    folder = try ClusterFolder(
      creating: TextFile.makeFolder(below: FileManager.default.temporaryDirectory.path),
      replicas: count, port: port, genesis: genesis)
  }

  /// Starts the nodes of a store. `age` is that of the genesis.
  package convenience init(
    _ count: Int, age: Micros = 0, adjusting adjust: (inout Parameters) -> Void = { _ in }
  ) throws {
    try self.init(stopped: count) { draft in
      var draft = draft
      draft.timestamp = draft.timestamp - Duration(age)
      adjust(&draft.parameters)
      return try StoreApplication.genesis(from: draft)
    }
    for index in 0..<count { try start(index) }
  }

  deinit {
    for process in processes.values { process.stop() }
    TextFile.deleteFolder(folder.path)
  }

  /// `arguments` and `environment` are added to those of a usual start.
  package func start(_ index: Int, _ arguments: [String] = [], environment: [String] = []) throws {
    let place = "\(folder.path)/r\(index)"
    processes[index] = try ChildProcess(
      ["node", "run", "--config", "\(place)/config"] + arguments, executable: program,
      name: ChildProcess.dependent,
      environment: environment + ProcessInfo.processInfo.environment.map { "\($0)=\($1)" },
      log: "\(place)/log")
  }

  /// Lets a node finish.
  package func stop(_ index: Int) {
    processes[index]?.stop()
    processes[index] = nil
  }

  /// Suspends a node, or lets it continue.
  package func signal(_ signal: Int32, to index: Int) {
    if let id = processes[index]?.id { Foundation.kill(id, signal) }
  }

  package func kill(_ index: Int) {
    processes[index]?.kill()
    processes[index] = nil
  }

  /// Waits until a node has executed up to a stable checkpoint that no node had reached before.
  package func waitForCheckpoint(of index: Int) async throws {
    let client = try client()
    var goal: UInt64?
    while true {
      let reply = try await client.submit(.put(key: [0], value: nil))
      goal = goal ?? reply.block.rawValue
      if processes[index]?.exitCode != nil {
        throw WitanError("r\(index) ended: \(try log(of: index))", remedy: "read its log")
      }
      // The call waits for nodes that are down, too.
      let status = await client.statuses(within: .milliseconds(100))[ReplicaID(UInt32(index))]
      let reached = ["stable", "executed"].map { status?[$0]?.unsigned ?? 0 }
      if reached.allSatisfy({ $0 >= goal ?? 0 }) { return }
    }
  }

  package func data(of index: Int) -> String { "\(folder.path)/r\(index)/data" }

  package func client() throws -> ApplicationClient<KeyValueStore> {
    try ApplicationClient<KeyValueStore>(
      genesis: folder.genesis, peers: folder.addresses,
      key: Ed25519.SecretKey.generate())
  }

  /// A node's status, or nil if it doesn't answer.
  package func status(of id: ReplicaID) async throws -> JSON? {
    try await client().statuses(within: .seconds(2))[id]
  }

  /// Returns when a new client has had some requests executed.
  package func expectService(_ count: Int = 20) async throws {
    let client = try client()
    for number in 0..<count {
      _ = try await client.submit(
        .put(key: [3], value: [UInt8(number % 256)]))
    }
  }

  package func log(of index: Int) throws -> String {
    try TextFile.read("\(folder.path)/r\(index)/log", limit: 1 << 28)
  }

  /// The messages of a node that need an operator's attention, except about nodes that are down.
  package func complaints(of index: Int) throws -> [Substring] {
    try log(of: index).split(separator: "\n").filter {
      !$0.contains(" info ") && !$0.contains(" notice ") && !$0.contains(" debug ")
        && !$0.contains(" can't reach ")
    }
  }
}
