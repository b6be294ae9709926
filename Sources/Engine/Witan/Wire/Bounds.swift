/// Limits of the encoding, which hold before any genesis is known. A genesis can only reduce them.
public enum Bounds {
  /// The maximum memory of a block's requests. A link of 100 Mbit/s transfers this much in a little
  /// over half a second.
  public static let blockBytes = 8 << 20
  /// The maximum number of requests in a block.
  public static let blockRequests = 65_536
  /// The maximum number of endorsements in a block: those of the largest network for one request.
  public static let blockEndorsements = Membership.memberLimit
  /// The maximum number of operations in a request.
  public static let operations = 4_096
  /// The maximum size of an operation.
  public static let operationBytes = blockBytes
  /// The maximum size of a client's query, and of the Merkle proof in its answer.
  public static let queryBytes = 1 << 20
  /// The maximum size of a result in a reply.
  public static let replyBytes = 65_536
  /// The maximum size of a row with its key, and of an event. It is chosen so that either fits into
  /// a reply.
  public static let rowBytes = replyBytes - 256
  /// The maximum number of pages in a chunk, the message that carries pages during a state
  /// transfer.
  public static let chunkPages = 64
  /// The size at which a replica stops adding pages to a chunk of state.
  public static let chunkBytes = 1 << 18
  /// The maximum number of leaves of a Merkle tree, and of pages in a Merkle proof.
  public static let leaves = 1 << 20
  /// The maximum number of digests in a Merkle path.
  public static let pathLength = 20
  /// The maximum number of locks (prepared or commit certificates) in a view-change: one for each
  /// sequence number of the largest window.
  public static let slots = 65_536
  /// The maximum number of epoch changes in a message. A replica that is further behind asks again.
  public static let lineage = 16
  /// The maximum size of the application data in a genesis.
  public static let genesisBytes = 65_536
  /// The maximum number of administrators.
  public static let administrators = 64
  /// The maximum number of permitted clients that a genesis lists. Later changes of the network can
  /// permit any number of others.
  public static let clients = 65_536
  /// The maximum number of followers, the nodes that execute blocks without voting.
  public static let followers = 16_384
  /// The maximum number of view-changes that a replica can ask for in one message.
  public static let wantedViewChanges = 64
  /// The maximum size of a frame (one message on a connection). The largest message is a
  /// view-change, which can have a certificate for each block of the window, with 64 bytes for each
  /// member of a quorum. That is up to 5.5 MB with 1,000 members and a window of 128. A new-view
  /// only names its view-changes, and takes 92 KB in such a network.
  public static let frameBytes = 64 << 20
}
