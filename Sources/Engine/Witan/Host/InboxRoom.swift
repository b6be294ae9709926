/// The limits of an `Inbox`, derived from what correct senders send. Sizes include the overhead
/// of each frame.
package struct InboxRoom: Hashable, Sendable {
  /// The memory for a frame besides its bytes: its place in the queue, and an array header on the
  /// heap.
  package static let overhead = 96
  /// Only frames above this size may use the overflow area.
  static let overflowMinimum = 4_096
  /// The size assumed for a small frame: a vote has 126 bytes, a status some more.
  private static let smallFrame = 256
  /// The limit for all replicas' own rooms together, which matters with many replicas and large
  /// blocks.
  private static let ownRoomTogether = 256 << 20
  /// The least limit for a replica's frames. Whatever the parameters are, a manifest with the
  /// changes of the largest networks fits, and so does a chunk with the largest page.
  private static let leastFrameBytes = 2 << 20

  /// The number of frames of one replica. A correct one sends two votes for each slot of a window,
  /// again on request, and a few checkpoints, answers and questions. Beyond 1,024 slots, a burst of
  /// a whole window doesn't fit: dropped votes are sent again.
  package let replicaFrames: Int
  /// The bytes of one replica in its own room: small frames and one full block. With very many
  /// replicas, blocks have to use the overflow area.
  package let replicaBytes: Int
  /// The number of frames in the overflow area, which all replicas share for large frames: a
  /// leader's blocks in flight, answers to replicas that catch up, view-changes and new-views.
  /// Enough for the blocks of four leaders.
  package let overflowFrames = 4 * Int(Proposer.depth)
  /// The bytes in the overflow area: at least two frames of the maximum size.
  package let overflowBytes: Int
  /// The longest frame of a correct replica: a block or a window of locks, with their certificates.
  package let replicaFrameBytes: Int
  /// The number of frames of all clients: as many as one core checks in a quarter of a second. A
  /// client that had to wait longer would repeat its request anyway.
  package let clientFrames = 4_096
  /// The bytes of all clients.
  package let clientBytes: Int
  /// The longest valid frame of a client: the largest request, with a length for each operation, or
  /// the largest query.
  package let clientFrameBytes: Int
  /// The total limit.
  package let bytes: Int

  package init(members: Int, parameters: Parameters) {
    let slots = Int(min(parameters.window, 1_024))
    replicaFrames = 4 * slots + 64
    let small = replicaFrames * Self.smallFrame
    let block = Int(parameters.blockByteLimit) + Int(parameters.blockRequestLimit) * 128
    // Non-members share one more lane.
    let lanes = members + 1
    replicaBytes = max(small, min(small + block, Self.ownRoomTogether / lanes))
    let certificate = 66 * members + 1_024
    let locks = Int(min(parameters.window, UInt64(Bounds.slots)) + 2) * certificate
    replicaFrameBytes = min(
      max(Self.leastFrameBytes, block + certificate, locks), Bounds.frameBytes)
    overflowBytes = max(parameters.queueBytes, 2 * (replicaFrameBytes + Self.overhead))
    let request = Int(parameters.requestByteLimit) + 4 * Bounds.operations
    clientFrameBytes = max(request, Bounds.queryBytes) + 256
    clientBytes = parameters.queueBytes
    bytes = lanes * replicaBytes + overflowBytes + clientBytes
  }
}
