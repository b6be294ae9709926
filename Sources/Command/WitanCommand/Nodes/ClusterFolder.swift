import CWitanSystem
import Witan
import WitanNode
import WitanText

/// The files of a cluster on this machine.
///
/// ```
/// genesis
/// peers          0=127.0.0.1:7600,1=127.0.0.1:7601,…
/// token          the bearer token for JSON-RPC
/// admin.key      the administrator's key
/// owner.key      the key with a ledger's tokens, or a rollup's slasher
/// r0/key         the replica's key
/// r0/config      the settings of its node
/// r0/data        its data
/// r0/log         its messages
/// v0/, p0/       the key and log of a rollup's validator; the log of a prover
/// validators     the URLs of its validators
/// ```
struct ClusterFolder: Sendable {
  let path: String
  let genesis: Genesis
  let peers: [Peer]

  /// Opens a folder that ``init(creating:replicas:port:)`` has filled.
  init(_ path: String) throws {
    self.path = path
    genesis = try Genesis(file: "\(path)/genesis")
    let text = try TextFile.read("\(path)/peers", limit: 1 << 20)
    do { peers = try ValueKind<[Peer]>.peers.parse(String(text.dropLast())) } catch {
      throw Diagnostic("it \(error.problem)", remedy: error.remedy, in: "\(path)/peers")
    }
  }

  static func exists(_ path: String) -> Bool { witan_exists("\(path)/genesis") }

  /// Creates keys, a genesis and configurations.
  init(
    creating path: String, replicas: Int, port: UInt16, settings: [Parameters.Setting] = [],
    application: NodeApplication = .store, validators: Int = 0, provers: Int = 0,
    rollup: RollupSettings = RollupSettings()
  ) throws {
    try TextFile.makeFolder(path)
    self.path = path
    peers = (0..<replicas).map {
      Peer(
        replica: ReplicaID(UInt32($0)),
        address: Address(host: "127.0.0.1", port: port + UInt16($0)))
    }
    var keys: [PublicKey] = []
    let list = ValueKind<[Peer]>.peers.format(peers)
    for peer in peers {
      let folder = "\(path)/\(peer.replica)"
      try TextFile.makeFolder(folder)
      keys.append(try Self.makeKey("\(folder)/key"))
      try DataFolder.create("\(folder)/data")
      try TextFile.write(
        """
        genesis ../genesis
        key key
        data data
        listen \(peer.address)
        peers \(list)

        """, to: "\(folder)/config")
    }
    try TextFile.write("\(list)\n", to: "\(path)/peers")
    let owner = application == .store ? nil : try Self.makeKey("\(path)/owner.key")
    for name in (0..<validators).map({ "v\($0)" }) + (0..<provers).map({ "p\($0)" }) {
      try TextFile.makeFolder("\(path)/\(name)")
    }
    let validators = try (0..<validators).map { try Self.makeKey("\(path)/v\($0)/key") }
    // Written last: it marks a complete folder.
    genesis = try GenesisCommand.make(
      keys, name: "cluster", settings: settings,
      administrators: [Self.makeKey("\(path)/admin.key")],
      founding: rollup.founding(application, owner: owner, validators: validators))
    try TextFile.write(genesis.encoded, to: "\(path)/genesis")
  }

  private static func makeKey(_ file: String) throws -> PublicKey {
    let key = try KeygenCommand.newKey()
    do { try KeyFile.write(key, to: file) } catch {
      throw Diagnostic("\(error)", remedy: "give --data a new folder")
    }
    return key.publicKey
  }

  /// The file with the bearer token of all nodes. It is created if it is missing.
  func tokenFile() throws -> String {
    let file = "\(path)/token"
    let descriptor = witan_open(file, WITAN_O_WRONLY | WITAN_O_CREAT | WITAN_O_EXCL, 0o600)
    guard descriptor >= 0 else { return file }
    witan_close(descriptor)
    try TextFile.write("\(KeygenCommand.newKey().publicKey.hex)\n", to: file)
    return file
  }

  /// A process of the cluster.
  struct Program {
    let name: String
    let address: String
    let http: String
    let log: String
    let arguments: [String]

    func start(_ more: [String] = []) throws -> ChildProcess {
      try ChildProcess(arguments + more, log: log)
    }
  }

  /// The ports of validators are 100 above those of nodes, and those of provers 200.
  func programs(httpBase: UInt16? = nil) throws -> [Program] {
    let port = Int(peers.first?.address.port ?? 0)
    let (base, token) = (httpBase.map(Int.init) ?? port + 1_000, try tokenFile())
    func program(_ name: String, _ offset: Int, at address: String, _ arguments: [String])
      -> Program
    {
      Program(
        name: name, address: address, http: "http://127.0.0.1:\(base + offset)",
        log: "\(path)/\(name)/log",
        arguments: arguments + ["--http", "\(base + offset)", "--token-file", token])
    }
    let nodes = peers.map {
      program(
        "\($0.replica)", Int($0.replica.rawValue), at: "\($0.address)",
        ["node", "run", "--config", "\(path)/\($0.replica)/config"])
    }
    guard let indices = try? NodeApplication.rollup(of: genesis).validators.indices else {
      return nodes
    }
    let provers = (0..<64).filter { witan_exists("\(path)/p\($0)") }.map {
      program("p\($0)", 200 + $0, at: "", ["rollup", "prover"])
    }
    let addresses = indices.map { "127.0.0.1:\(port + 100 + $0)" }
    let list = indices.map { "\($0)=\(addresses[$0])" }.joined(separator: ",")
    let validators = indices.map { index in
      let urls = provers.indices.flatMap {
        ["--prover", provers[(index + $0) % provers.count].http]
      }
      let own = [
        "--key", "\(path)/v\(index)/key", "--listen", addresses[index], "--validators", list,
      ]
      return program(
        "v\(index)", 100 + index, at: addresses[index],
        ["rollup", "validator", "--cluster", path] + own + urls)
    }
    try TextFile.write(validators.map { $0.http + "\n" }.joined(), to: "\(path)/validators")
    return nodes + validators + provers
  }

  var addresses: [ReplicaID: Address] { peers.addresses }
}
