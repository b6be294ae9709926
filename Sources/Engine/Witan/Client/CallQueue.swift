/// Puts the concurrent calls of one client into shared requests, one request at a time.
///
/// Calls are executed in the order in which they were added, each at most once.
struct CallQueue: Sendable {
  struct Call: Sendable {
    let tag: UInt64
    let operations: [[UInt8]]
    /// Whether the call needs a request of its own. That holds, for example, for a transaction of
    /// several operations, for a call that wants a receipt, and for a command with claims.
    var isAlone: Bool
    /// Whether the call may turn out to wait for the solver.
    let mayHaveClaims: Bool
    let timeout: Micros?

    init(
      _ operations: [[UInt8]], tag: UInt64, isAlone: Bool = false, mayHaveClaims: Bool = false,
      timeout: Micros? = nil
    ) {
      self.tag = tag
      self.operations = operations
      // The quorum client refuses a whole request if one operation is empty. Such a call is therefore
      // sent alone, so that it doesn't make other calls fail.
      self.isAlone = isAlone || operations.count != 1 || operations[0].isEmpty
      self.mayHaveClaims = mayHaveClaims
      self.timeout = timeout
    }
  }

  typealias Ended = (tag: UInt64, results: ArraySlice<CallResult>)

  /// The calls that haven't been sent yet, oldest first. Cancelled calls are removed lazily.
  private var waiting: ArraySlice<Call> = []
  /// The calls of the present request.
  private var sent: [Call] = []
  private var sentAt: Micros = 0
  /// The calls that have neither ended nor been cancelled.
  private var open: Set<UInt64> = []

  /// The maximum number of calls in the next request. Replicas stop executing a request when its
  /// reply is full, so without this limit the calls at its end would be sent many times.
  private var limit: Int

  /// The shortest time that any request has taken (`least`), and the shortest time since the latest
  /// request of at most two calls, including that request (`lately`).
  private var latency = (least: Micros(.max), lately: Micros(.max))

  /// After a reply, the next request is delayed briefly so that more calls can join it: until
  /// `awaited` calls are waiting, or at most until the time `until`.
  private(set) var pause: (awaited: Int, until: Micros)?

  /// `firstLimit` is the maximum number of calls in the first request. The limit then doubles with
  /// each request, as long as replies have room and requests end in time.
  init(firstLimit: Int = Bounds.operations - 1) { limit = firstLimit }

  var count: Int { open.count }
  var oldest: UInt64? {
    (sent.first { open.contains($0.tag) } ?? waiting.first { open.contains($0.tag) })?.tag
  }
  var sentTags: some Collection<UInt64> { sent.lazy.map(\.tag) }

  /// Whether there is a request, but no call waits for it any more.
  var isAbandoned: Bool { !sent.isEmpty && !sent.contains { open.contains($0.tag) } }

  var hasWaiting: Bool { !open.isEmpty && waiting.contains { open.contains($0.tag) } }

  /// The time from which `nextRequest` returns a request. Nil if no call is waiting, or the present
  /// request hasn't ended.
  var nextRequestDue: Micros? {
    guard sent.isEmpty, !open.isEmpty else { return nil }
    return pause.flatMap { open.count < min($0.awaited, limit) ? $0.until : nil } ?? 0
  }

  /// The call of the present request, if that has only one.
  var singleSentCall: Call? { sent.count == 1 ? sent[0] : nil }

  mutating func add(_ call: Call) {
    waiting.append(call)
    open.insert(call.tag)
  }

  /// Gives up the present request if it has only one call, and returns that call. The next request
  /// then needn't wait for it.
  mutating func takeSingleSentCall() -> Call? {
    guard let call = singleSentCall else { return nil }
    open.remove(call.tag)
    sent = []
    return call
  }

  /// Removes and returns the first waiting call, if it needs a request of its own.
  mutating func takeFirstIfAlone() -> Call? {
    while let call = waiting.first, call.isAlone {
      waiting.removeFirst()
      if open.remove(call.tag) != nil { return call }
    }
    return nil
  }

