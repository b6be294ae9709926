/// Limits of the encoding, which hold before any genesis is known. A genesis can only reduce them.
public enum Bounds {
  /// The memory of a block's requests: what 100 Mbit/s transfers in a little over half a second.
  public static let blockBytes = 8 << 20
  /// The number of requests in a block.
  public static let blockRequests = 65_536
  /// The number of operations in a request.
  public static let operations = 4_096
  /// The size of an operation.
  public static let operationBytes = blockBytes
  /// The size of a query, or of its answer.
  public static let queryBytes = 1 << 20
  /// The size of a result in a reply.
  public static let replyBytes = 65_536
  /// The size of a row with its key, and of an event. Each then fits into a reply.
  public static let rowBytes = replyBytes - 256
  /// The number of pages in a chunk of state.
  public static let chunkPages = 64
  /// The size at which a chunk of state gets no further page.
  public static let chunkBytes = 1 << 18
  /// The number of leaves of a Merkle tree, and of pages in a proof.
  public static let leaves = 1 << 20
  /// The number of digests in a Merkle path.
  public static let pathLength = 20
  /// The number of locks in a view-change: one for each slot of the largest window.
  public static let slots = 65_536
  /// The number of epoch changes in a message. A replica that is further behind asks again.
  public static let lineage = 16
  /// The size of the application data in a genesis.
  public static let genesisBytes = 65_536
  /// The number of administrators.
  public static let administrators = 64
  /// The number of clients in a genesis. Changes can permit any number of others.
  public static let clients = 65_536
  /// The followers of a network.
  public static let followers = 16_384
  /// The number of view-changes that a query can ask for.
  public static let wantedViewChanges = 64
  /// The size of a frame. The largest message is a view-change: 64 bytes for each member of a
  /// quorum in each lock of the window, or up to 5.5 MB with 1,000 members and a window of 128. A
  /// new-view, which only names view-changes, takes 92 KB then.
  public static let frameBytes = 64 << 20
}
