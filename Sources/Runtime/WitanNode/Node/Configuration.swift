import Witan
import WitanText

/// The settings of a ``Node``.
public struct NodeConfiguration: Sendable {
  public var genesis: Genesis
  /// The key by which the members know this replica.
  public var key: Ed25519.SecretKey
  /// The replica's ID. By default that of the genesis' member with this key.
  public var identity: ReplicaID?
  /// Some other nodes by the IDs of their replicas. The rest is found through them.
  public var peers: [ReplicaID: Address]
  /// The members or followers that feed this node while it isn't a member. It asks them in rotation.
  public var sources: [ReplicaID: Address] = [:]
  /// The members that forward the calls of a follower's own clients, door and gateway. Each must list
  /// the follower's key or address. Without any, those clients connect to all members.
  public var callsThrough: [ReplicaID: Address] = [:]
  /// The outside clients whose calls this member forwards to the others. Its own key is always listed.
  public var listedClients: [ListedClient] = []
  public var address: Address
  /// The address at which others reach this node. By default ``address``, or, if that is a wildcard
  /// like 0.0.0.0, the node's own entry in ``peers``. Without any, only this node can dial.
  public var advertisedAddress: Address?
  public var storage: any NodeStorage
  /// A custom network. By default, TLS connections at ``address``.
  public var transport: (any Transport)?
  /// Needed by a replica that joins later, or was offline for longer than the trusting period.
  public var checkpoint: TrustedCheckpoint?
  /// The number of threads that check signatures. By default one for each processor.
  public var checkingThreads: Int?
  /// The memory for pages of the state that were read recently.
  public var cacheBytes = 32 << 20
  /// The time between the starts of two scrubs, each of which checks all stored pages of the state.
  public var scrubInterval: Duration = .seconds(86_400)
  /// The time for which records for audits are kept: as long as stake can be slashed.
  public var auditPeriod = Journal.auditPeriod
  /// The folder in which the node keeps each block that it executes, for a ``History``. By default it
  /// keeps none, because the files have all private requests. The node never deletes them.
  public var historyFolder: String?
  package var historyFileSystem: any FileSystem = RealFileSystem()
  /// The maximum number of clients with a connection.
  public var clientLimit = 1_024
  /// Receives messages for the operator.
  public var log: LogFunction = { _, _ in }
  /// The absolute path of the Z3 library that checks claims. By default it is the one that this
  /// program has loaded.
  public var solverLibrary: String?
  /// Replaces the workers that run Z3.
  package var solver: (any NodeSolver)?
  /// Sends requests with the node's own key.
  public var agent: (any NodeAgent)?
  /// Further questions that clients may ask this node with `ApplicationClient.askNodes`, by method.
  /// Each handler gets up to 400 bytes from any stranger, runs on the replica's thread, and returns
  /// nil if it has no answer yet.
  public var questions: [String: @Sendable ([UInt8]) -> [UInt8]?] = [:]
  /// Creates the application of the network that this one continues, if the genesis is one of its
  /// inputs.
  package var formerApplication: (@Sendable (Genesis) throws -> Deployment)?
  package var observer: (any NodeObserver)?

  /// The node stores its data in `folder`, which no other node may use. Create it once for each key
  /// with ``DataFolder/create(_:)``.
  public init(
    genesis: Genesis, key: Ed25519.SecretKey, folder: String, listeningAt address: Address,
    peers: [ReplicaID: Address]
  ) {
    self.genesis = genesis
    self.key = key
    self.address = address
    self.peers = peers
    storage = DataFolder(folder)
  }
}

extension NodeConfiguration {
  /// The replica's ID. Throws if the genesis has no member with its key.
  public var id: ReplicaID {
    get throws(WitanError) {
      let member = (genesis.members.members + genesis.followers).first { $0.key == key.publicKey }
      guard let id = identity ?? member?.id else {
        throw WitanError(
          "the genesis has no member with the key \(key.publicKey)",
          remedy:
            "use a member's key, or give the ID of a follower or of a replica that joins later")
      }
      guard sources[id] == nil else {
        throw WitanError("\(id) can't follow itself", remedy: "give other nodes as its sources")
      }
      guard callsThrough.isEmpty || !sources.isEmpty else {
        throw WitanError(
          "only a follower calls through other nodes", remedy: "give its sources, or leave that out"
        )
      }
      return id
    }
  }

  package var knownNodes: [ReplicaID: Address] { peers.merging(sources) { peer, _ in peer } }

  /// The network that the node uses.
  package func makeTransport() throws(WitanError) -> any Transport {
    if let transport { return transport }
    return try TCPTransport(
      genesis: genesis, identity: id, key: key, listening: address, advertising: advertisedAddress,
      peers: knownNodes, sources: sources, addressFolder: (storage as? DataFolder)?.path,
      clientLimit: clientLimit, listedClients: listedClients)
  }
}
