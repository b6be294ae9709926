/// Puts the concurrent calls of one client into shared requests.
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
  /// The calls of each request in flight, oldest first, when they were sent, and whether more had
  /// room.
  private var sent: [(calls: [Call], time: Micros, isFull: Bool)] = []
  /// The calls that must be sent again, until the requests that were chained to theirs have ended.
  private var returned: [Call] = []
  /// The calls that have neither ended nor been cancelled.
  private var open: Set<UInt64> = []

  /// The number of calls in the next request. If replies are full, each call would be sent many
  /// times.
  private var limit = Bounds.operations - 1

  /// After a reply, the number of calls that the next request waits for, and until when.
  private(set) var pause: (awaited: Int, until: Micros)?

  var count: Int { open.count }

  /// Whether there are requests, but no call waits for them any more.
  var isAbandoned: Bool {
    !sent.isEmpty && !sent.contains { $0.calls.contains { open.contains($0.tag) } }
  }

  mutating func add(_ operations: [[UInt8]], tag: UInt64, isAlone: Bool = false) {
    // The session refuses a request with an empty operation.
    let canShare = !isAlone && operations.count == 1 && !operations[0].isEmpty
    waiting.append(Call(tag: tag, operations: operations, isAlone: !canShare))
    open.insert(tag)
  }

  /// Ends a call. Returns whether it is part of a request in flight, and so may still be executed.
  mutating func cancel(_ tag: UInt64) -> Bool {
    open.remove(tag)
    if waiting.count > 2 * open.count { waiting = waiting.filter { open.contains($0.tag) }[...] }
    return sent.contains { $0.calls.contains { $0.tag == tag } }
  }

  /// The operations of the next request, which calls share up to a size. Nil if the calls should
  /// wait.
  ///
  /// A request costs as much as hundreds of calls. So a further one is chained only if it can be
  /// full like the last one, or doubles the calls in flight.
  mutating func nextRequest(
    byteLimit: Int, canChain: @autoclosure () -> Bool = false, at now: Micros
  ) -> [[UInt8]]? {
    if let pause, open.count < pause.awaited, now < pause.until { return nil }
    pause = nil
    if let last = sent.last {
      let needed = last.isFull ? last.calls.count : sent.reduce(0) { $0 + $1.calls.count }
      guard waiting.count >= needed, canChain() else { return nil }
    }
    let marker = sent.isEmpty ? Request.separateCalls : Request.chainedCalls
    var calls: [Call] = []
    var size = Request.footprint(of: [marker])
    while let call = waiting.first {
      if open.contains(call.tag) {
        size += Request.footprint(of: call.operations) - Request.footprint(of: [])
        if !calls.isEmpty || !sent.isEmpty {
          guard calls.first?.isAlone != true, !call.isAlone, size <= byteLimit, calls.count < limit
          else { break }
        }
        calls.append(call)
      }
      waiting.removeFirst()
    }
    guard calls.count > (sent.isEmpty ? 0 : 1) else {
      waiting.insert(contentsOf: calls, at: waiting.startIndex)
      return nil
    }
    sent.append((calls, now, calls.count >= limit || size + size / calls.count > byteLimit))
    return calls.count > 1 ? [marker] + calls.map { $0.operations[0] } : calls[0].operations
  }

  /// Ends the oldest request, none of whose calls has run.
  mutating func skip() { sendAgain(sent.removeFirst().calls[...]) }

  private mutating func sendAgain(_ calls: ArraySlice<Call>) {
    returned += calls
    if sent.isEmpty, !returned.isEmpty { waiting = exchange(&returned, with: [])[...] + waiting }
  }

  /// Ends the oldest request, and returns its open calls with their results: none if it has no
  /// valid reply. Calls beyond the end of the reply weren't executed, and are sent again: alone, if
  /// it is the first. So is a call that the block's budget has deferred.
  mutating func finish(reply: [UInt8]?, at now: Micros) -> [(
    tag: UInt64, results: ArraySlice<CallResult>
  )] {
    var (calls, sentAt, _) = sent.removeFirst()
    // Callers often call again at once. Without a pause, the first would get a request of its own,
    // and delay the others. A busy machine needs longer for both the request and its callers.
    pause = (open.count, now + max(.milliseconds(1), min((now - sentAt) / 4, .milliseconds(100))))
    let results = reply.flatMap { try? CallResult.all(in: $0) } ?? []
    var ended = calls.map { (tag: $0.tag, results: results[...]) }
    if calls.count > 1, !results.isEmpty || reply == [] {
      calls[0].isAlone = results.isEmpty
      ended = zip(calls, results.indices).map { ($0.tag, results[$1...$1]) }
    }
    if ended.last?.results.last == .aborted(.deferred) { ended.removeLast() }
    sendAgain(calls[ended.count...])
    limit = min(Bounds.operations - 1, 2 * (ended.count < calls.count ? ended.count + 4 : limit))
    // Calls beyond the end of a reply would be sent twice, and so would all that are chained to
    // them.
    if let size = reply?.count, calls.count > 1, ended.count > 1 {
      limit = min(limit, max(8, ended.count * (Bounds.replyBytes / 16 * 15) / max(1, size)))
    }
    return ended.filter { open.remove($0.tag) != nil }
  }
}
