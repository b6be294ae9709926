import Witan
import WitanEvents
import WitanNode

/// The recent past of a node. Each part has a fixed limit, and forgets its oldest entries.
struct NodeHistory {
  /// A request that arrived over HTTP.
  struct Submission: Sendable {
    let digest: Digest
    let client: PublicKey
    let number: UInt64
    var refusal: Refusal?
    /// Set when its block is forgotten, or may have been skipped.
    var isForgotten = false
  }

  /// The work of one second.
  struct Sample: Sendable {
    let time: Micros
    let blocks: Int
    let requests: Int
    let waiting: Int
    /// The time from the proposal to the decision; nil without blocks.
    let latency: (p50: Micros, p99: Micros)?
  }

  private(set) var events = History<Event>(limit: 1 << 15)
  private(set) var monitor = Monitor()
  /// Oldest first.
  private(set) var blocks: [ExecutedBlock] = []
  private(set) var samples = History<Sample>(limit: 300)
  var submissions = History<Submission>(limit: 1_024)
  private var blockBytes = 0
  private var sampled = (rounds: UInt64(0), requests: UInt64(0))

  static let blockLimit = (count: 1_024, bytes: 16 << 20)

  mutating func add(_ batch: NodeRecorder.Batch) {
    for event in batch.events {
      events.append(event)
      monitor.record(event)
    }
    keep(batch.blocks)
    guard !batch.refusals.isEmpty else { return }
    let refusals = Dictionary(grouping: batch.refusals, by: \.client)
    for index in submissions.indices {
      let submission = submissions[index]
      let reply = refusals[submission.client]?.last { $0.number == submission.number }
      if case .refused(let refusal)? = reply?.outcome { submissions[index].refusal = refusal }
    }
  }

  private mutating func keep(_ new: [ExecutedBlock]) {
    if let first = new.first, let last = blocks.last, first.header.height != last.header.height.next
    {
      for index in submissions.indices { submissions[index].isForgotten = true }
    }
    blocks += new
    blockBytes += new.reduce(0) { $0 + $1.footprint }
    var dropped = 0
    while blocks.count - dropped > Self.blockLimit.count || blockBytes > Self.blockLimit.bytes {
      blockBytes -= blocks[dropped].footprint
      dropped += 1
    }
    if dropped > 0, submissions.contains(where: { !$0.isForgotten }) {
      let gone = Set(blocks[..<dropped].flatMap { $0.requests.map(\.digest) })
      for index in submissions.indices where gone.contains(submissions[index].digest) {
        submissions[index].isForgotten = true
      }
    }
    blocks.removeFirst(dropped)
  }

  /// Call this once per second.
  mutating func sample(at now: Micros, _ status: NodeStatus) {
    // Any event sets the monitor's clock, so that its rates fall on an idle network.
    monitor.record(Event(.timerFired, at: now))
    let count = Int(clamping: monitor.rounds.total - sampled.rounds)
    let spans = monitor.rounds.suffix(count).compactMap(\.duration).sorted()
    samples.append(
      Sample(
        time: now, blocks: count,
        requests: Int(clamping: monitor.totals.requests - sampled.requests),
        waiting: status.waitingRequests,
        latency: spans.isEmpty ? nil : (spans[spans.count / 2], spans[spans.count * 99 / 100])))
    sampled = (monitor.rounds.total, monitor.totals.requests)
  }

  func block(at height: UInt64) -> ExecutedBlock? {
    blocks.last { $0.header.height.rawValue == height }
  }

  /// The block that executed a request, and the request's place among those that ran.
  func execution(of digest: Digest) -> (block: ExecutedBlock, offset: Int)? {
    for block in blocks.reversed() {
      if let offset = block.requests.firstIndex(where: { $0.digest == digest }) {
        return (block, offset)
      }
    }
    return nil
  }
}
