import Glibc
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

  static func exists(_ path: String) -> Bool { access("\(path)/genesis", F_OK) == 0 }

  /// Creates keys, a genesis and configurations.
  init(
    creating path: String, replicas: Int, port: UInt16, settings: [Parameters.Setting] = [],
    application: NodeApplication = .store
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
    // Written last: it marks a complete folder.
    genesis = try GenesisCommand.make(
      keys, name: "cluster", settings: settings,
      administrators: [Self.makeKey("\(path)/admin.key")], application: application, owner: owner)
    try TextFile.write(genesis.encoded, to: "\(path)/genesis")
  }

  private static func makeKey(_ file: String? = nil) throws -> PublicKey {
    let key = try KeygenCommand.newKey()
    do throws(KeyFile.Failure) { if let file { try KeyFile.write(key, to: file) } } catch {
      throw Diagnostic("\(error)", remedy: "give --data a new folder")
    }
    return key.publicKey
  }

  /// The file with the bearer token of all nodes. It is created if it is missing.
  func tokenFile() throws -> String {
    let file = "\(path)/token"
    let descriptor = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { return file }
    close(descriptor)
    try TextFile.write("\(Self.makeKey().hex)\n", to: file)
    return file
  }

  var addresses: [ReplicaID: Address] {
    Dictionary(peers.map { ($0.replica, $0.address) }) { _, last in last }
  }
}
