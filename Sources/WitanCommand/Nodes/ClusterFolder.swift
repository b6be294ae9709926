import Glibc
import Witan
import WitanCrypto
import WitanNode
import WitanText

/// The files of a cluster on this machine.
///
/// ```
/// genesis
/// peers          0=127.0.0.1:7600,1=127.0.0.1:7601,…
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
  init(creating path: String, replicas: Int, port: UInt16, epochLength: UInt64 = 0) throws {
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
      guard let key = Ed25519.SecretKey.random() else {
        throw Diagnostic.environment(
          "the system provides no random numbers", remedy: "check /dev/urandom")
      }
      do throws(KeyFile.Failure) { try KeyFile.write(key, to: "\(folder)/key") } catch {
        throw Diagnostic("\(error)", remedy: "give --data a new folder")
      }
      keys.append(key.publicKey)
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
    // Written last: it marks a complete folder.
    genesis = try GenesisCommand.make(keys, name: "cluster", epochLength: epochLength)
    try TextFile.write(genesis.encoded, to: "\(path)/genesis")
  }

  /// Creates a cluster in a new folder below `parent`, for a benchmark or a test.
  init(below parent: String, replicas: Int, port: UInt16, epochLength: UInt64 = 0) throws {
    var template = Array("\(parent)/witan-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else {
      throw Diagnostic.environment(
        "can't create a folder in \(parent)", remedy: "check its permissions")
    }
    let path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    try self.init(creating: path, replicas: replicas, port: port, epochLength: epochLength)
  }

  func delete() {
    try? ChildProcess(["-rf", path], executable: "/bin/rm", log: "/dev/null").wait()
  }

  var addresses: [ReplicaID: Address] {
    Dictionary(peers.map { ($0.replica, $0.address) }) { _, last in last }
  }
}
