import Synchronization
import Witan

/// A node's present state.
public struct NodeStatus: Sendable {
  public internal(set) var isRunning = false
  /// The address at which the node listens.
  public internal(set) var address: Address?
  public internal(set) var replica: ReplicaID?
  public internal(set) var epoch: Epoch = 0
  public internal(set) var view: View = 0
  public internal(set) var leader: ReplicaID?
  /// The last executed block.
  public internal(set) var executed: SequenceNumber = 0
  /// The last stable checkpoint.
  public internal(set) var stable: SequenceNumber = 0
  /// The replicas with a connection.
  public internal(set) var connected: Set<ReplicaID> = []
  /// The number of requests that wait to be executed.
  public internal(set) var waitingRequests = 0
  /// Whether the replica only follows, because its journal was lost.
  public internal(set) var isRejoining = false
  /// Whether the disk is full. The node doesn't vote then.
  public internal(set) var isDiskFull = false
  /// Whether a write to the journal has taken more than five seconds so far.
  public internal(set) var isDiskHanging = false
  /// Whether the state is damaged or outdated. The node has to fetch it before it can answer
  /// clients and vote for checkpoints.
  public internal(set) var lacksState = false
  /// Says that the state is damaged and can't be repaired, because no other node sends the pages.
  public internal(set) var stateProblem: String?
  /// The number of times that the node has found a page missing or damaged. A repair then fetches
  /// all such pages, and doesn't count the further ones.
  public internal(set) var damagedPages: UInt64 = 0
  /// The time at which a scrub has last found all pages of the state intact. Nil before the first.
  public internal(set) var lastScrub: Timestamp?
  /// The size of a recent certified state's pages, without garbage. Nil until it is measured.
  public internal(set) var liveStateBytes: Int?
  /// The revision to which the node is migrating its state. It does nothing else meanwhile.
  public internal(set) var migration: Int?
  /// The block in which one command or alarm has been running for about five seconds or more. The log
  /// names the command.
  public internal(set) var stuckBlock: SequenceNumber?
  /// Whether the members' states differ, and no quorum has the same one.
  public internal(set) var isSplit = false
  /// Whether the present members know the replica by its ID and key, and it is neither a learner
  /// nor following.
  public internal(set) var hasSeat = false
  /// Whether the node gets its blocks from its sources, and isn't a member.
  public internal(set) var isFollower = false
  /// The source that a follower has heard last, or nil if all are silent.
  public internal(set) var source: ReplicaID?
  /// Nil for a follower, which doesn't see the members.
  package internal(set) var health: NetworkHealth?
  /// The reason why the node can't check claims. It then votes only for blocks without any.
  public internal(set) var solverProblem: String?
  /// Names the oldest alarm that has failed, until all have succeeded. The log has the reasons.
  public internal(set) var alarmProblem: String?
  /// The bytes of memory that the node needs at most under the present members and parameters, and
  /// with a state of the present size. The system's file cache and the solver's workers aren't included.
  public var memoryBound: Int {
    ownMemoryBound + indexBytes + http.bytes(requestByteLimit: requestByteLimit)
  }
  /// The size of the node's files in its folder of history. Nil if it keeps none.
  public internal(set) var historyBytes: Int?
  /// The number of blocks that its history has skipped since the start.
  public internal(set) var skippedHistoryBlocks: UInt64 = 0
  var ownMemoryBound = 0
  /// The index of the stored pages, which grows with the state.
  var indexBytes = 0
  var http = HTTPConnections()
  package internal(set) var requestByteLimit = 0
  public internal(set) var metrics = NodeMetrics()
}

/// Counts since the node started.
public struct NodeMetrics: Hashable, Sendable {
  public internal(set) var executedBlocks: UInt64 = 0
  public internal(set) var executedRequests: UInt64 = 0
  public internal(set) var receivedFrames: UInt64 = 0
  public internal(set) var sentFrames: UInt64 = 0
  /// Frames that were refused, or dropped from a full queue.
  public internal(set) var refusedFrames: UInt64 = 0
  public internal(set) var droppedFrames: UInt64 = 0
  /// The size of the pages that peers sent for state transfers.
  public internal(set) var fetchedBytes: UInt64 = 0
  public internal(set) var viewChanges: UInt64 = 0
  public internal(set) var journalWrites: UInt64 = 0
  /// Connections of clients that were closed to make room for others.
  public internal(set) var evictedConnections: UInt64 = 0
}

extension NodeStatus {
  package static let lackOfFeed =
    "no source feeds this follower: they are down, or the network hasn't admitted its ID and key"

