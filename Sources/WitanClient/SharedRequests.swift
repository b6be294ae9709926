import Witan

/// Runs a `CallQueue` over a client's session, and ends calls that take too long.
final class SharedRequests: @unchecked Sendable {
  // Unchecked: used only on the loop's thread.

  typealias End = Result<(results: ArraySlice<CallResult>, reply: ClientReply), ClientFailure>

  private let engine: ClientEngine
  private let loop: EventLoop
  private var queue = CallQueue()
  private let shares: Bool
  private var calls: [UInt64: (end: (End) -> Void, timer: UInt64)] = [:]
  /// The tag of the present request.
  private var request: UInt64 = 0
  /// After a reply its callers often call again. Without waiting a moment for them, the first would get
  /// a request of its own, and delay the others. A busy machine needs longer for both the request and its callers.
  private var pause: (awaited: Int, timer: UInt64)?

  init(of client: ByteClient, shares: Bool) {
    (engine, loop) = (client.engine, client.shared.link.loop)
    self.shares = shares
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
    guard let operations = queue.nextRequest(byteLimit: shares ? engine.requestByteLimit : 0) else {
      return
    }
    request = engine.nextTag()
    let began = SystemClock.uptime
    engine.begin(.submit(tag: request, operations: operations), request) { [self] result in
      let span = max(.milliseconds(1), min((SystemClock.uptime - began) / 4, .milliseconds(100)))
      pause = (queue.count, loop.after(span) { [weak self] in self?.send() })
      for (tag, results) in queue.finish(reply: try? result.get().result) {
        end(tag, result.map { (results, $0) })
      }
    }
  }
}
