import Foundation
import Synchronization
import Testing
import Witan
import WitanCrypto
import WitanText

@testable import WitanCommand
@testable import WitanClient
@testable import WitanNode

/// The tests with processes. They run one after the other, because each keeps all processors busy.
@Suite("Processes", .serialized, .enabled(if: ProcessCluster.witan != nil, "witan wasn't built"))
enum ProcessTests {}

/// Nodes on this machine, each in its own process.
final class ProcessCluster {
  /// `.ci/checks/endurance` sets WITAN_ENDURANCE to an optimised `witan`. The tests then take minutes.
  static let isLong = getenv("WITAN_ENDURANCE") != nil
  /// The folder of these tests.
  static let sources = String(#filePath.dropLast("/ProcessCluster.swift".count))
  static let hasPython = access("/usr/bin/python3", X_OK) == 0

  /// The `witan` executable beside the tests, or nil if it wasn't built.
  static let witan: String? = {
    if let path = getenv("WITAN_ENDURANCE") { return String(cString: path) }
    let path = CommandLine.arguments[0]
    let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
    return access("\(folder)witan", X_OK) == 0 ? "\(folder)witan" : nil
  }()

  private static let clusters = Atomic(0)

  let folder: ClusterFolder
  private var processes: [ChildProcess?]

  /// `age` is that of the genesis.
  init(
    _ count: Int, epochLength: UInt64 = 0, age: Micros = 0,
    adjusting adjust: (inout Parameters) -> Void = { _ in }
  ) throws {
    // Other clusters may run at the same time, also in other processes.
    let number = Self.clusters.add(1, ordering: .relaxed).newValue
    let port = UInt16(10_000 + (Int(getpid()) * 64 + number * 8) % 22_000)
    let new = try ClusterFolder(
      below: "/tmp", replicas: count, port: port)
    var parameters = new.genesis.parameters
    parameters.epochLength = epochLength
    adjust(&parameters)
    let genesis = try Genesis(
      name: new.genesis.name, members: new.genesis.members.members,
      parameters: parameters, applicationName: new.genesis.applicationName,
      applicationRoot: new.genesis.applicationRoot,
      timestamp: new.genesis.timestamp - age, administrators: new.genesis.administrators)
    try TextFile.write(genesis.encoded, to: "\(new.path)/genesis")
    folder = try ClusterFolder(new.path)
    processes = Array(repeating: nil, count: count)
    for index in 0..<count { try start(index) }
  }

  /// Runs a command of `witan` in this process. Returns its output, or its errors if it has no result.
  func witan(_ arguments: [String], exitingWith expected: ExitCode = .success) throws -> String {
    let (output, errors) = (MemorySink(), MemorySink())
    let code = Program.witan.run(arguments, in: Environment(output: output, errors: errors))
    #expect(code == expected, "\(errors.text)")
    return code == .success || code == .bad ? output.text : errors.text
  }

  deinit {
    for process in processes { process?.stop() }
    folder.delete()
  }

  /// `arguments` are added to those of a usual start.
  func start(_ index: Int, _ arguments: [String] = [], environment: [String] = []) throws {
    let position = "\(folder.path)/r\(index)"
    while processes.count <= index { processes.append(nil) }
    processes[index] = try ChildProcess(
      environment + [try #require(Self.witan), "node", "run", "--config", "\(position)/config"]
        + arguments,
      executable: "/usr/bin/env",
      log: "\(position)/log")
  }

  /// Lets a node finish.
  func stop(_ index: Int) {
    processes[index]?.stop()
    processes[index] = nil
  }

  /// Suspends a node, or lets it continue.
  func signal(_ signal: Int32, to index: Int) {
    if let id = processes[index]?.id { Foundation.kill(id, signal) }
  }

  func kill(_ index: Int) {
    processes[index]?.kill()
    processes[index] = nil
  }

  /// Waits until another process, or the node itself, has killed a node.
  func waitForKill(of index: Int) async throws {
    let process = try #require(processes[index])
    while process.exitCode == nil { try await Task.sleep(for: .milliseconds(1)) }
    if process.exitCode != 128 + SIGKILL {
      throw Diagnostic("r\(index) ended: \(try log(of: index))", remedy: "read its log")
    }
  }

  /// Waits until a node has executed up to a stable checkpoint that no node had reached before.
  func waitForCheckpoint(of index: Int) async throws {
    let client = try client()
    var goal: UInt64?
    while true {
      let reply = try await client.submit(.put(key: [0], value: nil))
      goal = goal ?? reply.block.rawValue
      if processes[index]?.exitCode != nil {
        throw Diagnostic("r\(index) ended: \(try log(of: index))", remedy: "read its log")
      }
      // The call waits for nodes that are down, too.
      let status = await client.bytes.statuses(within: .milliseconds(100))[ReplicaID(UInt32(index))]
      let reached = ["stable", "executed"].map { status?[$0]?.unsigned ?? 0 }
      if reached.allSatisfy({ $0 >= goal ?? 0 }) { return }
    }
  }

  func data(of index: Int) -> String { "\(folder.path)/r\(index)/data" }

  func client() throws -> ApplicationClient<KeyValueStore> {
    try ApplicationClient<KeyValueStore>(
      genesis: folder.genesis, peers: folder.addresses,
      key: try #require(Ed25519.SecretKey.random()), timeout: .hours(1))
  }

  /// Runs another program, and waits for it.
  func run(_ program: String, _ arguments: [String], log: String = "/dev/null") throws {
    let process = try ChildProcess(arguments, executable: program, log: log)
    process.wait()
    #expect(process.exitCode == 0)
  }

  /// The peak of a node's memory in MiB, and the number of its open files.
  func usage(of index: Int) throws -> (memory: Int, files: Int) {
    let position = "/proc/\(try #require(processes[index]).id)"
    let words = try TextFile.read("\(position)/status", limit: 1 << 16).split { $0.isWhitespace }
    let peak = try #require(words.drop { $0 != "VmHWM:" }.dropFirst().first.flatMap { Int($0) })
    return (peak >> 10, try File.names(in: "\(position)/fd").count)
  }

  /// Runs `witan client load` in another process, and returns the operations per second.
  @discardableResult
  func load(seconds: Int, clients: Int, bundle: Int = 1) throws -> Double {
    let output = "\(folder.path)/load"
    defer { unlink(output) }
    let options = "--for \(seconds)s --clients \(clients) --bundle \(bundle)".split(separator: " ")
    try run(
      #require(Self.witan),
      ["client", "--cluster", folder.path, "load", "--json"] + options.map(String.init), log: output
    )
    let result = try JSON(parsing: TextFile.read(output, limit: 1 << 16))
    #expect(result["errors"]?.unsigned == 0)
    return try #require(result["perSecond"]?.real)
  }

  /// A node's status, or nil if it doesn't answer.
  func status(of id: ReplicaID) async throws -> JSON? {
    try await client().bytes.statuses(within: .seconds(2))[id]
  }

  /// Makes r4 a member from the next epoch on, and starts it. It knows only the address of r2, and no
  /// other node knows its own.
  func addMember() throws {
    let place = "\(folder.path)/r4"
    try TextFile.makeFolder(place)
    _ = try witan(["keygen", "--out", "\(place)/key"])
    try TextFile.write(
      "genesis ../genesis\nkey key\ndata data\nreplica 4\nlisten 127.0.0.1:0\npeers 2=\(folder.peers[2].address)\n",
      to: "\(place)/config")
    _ = try witan(["network", "--cluster", folder.path, "add", "4", "\(place)/key"])
    _ = try witan(["node", "init", "--config", "\(place)/config"])
    try start(4)
  }

  /// Runs `body` while clients write, and checks that their history is linearisable.
  func underLoad(clients count: Int = 4, _ body: () async throws -> Void) async throws {
    let isOver = ConditionLock(false)
    let clients = try (0..<count).map { _ in try client() }
    let swaps = try await withThrowingTaskGroup(of: SwapHistory.self) { group in
      for (index, client) in clients.enumerated() {
        group.addTask {
          try await SwapHistory.record(by: client, named: "c\(index)") { isOver.enter { $0 } }
        }
      }
      try await body()
      isOver.enter { $0 = true }
      return try await group.reduce([]) { $0 + $1.swaps }
    }
    let last = try await clients[0].read(KeyValueStore.values[[1]]) ?? []
    #expect(swaps.count > 3 * count)
    SwapHistory(swaps: swaps).check(endingIn: String(decoding: last, as: UTF8.self))
  }

  /// Returns when a new client has had some requests executed.
  func expectService(_ count: Int = 20) async throws {
    let client = try client()
    for number in 0..<count {
      _ = try await client.submit(
        .put(key: [3], value: [UInt8(number % 256)]))
    }
  }

  func log(of index: Int) throws -> String {
    try TextFile.read("\(folder.path)/r\(index)/log", limit: 1 << 28)
  }

  /// The messages of a node that need an operator's attention, except about nodes that are down.
  func complaints(of index: Int) throws -> [Substring] {
    try log(of: index).split(separator: "\n").filter {
      !$0.contains(" info ") && !$0.contains(" notice ") && !$0.contains(" debug ")
        && !$0.contains(" can't reach ")
    }
  }
}

extension ClusterFolder {
  /// Creates a cluster in a new folder below `parent`.
  init(
    below parent: String, replicas: Int, port: UInt16,
    application: NodeApplication = .store
  ) throws {
    try self.init(
      creating: TextFile.makeFolder(below: parent), replicas: replicas, port: port,
      application: application)
  }

  func delete() { TextFile.deleteFolder(path) }
}
