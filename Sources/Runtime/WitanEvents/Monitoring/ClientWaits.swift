import Witan

/// A cluster as its clients experience it: the time from sending a request to its reply, and the
/// longest time without progress. Each client has one request at a time.
package struct ClientWaits: Sendable {
  /// The requests that were answered or abandoned, in the order of their ends.
  package private(set) var requests: [(sent: Micros, latency: Micros)] = []
  private var pending: [Int: Micros] = [:]
  private var longest: Micros = 0
  /// The last decision, or the end of a later time in which no client waited.
  private var stalledSince: Micros = 0
  private var lastEnd: Micros = 0

  package init() {}

  /// Repetitions of a pending request are ignored.
  package mutating func recordRequest(of client: Int, at time: Micros) {
    guard pending[client] == nil else { return }
    if pending.isEmpty, time > lastEnd { recordDecision(at: time) }
    pending[client] = time
  }

  package mutating func recordEnd(of client: Int, at time: Micros) {
    guard let sent = pending.removeValue(forKey: client) else { return }
    requests.append((sent, time - sent))
    lastEnd = time
  }

  package mutating func recordDecision(at time: Micros) {
    longest = longestStall(until: time)
    stalledSince = time
  }

  package var latencies: [Micros] { requests.map(\.latency) }

  /// Includes requests without a reply so far.
  package func longestWait(until now: Micros) -> Micros {
    (latencies + pending.values.map { now - $0 }).max() ?? 0
  }

  /// The longest time in which a client waited and no block was decided.
  package func longestStall(until now: Micros) -> Micros {
    max(longest, (pending.isEmpty ? lastEnd : now) - stalledSince)
  }
}
