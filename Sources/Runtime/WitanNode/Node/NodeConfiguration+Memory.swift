import Witan

extension NodeConfiguration {
  /// The memory of a client's connection or handshake: its TLS session with one incomplete record.
  private static let connectionBytes = 40 << 10
  /// The memory of an idle node, and of its cache of signatures.
  private static let programBytes = 16 << 20

  /// The memory that a node with these settings needs at most. The page cache, the solver's workers
  /// and the HTTP service aren't included.
  package func memoryBound(
    members: Int, followers: Int = 0, parameters: Parameters
  ) -> MemoryBound {
    let limits = FrameLimits(members: members, parameters: parameters)
    var bound = MemoryBound(members: members, parameters: parameters)
    bound.add("the cache of pages", cacheBytes)

    let sessions = (clientLimit + GuestLimits.handshakes) * Self.connectionBytes
    let buffers = GuestLimits.bufferedBytes(forFramesOf: limits.clientFrameBytes)
    bound.add("connections of clients", sessions + buffers + GuestLimits.uncountedBytes)

    let unsent = [.votes, .bulk, .calls].map(limits.queueBytes).reduce(0, +)
    bound.add("connections of members", (members - 1) * (3 * limits.replicaFrameBytes + unsent))
    bound.add("forwarded calls", Tunnel.memoryBound(members: members, parameters: parameters))
    if followers > 0 {
      bound.add(
        "connections of followers",
        min(followers, FeedConnections.followerLimit) * (limits.queueBytes + 8 * Bounds.chunkBytes))
    }

    // The records wait, are encoded, and are sealed for the file.
    if historyFolder != nil { bound.add("the history", 3 * HistoryWriter.byteLimit) }

    // The replica's thread handles one batch while the next one is gathered.
    bound.add("frames between threads", 2 * (Mailbox.byteLimit + Exchange.deliveryBytes))
    bound.add("the program", Self.programBytes)
    return bound
  }
}

/// The connections that a node's HTTP ports accept.
struct HTTPConnections: Hashable, Sendable {
  var all = 0
  var carryingRequests = 0

  /// Each has a thread, a parsed body and an answer. A gateway holds a request as it was received,
  /// decoded and passed on.
  func bytes(requestByteLimit: Int) -> Int {
    all * (512 << 10) + carryingRequests * 3 * requestByteLimit
  }
}

extension Node {
  package func countInMemoryBound(http connections: Int, carryingRequests: Bool = false) {
    published.update {
      $0.http.all += connections
      if carryingRequests { $0.http.carryingRequests += connections }
    }
  }
}
