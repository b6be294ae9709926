/// Puts the concurrent calls of one client into shared requests, one request at a time.
///
/// Calls are executed in the order in which they were added, each at most once.
struct CallQueue: Sendable {
  private struct Call: Sendable {
    let tag: UInt64
    let operations: [[UInt8]]
    /// A transaction of several operations, or a command with claims, needs a request of its own.
    var isAlone: Bool
  }

  /// Cancelled calls stay here until it is their turn.
  private var waiting: ArraySlice<Call> = []
  /// The calls of the present request.
  private var sent: [Call] = []
  private var sentAt: Micros = 0
  /// The calls that have neither ended nor been cancelled.
  private var open: Set<UInt64> = []

  /// The number of calls in the next request. If replies are full, each call would be sent many
  /// times.
  private var limit = Bounds.operations - 1

  /// After a reply, the number of calls that the next request waits for, and until when.
  private(set) var pause: (awaited: Int, until: Micros)?

  var count: Int { open.count }

  /// Whether there is a request, but no call waits for it any more.
  var isAbandoned: Bool { !sent.isEmpty && !sent.contains { open.contains($0.tag) } }

  mutating func add(_ operations: [[UInt8]], tag: UInt64, isAlone: Bool = false) {
    // The session refuses a request with an empty operation.
    let canShare = !isAlone && operations.count == 1 && !operations[0].isEmpty
    waiting.append(Call(tag: tag, operations: operations, isAlone: !canShare))
    open.insert(tag)
  }

  /// Ends a call. Returns whether it is part of the present request, and so may still be executed.
  mutating func cancel(_ tag: UInt64) -> Bool {
    open.remove(tag)
    if waiting.count > 2 * open.count { waiting = waiting.filter { open.contains($0.tag) }[...] }
    return sent.contains { $0.tag == tag }
  }

  /// The operations of the next request, which calls share up to a size. Nil if the calls should
  /// wait.
  mutating func nextRequest(byteLimit: Int, at now: Micros) -> [[UInt8]]? {
    if let pause, open.count < pause.awaited, now < pause.until { return nil }
    pause = nil
    guard sent.isEmpty else { return nil }
    sentAt = now
    var size = Request.footprint(of: [Request.separateCalls])
    while let call = waiting.first {
      if open.contains(call.tag) {
        size += Request.footprint(of: call.operations) - Request.footprint(of: [])
        if let first = sent.first {
          guard !first.isAlone, !call.isAlone, size <= byteLimit, sent.count < limit else { break }
        }
        sent.append(call)
      }
      waiting.removeFirst()
    }
    return sent.count > 1
      ? [Request.separateCalls] + sent.map { $0.operations[0] } : sent.first?.operations
  }

  /// Ends the present request, and returns its open calls with their results: none if it has no
  /// valid reply. Calls beyond the end of the reply weren't executed, and are sent again: alone, if
  /// it is the first.
  mutating func finish(reply: [UInt8]?, at now: Micros) -> [(
    tag: UInt64, results: ArraySlice<CallResult>
  )] {
    var calls = exchange(&sent, with: [])
    // Callers often call again at once. Without a pause, the first would get a request of its own,
    // and delay the others. A busy machine needs longer for both the request and its callers.
    pause = (open.count, now + max(.milliseconds(1), min((now - sentAt) / 4, .milliseconds(100))))
    let results = reply.flatMap { try? CallResult.all(in: $0) } ?? []
    var ended = calls.map { (tag: $0.tag, results: results[...]) }
    if calls.count > 1, !results.isEmpty || reply == [] {
      calls[0].isAlone = results.isEmpty
      ended = zip(calls, results.indices).map { ($0.tag, results[$1...$1]) }
    }
    if ended.count < calls.count { waiting = calls[ended.count...] + waiting }
    limit = min(Bounds.operations - 1, 2 * (ended.count < calls.count ? ended.count + 4 : limit))
    // Calls beyond the end of a reply would be sent twice.
    if let size = reply?.count, calls.count > 1, ended.count > 1 {
      limit = min(limit, max(8, ended.count * (Bounds.replyBytes / 16 * 15) / max(1, size)))
    }
    return ended.filter { open.remove($0.tag) != nil }
  }
}
