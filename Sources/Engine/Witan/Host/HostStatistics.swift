/// The traffic and load that one sender has caused at a host.
package struct SenderTraffic: Hashable, Sendable {
  /// The total size of the sender's frames.
  package internal(set) var bytes: UInt64 = 0
  /// The total size of the sender's frames that no correct sender would send, such as those with a
  /// bad signature. Each counts as at least 1 KiB.
  package internal(set) var invalidBytes: UInt64 = 0
  /// The total cost of the sender's requests and queries, in the same unit as budgets.
  package internal(set) var cost: UInt64 = 0
  /// This host's time of day when a member's latest proposal or vote arrived.
  package internal(set) var lastVote: Timestamp?
  /// A lower bound on how far a member's clock is ahead of this host's, or behind it if negative.
  package internal(set) var clockOffset: Duration?
  fileprivate var lastFrame: Micros = 0
}

/// A histogram of durations.
package struct DurationCounts: Sendable {
  /// The upper bounds of the histogram's buckets.
  package static let bounds = [1, 2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000].map(
    Micros.milliseconds)

  /// The number of durations in each bucket. The last element counts those above the highest bound.
  package private(set) var counts = [UInt64](repeating: 0, count: bounds.count + 1)
  package private(set) var sum: Micros = 0

  mutating func record(_ duration: Micros) {
    counts[Self.bounds.firstIndex { duration <= $0 } ?? Self.bounds.count] += 1
    sum = sum + duration
  }
}

/// How a host's requests, or its queries, have ended.
package struct CallStatistics: Sendable {
  /// The latencies of the calls that were served.
  package internal(set) var served = DurationCounts()
  package internal(set) var refused: [Refusal: UInt64] = [:]
  /// The frames for which the inbox had no room.
  package internal(set) var dropped: UInt64 = 0
}

/// Counts for the operator. Nothing that a host does depends on them.
package struct HostStatistics: Sendable {
  package private(set) var senders: [Sender: SenderTraffic] = [:]
  package internal(set) var requests = CallStatistics()
  package internal(set) var queries = CallStatistics()
  package internal(set) var droppedFrames: UInt64 = 0
  /// The time for which blocks were being executed.
  package internal(set) var executionTime: Micros = 0
  /// The durations of the journal's synced appends, of saves of the state, and of the execution of
  /// blocks.
  package internal(set) var syncs = DurationCounts()
  package internal(set) var saves = DurationCounts()
  package internal(set) var executions = DurationCounts()
  /// The time for which execution has stood still because too many changes were unsaved.
  package private(set) var saveWait: Micros = 0
  private var saveWaitSince: Micros?

  package init() {}

  mutating func recordSaveWait(isWaiting: Bool, at now: Micros) {
    if let saveWaitSince { saveWait = saveWait + (now - saveWaitSince) }
    saveWaitSince = isWaiting ? now : nil
  }

  subscript(sender: Sender) -> SenderTraffic {
    get { senders[sender] ?? SenderTraffic() }
    _modify {
      if senders.count >= AdmissionLimits.countedSenders { forgetOlderHalf() }
      yield &senders[sender, default: SenderTraffic()]
    }
  }

  mutating func recordFrame(of bytes: Int, from sender: Sender, at now: Micros) {
    self[sender].bytes &+= UInt64(bytes)
    self[sender].lastFrame = now
  }

  /// Describes a sign of overload in the `span` since the statistics `earlier`, or returns nil.
  package func overload(since earlier: Self, over span: Micros) -> String? {
    let count = turnedAway - earlier.turnedAway
    if count > 0 { return "calls are refused as busy (\(count) lately)" }
    // A host can be overloaded without refusing anything, because clients hold their further calls
    // back. So also report it if execution took more than 90% of the time.
    let isSaturated = (executionTime - earlier.executionTime) * 10 > span * 9
    return isSaturated ? "blocks are executed without a pause" : nil
  }

  private var turnedAway: UInt64 {
    [requests, queries].reduce(0) {
      $0 + $1.dropped + $1.refused[.busy, default: 0] + $1.refused[.solverBusy, default: 0]
    }
  }

  private mutating func forgetOlderHalf() {
    // any order: they are sorted
    let byAge = senders.map { ($0.value.lastFrame, $0.key) }.sorted(by: <)
    for (_, sender) in byAge.prefix(byAge.count / 2) { senders[sender] = nil }
  }
}
