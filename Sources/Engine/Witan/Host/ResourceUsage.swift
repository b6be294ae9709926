/// The sizes of a host's collections, for checks that they stay within their bounds.
package struct ResourceUsage: Equatable, Sendable {
  /// The size of one collection.
  package struct Count: Equatable, Sendable {
    package let name: StaticName
    package let held: UInt64
    /// The maximum that the parameters and the number of members allow.
    package let bound: UInt64

    init(_ name: StaticName, _ held: Int, atMost bound: UInt64) {
      self.name = name
      self.held = UInt64(held)
      self.bound = bound
    }
  }

  /// The counts, always in the same order.
  package let counts: [Count]

  package var exceeded: [Count] { counts.filter { $0.held > $0.bound } }
}

extension Host {
  /// The current sizes of this host's collections, and their bounds.
  ///
  /// Epoch changes and evidence aren't bounded by a constant, but by the number of epochs and of
  /// faulty members.
  package var resourceUsage: ResourceUsage { engine.resourceUsage }

  /// The queues, shares and counters that are in use. Each returns to zero in an idle network.
  package var busyResources: [String] {
    let replica = engine.replica
    let resources: KeyValuePairs<String, Bool> = [
      "the shares of requests": engine.mempool.count == 0 && engine.mempool.isCharged,
      "the shares of early messages": replica.early.count == 0 && replica.early.byteCount != 0,
      "the inbox": engine.inbox.bytes != 0,
      "the checks in progress": engine.inbox.isChecking,
      "the open queries": engine.queries.count != 0,
      "the reads of pages": engine.reads.count != 0,
      "the postponed questions": !engine.postponed.isEmpty,
      "the solver's places": hosted.claims.running != 0 || hosted.claims.count != 0,
      // Ignore validations of blocks that are already decided. Their questions were withdrawn, so
      // the application's verdict may never come, although a late one would still be accepted.
      "the awaited verdicts": replica.awaitedVerdicts.contains {
        !replica.window.isDecided($0.sequence)
      },
      "the unsaved checkpoints": !engine.stateJobs.unsaved.isEmpty
        || !replica.execution.unsaved.isEmpty,
      "the store's worker": engine.stateJobs.job != .none,
      "the state transfer": replica.transfer.isActive,
      "the bytes that wait for the journal": engine.gate.waitingBytes != 0,
    ]
    return resources.filter(\.value).map(\.key)
  }
}

extension Engine {
  var resourceUsage: ResourceUsage {
    let parameters = replica.parameters
    let early = replica.early
    let peers = UInt64(replica.members.count)
    let fetchers = UInt64(replica.checkpoints.fetcherCount)
    // Allow for one checkpoint per block of the window, which a faulty leader can bring about.
    let checkpoints = parameters.window
    // Evidence is kept against members of this and all earlier epochs. For each member, that is at
    // most one conflict for each kind of statement, and one omission.
    let evidence = 7 * (peers + UInt64(Membership.memberLimit) * replica.epoch.rawValue)
    // Count the bytes of each block once, because the replica and its journal share its storage.
    // The bound assumes at least eight slots, because tiny windows need a few extra blocks.
    let blocks = replica.window.blocks
    let slots = max(8, parameters.window)
    var seen: Set<Digest> = []
    let distinct = (blocks + gate.journal.fold.slots.flatMap(\.blocks)).filter {
      seen.insert($0.digest).inserted
    }
    let bytes = distinct.reduce(0) { $0 + $1.footprint }
    // Without endorsements, their allowance would only hide an excess of requests.
    let blockBytes =
      distinct.allSatisfy(\.endorsements.isEmpty)
      ? Int(parameters.blockByteLimit) : parameters.largestBlockBytes(among: replica.members.count)
    let sessionBound =
      UInt64(parameters.sessionLimit) + (2 * parameters.window + 1)
      * UInt64(parameters.blockRequestLimit) * UInt64(1 + Bounds.replyBytes / 4_096)
    return ResourceUsage(counts: [
      .init("waiting requests", mempool.count, atMost: UInt64(AdmissionLimits.requests)),
      .init("bytes of waiting requests", mempool.bytes, atMost: UInt64(mempool.byteLimit)),
      .init("senders", statistics.senders.count, atMost: UInt64(AdmissionLimits.countedSenders)),
      .init("bytes of replies", recentReplies.bytes, atMost: UInt64(RecentReplies.byteLimit)),
      .init(
        "awaited replies", connections.awaitedReplies, atMost: UInt64(AdmissionLimits.requests)),
      .init("early messages", early.count, atMost: peers * 3 * parameters.window),
      .init("bytes of one peer's early messages", early.byteCount, atMost: UInt64(early.byteBound)),
      .init("sessions", Int(clamping: sessions.count), atMost: sessionBound),
      .init("unsaved checkpoints", stateJobs.unsaved.count, atMost: UInt64(Replica.unsavedLimit)),
      .init(
        "unsaved bytes", replica.execution.unsaved.dropLast().reduce(0, +),
        atMost: UInt64(parameters.largestCheckpointBytes)),
      .init("blocks", blocks.count, atMost: (2 * peers + 6) * parameters.window),
      .init("bytes of blocks", bytes, atMost: 2 * slots * UInt64(blockBytes)),
      .init("bytes that wait for the journal", gate.waitingBytes, atMost: UInt64(gate.byteLimit)),
      .init("awaited verdicts", replica.awaitedVerdicts.count, atMost: parameters.window),
      .init("uncertified checkpoints", replica.checkpoints.candidateCount, atMost: checkpoints + 1),
      .init(
        "states for others", replica.checkpoints.servedCount,
        atMost: UInt64(CheckpointBook.servedLimit) + fetchers),
      .init("kept states", keptRoots.count / 2, atMost: 8 * checkpoints + 12 + fetchers),
      .init("evidence of faults", replica.evidence.evidence.count, atMost: evidence),
    ])
  }
}
