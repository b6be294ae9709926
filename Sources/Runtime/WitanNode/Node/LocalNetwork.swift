import CWitanSystem
import Synchronization
import Witan
import WitanText

/// Runs real nodes of an application in this process while `body` runs, for a test or a script.
///
/// ```swift
/// try await withLocalNetwork(Guestbook()) { network in
///   try await network.client(key).submit("Hello")
/// }
/// ```
///
/// The nodes use TLS on free ports of this machine, and a temporary folder that is deleted
/// afterwards. If a node has failed, this throws its error. `timeout` limits each call of the
/// network's clients.
@discardableResult
public func withLocalNetwork<App, Value>(
  _ application: App, nodes count: Int = 4, parameters: NetworkParameters = NetworkParameters(),
  timeout: Duration = .seconds(120), isolation: isolated (any Actor)? = #isolation,
  _ body: (LocalNetwork<App>) async throws -> Value
) async throws -> Value {
  let parent = witan_getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
  let folder = try TextFile.makeFolder(below: parent)
  defer { TextFile.deleteFolder(folder) }
  let network = try LocalNetwork(application, count, parameters, in: folder, timeout: timeout)
  let result: Result<Value, any Error>
  do {
    for index in 0..<count { try await network.start(index) }
    result = .success(try await body(network))
  } catch { result = .failure(error) }
  try await network.end()
  return try result.get()
}

/// The nodes of `withLocalNetwork`, which are numbered from 0.
public final class LocalNetwork<App: ReplicatedApplication>: Sendable {
  private struct State {
    var nodes: [Int: Node<App>] = [:]
    var tasks: [Int: Task<Void, any Error>] = [:]
    var peers: [ReplicaID: Address] = [:]
    var clients: [PublicKey: ApplicationClient<App>] = [:]
  }

  public let genesis: Genesis
  /// The key that may change the network's members and parameters.
  public let administrator: Ed25519.SecretKey
  private let application: App
  private let keys: [Ed25519.SecretKey]
  private let folder: String
  private let timeout: Duration
  private let state = Mutex(State())

  fileprivate init(
    _ application: App, _ count: Int, _ parameters: Parameters, in folder: String, timeout: Duration
  ) throws {
    self.application = application
    self.folder = folder
    self.timeout = timeout
    administrator = try .generate()
    keys = try (0..<max(0, count)).map { _ in try .generate() }
    genesis = try Genesis(
      name: "local", members: keys.map(\.publicKey), running: application,
      administrators: [administrator.publicKey], parameters: parameters)
    for index in keys.indices { try DataFolder.create("\(folder)/r\(index)") }
  }

  public var nodes: [Node<App>] {
    state.withLock { state in keys.indices.compactMap { state.nodes[$0] } }
  }

  public var peers: [ReplicaID: Address] { state.withLock { $0.peers } }

  /// The client with a key, by default a new one. Each key has a single client.
  public func client(_ key: Ed25519.SecretKey? = nil) throws -> ApplicationClient<App> {
    let key = try key ?? .generate()
    return try state.withLock { state in
      let client =
        try state.clients[key.publicKey]
        ?? ApplicationClient(genesis: genesis, peers: state.peers, key: key, timeout: timeout)
      state.clients[key.publicKey] = client
      return client
    }
  }

  /// Stops a node, and waits until it has ended. Throws if it had failed.
  public func stop(_ index: Int) async throws {
    let task = state.withLock { $0.tasks.removeValue(forKey: index) }
    task?.cancel()
    try await task?.value
  }

  /// Starts a stopped node again, with its data and address.
  public func start(_ index: Int) async throws {
    guard keys.indices.contains(index), state.withLock({ $0.tasks[index] == nil }) else {
      throw WitanError("the network has no stopped node \(index)", remedy: "stop it first")
    }
    let id = ReplicaID(UInt32(index))
    let configuration = NodeConfiguration(
      genesis: genesis, key: keys[index], folder: "\(folder)/\(id)",
      listeningAt: peers[id] ?? Address(host: "127.0.0.1", port: 0), peers: peers)
    let node = try Node(application, configuration)
    let task = Task { try await node.run() }
    state.withLock { state in
      state.nodes[index] = node
      state.tasks[index] = task
    }
    // A read waits until the node runs.
    try await node.read { _ in }
    state.withLock { $0.peers[id] = node.status.address }
  }

  /// Stops all nodes, and throws the first of their errors.
  fileprivate func end() async throws {
    var failure: (any Error)?
    for index in keys.indices {
      do { try await stop(index) } catch { failure = failure ?? error }
      let owner = Journal.Owner(genesis: genesis.digest, replica: ReplicaID(UInt32(index)))
      JournalMemory(of: owner.record)?.forget()
    }
    if let failure { throw failure }
  }
}
