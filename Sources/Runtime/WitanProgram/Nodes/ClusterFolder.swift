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
/// owner.key      the key with special rights in the application, if it has one
/// r0/key         the replica's key
/// r0/config      the settings of its node
/// r0/door        the key and the token of its door
/// r0/data        its data
/// r0/history     its history, if it keeps one
/// r0/log         its messages
/// ```
package struct ClusterFolder: Sendable {
  package let path: String
  package let genesis: Genesis
  package let peers: [Peer]

  /// Opens a folder that ``init(creating:replicas:port:settings:genesis:)`` has filled.
  package init(_ path: String) throws {
    self.path = path
    genesis = try Genesis(file: "\(path)/genesis")
    let text = try TextFile.read("\(path)/peers", limit: 1 << 20)
    do { peers = try ValueKind<[Peer]>.peers.parse(String(text.dropLast())) } catch {
      throw WitanError("it \(error.problem)", remedy: error.remedy, in: "\(path)/peers")
    }
  }

  package static func exists(_ path: String) -> Bool { witan_exists("\(path)/genesis") }

  /// Creates keys, a genesis and configurations.
  package init(
    creating path: String, replicas: Int, port: UInt16, settings: [Parameters.Setting] = [],
    genesis complete: (GenesisDraft) throws -> Genesis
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
        forward-for 127.0.0.1

        """, to: "\(folder)/config")
    }
    try TextFile.write("\(list)\n", to: "\(path)/peers")
    let administrator = try Self.makeKey("\(path)/admin.key")
    genesis = try complete(
      GenesisDraft(name: "cluster", keys: keys, administrators: [administrator], settings: settings)
    )
    // Written last: it marks a complete folder.
    try TextFile.write(genesis.encoded, to: "\(path)/genesis")
  }

  package static func makeKey(_ file: String) throws -> PublicKey {
    let key = try Ed25519.SecretKey.generate()
    do { try KeyFile.write(key, to: file) } catch {
      throw WitanError("\(error)", remedy: "give --data a new folder")
    }
    return key.publicKey
  }

  /// The file with the bearer token of all nodes. It is created if it is missing.
  func tokenFile() throws -> String {
    let file = "\(path)/token"
    let descriptor = witan_open(file, WITAN_O_WRONLY | WITAN_O_CREAT | WITAN_O_EXCL, 0o600)
    guard descriptor >= 0 else { return file }
    witan_close(descriptor)
    try TextFile.write("\(Ed25519.SecretKey.generate().publicKey.hex)\n", to: file)
    return file
  }

  /// The options that open a node's door with the cluster's token. Its key is created if it is
  /// missing.
  package func doorArguments(of node: Program) throws -> [String] {
    let folder = "\(path)/\(node.name)/door"
    if !witan_exists("\(folder)/app.key") {
      if !witan_exists(folder) { try TextFile.makeFolder(folder) }
      _ = try Self.makeKey("\(folder)/app.key")
    }
    let file = "\(folder)/app.token"
    witan_close(witan_open(file, WITAN_O_WRONLY | WITAN_O_CREAT, 0o600))
    try TextFile.write("\(ServiceOptions.token(in: tokenFile()))\n", to: file)
    return ["--door", folder, "--one-token"]
  }

  /// A process of the cluster.
  package struct Program {
    package let name: String
    package let address: String
    package let http: String
    package let log: String
    let arguments: [String]

    package func start(_ more: [String] = []) throws -> ChildProcess {
      try ChildProcess(arguments + more, log: log)
    }
  }

  /// The port of the first node.
  package var port: Int { Int(peers.first?.address.port ?? 0) }

  /// A process that serves HTTP `offset` ports above the first node.
  package func program(
    _ name: String, at address: String, httpBase: UInt16?, offset: Int, arguments: [String]
  ) throws -> Program {
    let http = (httpBase.map(Int.init) ?? port + 1_000) + offset
    return try Program(
      name: name, address: address, http: "http://127.0.0.1:\(http)", log: "\(path)/\(name)/log",
      arguments: arguments + ["--http", "\(http)", "--token-file", tokenFile()])
  }

  package func nodes(httpBase: UInt16? = nil) throws -> [Program] {
    try peers.map {
      try program(
        "\($0.replica)", at: "\($0.address)", httpBase: httpBase, offset: Int($0.replica.rawValue),
        arguments: ["node", "run", "--config", "\(path)/\($0.replica)/config"])
    }
  }

  package var addresses: [ReplicaID: Address] { peers.addresses }
}