  /// Ends a call. Returns whether it is part of the present request, and so may still be executed.
  mutating func cancel(_ tag: UInt64) -> Bool {
    open.remove(tag)
    if waiting.count > 2 * open.count { waiting = waiting.filter { open.contains($0.tag) }[...] }
    return sent.contains { $0.tag == tag }
  }

  /// Takes waiting calls for the next request, up to `byteLimit` in total, and returns their
  /// operations. Returns nil if no call is waiting, the previous request hasn't ended, or the short
  /// pause after a reply isn't over.
  mutating func nextRequest(byteLimit: Int, at now: Micros) -> [[UInt8]]? {
    if let pause, open.count < min(pause.awaited, limit), now < pause.until { return nil }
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

  /// Takes back a shared request that was never sent, so that its calls are packed anew. Returns
  /// false if it has only one call.
  mutating func requeueIfShared() -> Bool {
    guard sent.count > 1 else { return false }
    waiting = exchange(&sent, with: [])[...] + waiting
    return true
  }

  /// Ends the present request, and returns its calls that weren't cancelled, each with its results.
  /// The results are empty if the request has no valid reply.
  ///
  /// A reply may cover only the first calls of a shared request. The others weren't executed, and
  /// are queued again. The first of those gets a request of its own if it may have claims, or if no
  /// call at all was executed.
  ///
  /// `otherRequests` is the number of the client's other requests in flight. They lengthen this one,
  /// so the next needn't have fewer calls than they have.
  mutating func finish(reply: [UInt8]?, beside otherRequests: Int = 0, at now: Micros) -> [Ended] {
    var calls = exchange(&sent, with: [])
    // Callers often make their next call as soon as they have a result, so wait briefly for them.
    // Otherwise the first would get a request of its own, and the others would have to wait for
    // that request. The pause grows with the request's duration, because a machine that is slow to
    // complete a request is also slow to run the callers.
    pause = (open.count, now + max(.milliseconds(1), min((now - sentAt) / 4, .milliseconds(100))))
    let results = reply.flatMap { try? CallResult.all(in: $0) } ?? []
    var ended = calls.map { (tag: $0.tag, results: results[...]) }
    if calls.count > 1, !results.isEmpty || reply == [] {
      ended = zip(calls, results.indices).map { ($0.tag, results[$1...$1]) }
      if ended.count < calls.count {
        calls[ended.count].isAlone = ended.isEmpty || calls[ended.count].mayHaveClaims
      }
    }
    if ended.count < calls.count { waiting = calls[ended.count...] + waiting }
    limit = min(Bounds.operations - 1, 2 * (ended.count < calls.count ? ended.count + 4 : limit))
    // Limit the next request to about as many calls as fit into one reply, going by the size of
    // this reply. Calls whose results don't fit aren't executed, and would have to be sent again.
    if let size = reply?.count, calls.count > 1, ended.count > 1 {
      limit = min(limit, max(8, ended.count * (Bounds.replyBytes / 16 * 15) / max(1, size)))
    }
    if calls.first?.timeout != nil {
      // A request without a reply was given up or refused, so its duration says nothing about how
      // long it takes to execute. If it counted as fast, requests would grow with each timeout.
      let timely =
        reply == nil ? calls.count / 2 : batchSize(after: calls.count, in: now - sentAt)
      limit = min(limit, max(2, timely, otherRequests))
    }
    return ended.filter { open.remove($0.tag) != nil }
  }

  /// Estimates how many calls a request can have and still end within the target time, given that
  /// the last request took `span` for `count` calls.
  ///
  /// Without this limit, each request under overload would collect more calls than the last, until
  /// none ends before its timeout. A long request also delays other clients, because their
  /// requests can't run in the middle of it.
  private mutating func batchSize(after count: Int, in span: Micros) -> Int {
    // Even the smallest request takes some time, for example for round trips. Keep the target at
    // twice that time or more, because smaller requests couldn't get below it.
    latency.least = min(latency.least, span)
    latency.lately = count <= 2 ? span : min(latency.lately, span)
    let unavoidable = max(latency.least, min(latency.lately, AdmissionLimits.longestTravelTime))
    let target = max(AdmissionLimits.requestTime, unavoidable * 2)
    return Int(clamping: (target * UInt64(count)).rawValue / max(1, span.rawValue))
  }
}
