/// The memory that a host needs at most: the sum of the limits of everything that it stores. Each
/// limit follows from the parameters and the number of members. A node adds its own parts.
///
/// No attack fills all parts at once, so a host usually needs a fraction of the sum.
package struct MemoryBound: Sendable {
  package private(set) var parts: [(name: String, bytes: Int)] = []

  package var bytes: Int { parts.reduce(0) { $0 + $1.bytes } }

  package init(members: Int, parameters: Parameters) {
    let room = AdmissionLimits(members: members, parameters: parameters)
    let mempool = Mempool(under: parameters)

    // A replica that is behind keeps the decided blocks of two windows. Incomplete proposals add
    // nothing, because each stands in for the block of a slot that is still empty.
    add("blocks", 2 * Int(parameters.window) * parameters.largestBlockBytes(among: members))

    // Execution pauses while the unsaved changes exceed the size of the largest checkpoint. By
    // then, the changes for one more checkpoint may have been made.
    add("changes of the state", 2 * parameters.largestCheckpointBytes)

    // The store copies the pages that it writes. It either saves a checkpoint, or stores fetched
    // pages.
    add("pages being written", max(StateJob.memoryBytes, 4 * StateJobs.storeLimit))
    add("the journal's queue", 2 * parameters.queueBytes)
    add("waiting requests", mempool.byteLimit + AdmissionLimits.requests * Self.requestOverhead)
    let endorsements = AdmissionLimits.requests + EarlyEndorsements.limit(among: members)
    add("their endorsements", members * endorsements * SignedStatement.footprint)

    // A decoded frame with many tiny operations takes more memory than its bytes. Decoding stops at
    // `Bounds.blockBytes`, so that much is added.
    add(
      "frames that wait for a check",
      room.replicaBytes + room.clientBytes + 2 * AdmissionLimits.checkedBytes + Bounds.blockBytes)
    add(
      "queries and answers",
      AdmissionLimits.queries.bytes + AdmissionLimits.openQueries * Bounds.queryBytes)
    add("replies", RecentReplies.byteLimit + AdmissionLimits.requests * Self.entryBytes)

    let early = EarlyMessages(peers: members, parameters: parameters).byteBound
    let served = StateTransfer.breadth * Bounds.chunkBytes
    add("early messages and served pages", (members - 1) * (early + served))
    // Besides the cache, there are the latest refuted requests, and one for each member's evidence.
    let refuted = (FalseEndorsements.requestLimit + members) * Int(parameters.requestByteLimit)
    add("rulings", ClaimScheduler.cacheLimit * Self.entryBytes + refuted)
  }

  /// The memory for a request in all queues and indexes, beyond its footprint.
  private static let requestOverhead = 512
  /// The memory for an entry of a table with a digest as its key.
  private static let entryBytes = 256

  package mutating func add(_ name: String, _ bytes: Int) { parts.append((name, bytes)) }
}
