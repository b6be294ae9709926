import Witan

/// Runs a `CallQueue` over a client's session, and ends calls that take too long.
final class SharedRequests: @unchecked Sendable {
  // Unchecked: used only on the loop's thread.

  enum Kind {
    /// Each call has a request of its own.
    case alone
    case shared
    /// The calls read rows, and share fast reads instead of requests.
    case rows
  }

  typealias End = Result<(results: ArraySlice<CallResult>, reply: ClientReply), ClientFailure>

  private let engine: ClientEngine
  private let loop: EventLoop
  private var queue = CallQueue()
  private let kind: Kind
  private var calls: [UInt64: (end: (End) -> Void, timer: UInt64)] = [:]
  /// The tag of the present request.
  private var request: UInt64 = 0
  /// After a reply its callers often call again. Without waiting a moment for them, the first would get
  /// a request of its own, and delay the others. A busy machine needs longer for both the request and its callers.
  private var pause: (awaited: Int, timer: UInt64)?

  init(of client: ByteClient, _ kind: Kind) {
    engine = client.engine
    loop = client.shared.link.loop
    self.kind = kind
  }

  func begin(
    _ operations: [[UInt8]], tag: UInt64, within limit: Micros, end: @escaping (End) -> Void
  ) {
    calls[tag] = (end, loop.after(limit) { self.cancel(tag) })
    queue.add(operations, tag: tag)
    if queue.count >= pause?.awaited ?? 0 { send() }
  }

  func cancel(_ tag: UInt64) {
    guard calls[tag] != nil else { return }
    end(tag, .failure(queue.cancel(tag) ? .unknown : .notSent(.abandoned)))
    if queue.isAbandoned { engine.handle(.abandon(tag: request)) }
  }

  private func end(_ tag: UInt64, _ result: End) {
    guard let call = calls.removeValue(forKey: tag) else { return }
    loop.cancel(call.timer)
    call.end(result)
  }

  private func send() {
    if let pause = pause.take() { loop.cancel(pause.timer) }
    let limit = kind == .rows ? 32 << 10 : kind == .shared ? engine.requestByteLimit : 0
    guard let operations = queue.nextRequest(byteLimit: limit) else { return }
    request = engine.nextTag()
    let began = SystemClock.uptime
    let input: ClientSession.Input =
      kind == .rows
      ? .read(tag: request, question: Reading.question(for: operations), .fast(operation: nil))
      : .submit(tag: request, operations: operations)
    engine.begin(input, request) { [self] result in
      let span = max(.milliseconds(1), min((SystemClock.uptime - began) / 4, .milliseconds(100)))
      pause = (queue.count, loop.after(span) { [weak self] in self?.send() })
      for (tag, results) in queue.finish(reply: try? result.get().result) {
        end(tag, result.map { (results, $0) })
      }
    }
  }
}
