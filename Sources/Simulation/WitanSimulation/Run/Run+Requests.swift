import Witan
import WitanDraw
import WitanEvents

/// The requests and reads that the clients of a run send.
extension Run {
  /// The load that clients generate.
  package struct Load: Sendable {
    /// The number of operations in a request.
    package var operations = 1
    /// The number of requests and reads that each client has at once.
    package var calls = 1
    /// The maximum number of requests and reads that all clients together make.
    package var asks = UInt64.max
    /// The number of keys, at most 256. With few keys, concurrent requests conflict.
    package var keys: UInt64 = 8
    /// The share of calls that are reads, whether of the latest state, of a certified state or of
    /// events.
    package var reads = 0.25
    /// The number of bytes in a value, at least eight. Each value is unique, so that reads identify
    /// the write.
    package var valueSize = 32
    /// If given, the first value of a quarter of the requests has this size.
    package var largeValueSize: Int?
    /// The time after which a client abandons a request; nil is never.
    package var clientTimeout: Micros?
    /// The number of blocks for which a client pauses after each request. The first client never
    /// pauses.
    package var pause: UInt64 = 0

    /// Requests with one operation, and a quarter of reads.
    package init() {}
  }

  /// How many blocks beyond the run's target may be decided before clients slow down to wait for a
  /// member that is behind.
  private static let fullSpeedLead: UInt64 = 256

  /// Has a client whose call has ended make its next call, either now or after a pause.
  ///
  /// A member with long timeouts may need a minute to catch up. On fast links, the others would
  /// decide so many blocks meanwhile that simulating them would take hours. Once the others are
  /// `fullSpeedLead` blocks beyond the target, clients therefore pause for longer with each further
  /// block.
  mutating func continueLoad(of client: Int) {
    guard isAsking else { return }
    guard load.pause == 0 || client == 0 else {
      return paused.add(client, untilBlock: decidedFinally.advanced(by: load.pause).next)
    }
    let excess = decidedFinally.distance(after: target.advanced(by: Self.fullSpeedLead))
    guard excess > 0, !isDone else { return askNext(client) }
    paused.add(client, until: cluster.now + .milliseconds(excess))
  }

  /// Lets the clients continue at full speed for a while.
  mutating func sustainLoad(for span: Micros) {
    askIdleClients()
    isAsking = true
    pass(until: cluster.now + span)
    isAsking = false
  }

  /// Has each client that has no unfinished call, and isn't pausing until some block, make its next
  /// calls.
  mutating func askIdleClients() {
    paused.removeAll(keepingThoseForBlocks: isAsking)
    for client in cluster.clients.indices
    where cluster.clients[client].unfinished == 0 && !paused.waitsForBlock(client) {
      for _ in 0..<load.calls { askNext(client) }
    }
  }

  mutating func askNext(_ client: Int) {
    guard asked < load.asks else { return }
    asked += 1
    guard var call = workload.nextCall(of: client, in: &self) else { return }
    if case .commands = call.kind, asked % 8 == 1 { call.needsReceipt = true }
    cursors.record(call, tag: asked)
    // Give certified reads a timeout. Such a read waits for a certain block to be certified, which
    // may need a write that only this client would make.
    let limit = call.certifiedAfter == nil ? nil : Micros.milliseconds(500)
    cluster.ask(
      client, .call(call, tag: asked, timeout: (load.clientTimeout ?? limit).map { Duration($0) }))
  }

  package func eventCursor(of client: Int) -> EventCursor { cursors[client] }

  /// Draws the earliest block that a certified read will accept: the latest certified block, the
  /// next one, or zero. Zero tests that the client itself refuses a state older than one it has
  /// seen.
  package mutating func recentlyCertified() -> SequenceNumber {
    draw.pick([certified, min(certified.next, decidedFinally), 0]) ?? 0
  }
}
