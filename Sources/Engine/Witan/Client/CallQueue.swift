/// Puts the concurrent calls of one client into shared requests, one request at a time.
///
/// Calls are executed in the order in which they were added, each at most once.
struct CallQueue: Sendable {
  private struct Call: Sendable {
    let tag: UInt64
    let operations: [[UInt8]]
    /// A transaction of several operations, or a command with claims, needs a request of its own.
    var isAlone: Bool
    let timeout: Micros?
  }

  /// Cancelled calls stay here until they reach the front.
  private var waiting: ArraySlice<Call> = []
  /// The calls of the present request.
  private var sent: [Call] = []
  private var sentAt: Micros = 0
  /// The calls that have neither ended nor been cancelled.
  private var open: Set<UInt64> = []

  /// The number of calls in the next request. If replies are full, each call would be sent many
  /// times.
  private var limit: Int

  /// The size up to which calls share a request: the ``SendWindow`` of a single key.
  private var room = Bounds.blockBytes

  /// The time that the quickest request has taken, and the latest small one.
  private var latency = (least: Micros(.max), lately: Micros(.max))

  /// After a reply, the number of calls that the next request waits for, and until when.
  private(set) var pause: (awaited: Int, until: Micros)?

  /// The size of the present request.
  private(set) var bytesInFlight = 0

  /// `firstLimit` is the number of calls in the first request. It doubles with each request that ends
  /// in time.
  init(firstLimit: Int = Bounds.operations - 1) { limit = firstLimit }

  var count: Int { open.count }
  var oldest: UInt64? {
    (sent.first { open.contains($0.tag) } ?? waiting.first { open.contains($0.tag) })?.tag
  }
  var sentTags: some Collection<UInt64> { sent.lazy.map(\.tag) }

  /// Whether there is a request, but no call waits for it any more.
  var isAbandoned: Bool { !sent.isEmpty && !sent.contains { open.contains($0.tag) } }

  mutating func add(
    _ operations: [[UInt8]], tag: UInt64, isAlone: Bool = false, timeout: Micros? = nil
  ) {
    // The session refuses a request with an empty operation.
    let canShare = !isAlone && operations.count == 1 && !operations[0].isEmpty
    waiting.append(Call(tag: tag, operations: operations, isAlone: !canShare, timeout: timeout))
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
    if let pause, open.count < min(pause.awaited, limit), now < pause.until { return nil }
    pause = nil
    guard sent.isEmpty else { return nil }
    sentAt = now
    let byteLimit = min(byteLimit, room)
    var size = Request.footprint(of: [Request.separateCalls])
    while let call = waiting.first {
      if open.contains(call.tag) {
        size += Request.footprint(of: call.operations) - Request.footprint(of: [])
        if let first = sent.first {
          guard !first.isAlone, !call.isAlone, size <= byteLimit, sent.count < limit else { break }
        }
        sent.append(call)
        bytesInFlight = size
      }
      waiting.removeFirst()
    }
    return sent.count > 1
      ? [Request.separateCalls] + sent.map { $0.operations[0] } : sent.first?.operations
  }

  /// Takes back a shared request that was never sent, so that its calls are packed anew. Returns
  /// false if it has only one call.
  mutating func unpack() -> Bool {
    guard sent.count > 1 else { return false }
    waiting = exchange(&sent, with: [])[...] + waiting
    bytesInFlight = 0
    return true
  }

  /// Ends the present request, and returns its open calls with their results: none if it has no
  /// valid reply. Calls beyond the end of the reply weren't executed, and are sent again: alone, if
  /// it is the first.
  mutating func finish(reply: [UInt8]?, wasRepeated: Bool = false, at now: Micros) -> [(
    tag: UInt64, results: ArraySlice<CallResult>
  )] {
    var calls = exchange(&sent, with: [])
    let least = AdmissionLimits.smallRequestBytes
    room = wasRepeated ? max(least, bytesInFlight / 2) : min(room + least, Bounds.blockBytes)
    bytesInFlight = 0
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
    if calls.first?.timeout != nil {
      limit = min(limit, timelyCount(after: calls.count, in: now - sentAt))
    }
    return ended.filter { open.remove($0.tag) != nil }
  }

  /// The number of calls that a request should have. Under overload each would be longer than the
  /// last, until none ends in time, and other clients can't overtake a part of one.
  private mutating func timelyCount(after count: Int, in span: Micros) -> Int {
    // Smaller requests wouldn't save the time that even the smallest take.
    latency.least = min(latency.least, span)
    latency.lately = count <= 2 ? span : min(latency.lately, span)
    let unavoidable = max(latency.least, min(latency.lately, AdmissionLimits.longWait))
    let target = max(AdmissionLimits.requestTime, unavoidable * 2)
    let possible = Int(clamping: (target * UInt64(count)).rawValue / max(1, span.rawValue))
    return max(2, possible)
  }
}
