import Synchronization
import Testing
import Witan
import WitanNode
import WitanText

@testable import WitanService
@testable import WitanSystem

/// Four real nodes, each with a door and a history, which can be stopped and started.
final class Consortium: Sendable {
  static let members = 0..<4

  let genesis: Genesis
  let administrator: Ed25519.SecretKey
  /// A client for which each node forwards calls.
  let listedClient: Ed25519.SecretKey
  let addresses = Dictionary(
    uniqueKeysWithValues: members.map {
      (ReplicaID(UInt32($0)), Address(host: "127.0.0.1", port: 24_500 + UInt16($0)))
    })

  private let keys: [(node: Ed25519.SecretKey, door: Ed25519.SecretKey)]
  private let token = "0123456789abcdef"
  private let folder: String
  private let running = Mutex<[Int: (service: NodeService<Orders>, task: Task<Void, Never>)]>([:])

  init() throws {
    keys = try Self.members.map { _ in try (.generate(), .generate()) }
    administrator = try .generate()
    listedClient = try .generate()
    var parameters = Parameters()
    parameters.checkpointInterval = 2 << Int.random(in: 0...3)
    parameters.window = 2 * parameters.checkpointInterval
    genesis = try Genesis(
      name: "doors", members: keys.map(\.node.publicKey), running: Orders(),
      administrators: [administrator.publicKey], parameters: parameters)
    folder = try TextFile.makeFolder(below: "/tmp")
    for member in Self.members { try DataFolder.create("\(folder)/r\(member)") }
  }

  deinit { TextFile.deleteFolder(folder) }

  private func historyFolder(of member: Int) -> String { "\(folder)/history-\(member)" }

  private func door(of member: Int) -> Address {
    Address(host: "127.0.0.1", port: 24_600 + UInt16(member))
  }

  func start(_ member: Int) throws {
    var node = NodeConfiguration(
      genesis: genesis, key: keys[member].node, folder: "\(folder)/r\(member)",
      listeningAt: try #require(addresses[ReplicaID(UInt32(member))]), peers: addresses)
    node.historyFolder = historyFolder(of: member)
    node.scrubInterval = .seconds(2)
    node.cacheBytes = 64 << 10
    node.listedClients = [ListedClient(listedClient.publicKey)]
    let alarms = Alarms()
    node.log = { level, text in
      print(SystemClock.uptime, "r\(member)", level, text)
      if level == .critical || text.contains("damaged") {
        alarms.lines.withLock { $0.append(text) }
      }
    }
    var http = ServiceConfiguration(address: door(of: member))
    http.door = [DoorKey(token: token, key: keys[member].door)]
    let service = try NodeService(Orders(), node, http)
    let task = Task {
      await #expect(throws: Never.self, "r\(member)") { try await service.run() }
      // No disk is damaged, and no member lies.
      #expect(alarms.lines.withLock { $0 } == [], "r\(member)")
      #expect(service.node.status.damagedPages == 0, "r\(member)")
    }
    running.withLock { $0[member] = (service, task) }
  }

  func stop(_ member: Int) async {
    let task = running.withLock { $0.removeValue(forKey: member) }?.task
    task?.cancel()
    await task?.value
  }

  /// The state after all blocks in the histories.
  func finalState() throws -> Snapshot {
    let folders = Self.members.map(historyFolder)
    return try History(Orders(), genesis: genesis, folders: folders).state().snapshot
  }

  /// Calls a member's door, and returns the result or the error's code. Both are nil without a response.
  func call(_ member: Int, _ method: String, _ parameters: JSON = []) async throws -> (
    result: JSON?, code: Int?
  ) {
    try Task.checkCancellation()
    var client = try RPCClient(url: "http://\(door(of: member))")
    client.token = token
    // A door gives up after two minutes.
    client.timeout = .seconds(150)
    do { return (try await client.result(of: method, parameters), nil) } catch {
      print(SystemClock.uptime, "r\(member)", method, "fails:", error)
      return (nil, (error as? RPCError)?.code)
    }
  }

  private final class Alarms: Sendable {
    let lines = Mutex<[String]>([])
  }
}