  package static let lackOfPages =
    "the state is damaged, and no other node sends the missing pages: if all members lack them, writes stop until one gets them from a backup, with the command node repair"

  package typealias Metric = (name: String, help: String, value: UInt64)

  /// Whether the replica takes its full part. Otherwise it counts as faulty.
  public var votes: Bool {
    isRunning && hasSeat && !lacksState && !isSplit && !isDiskFull && !isDiskHanging
      && stuckBlock == nil
  }

  package var counters: [Metric] {
    [
      ("executed_blocks", "Blocks executed.", metrics.executedBlocks),
      ("executed_requests", "Requests executed.", metrics.executedRequests),
      ("received_frames", "Frames received.", metrics.receivedFrames),
      ("sent_frames", "Frames sent.", metrics.sentFrames),
      ("refused_frames", "Frames refused.", metrics.refusedFrames),
      ("dropped_frames", "Frames dropped from a full queue.", metrics.droppedFrames),
      ("fetched_bytes", "Bytes of state fetched from peers.", metrics.fetchedBytes),
      (
        "damaged_pages", "Times that a page of the state was found missing or damaged.",
        damagedPages
      ),
      ("view_changes", "Views entered, including regular turns.", metrics.viewChanges),
      ("journal_writes", "Synced writes to the journal.", metrics.journalWrites),
      (
        "evicted_connections", "Clients' connections closed for lack of room.",
        metrics.evictedConnections
      ),
    ]
  }

  package var gauges: [Metric] {
    let measured: [Metric?] = [
      liveStateBytes.map {
        ("state_live_bytes", "The size of the state without garbage.", UInt64($0))
      },
      lastScrub.map {
        (
          "last_scrub_timestamp_seconds", "The end of the last complete check of the state.",
          $0.rawValue / 1_000_000
        )
      },
    ]
    return measured.compactMap(\.self) + [
      ("epoch", "The present epoch.", epoch.rawValue),
      ("view", "The present view.", view.rawValue),
      ("last_block", "The last executed block.", executed.rawValue),
      ("connected_replicas", "Other replicas with a connection.", UInt64(connected.count)),
      ("waiting_requests", "Requests in the mempool.", UInt64(waitingRequests)),
      ("memory_bound_bytes", "The memory that the node needs at most.", UInt64(memoryBound)),
      ("migrating", "Whether the node is migrating its state.", migration == nil ? 0 : 1),
      ("votes", "Whether the replica votes.", votes ? 1 : 0),
    ]
  }
}

/// The part of a running node that other threads can see.
final class PublishedState: Sendable {
  private let state = Mutex((status: NodeStatus(), hasRun: false))
  let reports = Broadcast<Report>()
  /// Tells that the node has another certified state to offer.
  let checkpoints = Broadcast<Void>()

  var status: NodeStatus { state.withLock { $0.status } }

  func update(_ body: (inout NodeStatus) -> Void) { state.withLock { body(&$0.status) } }

  /// Returns false if the node has run before.
  func begin() -> Bool {
    state.withLock { state in
      guard !state.hasRun else { return false }
      state.hasRun = true
      state.status.isRunning = true
      return true
    }
  }

  func finish() {
    update { $0.isRunning = false }
    reports.finish()
    checkpoints.finish()
  }
}

/// Values for any number of streams.
final class Broadcast<Value: Sendable>: Sendable {
  private struct State {
    var continuations: [UInt64: AsyncStream<Value>.Continuation] = [:]
    var last: UInt64 = 0
    var isOver = false
  }

  private let state = Mutex(State())

  var isHeard: Bool { state.withLock { !$0.continuations.isEmpty } }

  func send(_ value: Value) {
    for continuation in state.withLock({ Array($0.continuations.values) }) {
      continuation.yield(value)
    }
  }

  func stream(buffering count: Int) -> AsyncStream<Value> {
    AsyncStream(bufferingPolicy: .bufferingNewest(count)) { continuation in
      let number = state.withLock { state -> UInt64? in
        guard !state.isOver else { return nil }
        state.last += 1
        state.continuations[state.last] = continuation
        return state.last
      }
      guard let number else { return continuation.finish() }
      continuation.onTermination = { [weak self] _ in
        self?.state.withLock { _ = $0.continuations.removeValue(forKey: number) }
      }
    }
  }

  func finish() {
    let continuations = state.withLock { state in
      state.isOver = true
      return Array(state.continuations.values)
    }
    // Outside the lock: `onTermination` takes it.
    for continuation in continuations { continuation.finish() }
  }
}
