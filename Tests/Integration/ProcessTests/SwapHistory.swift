import Testing
import Witan
import WitanNode
import WitanStore

@testable import WitanCommand
@testable import WitanSystem

/// Clients that replace one value, each with values of its own. Each write returns the value before
/// it, so that all writes form a chain if and only if none was lost or executed twice.
struct SwapHistory: Sendable {
  struct Swap: Sendable {
    let old: String
    let new: String
    let start: UInt64
    let end: UInt64
  }

  var swaps: [Swap] = []

  /// Writes one value after the other until `isOver` returns true.
  static func record(
    by client: ApplicationClient<KeyValueStore>, named name: String,
    until isOver: @Sendable () -> Bool
  ) async throws -> SwapHistory {
    var history = SwapHistory()
    while !isOver() {
      let new = "\(name).\(history.swaps.count)"
      let start = Stopwatch.wall.nanoseconds
      let old = try await client.submit(.swap(key: [1], value: Array(new.utf8))).reply ?? []
      history.swaps.append(
        Swap(
          old: String(decoding: old, as: UTF8.self), new: new, start: start,
          end: Stopwatch.wall.nanoseconds))
    }
    return history
  }

  /// Checks that the writes are linearisable, and end with `last`.
  func check(endingIn last: String) {
    let successors = Dictionary(swaps.map { ($0.old, $0) }) { first, second in
      Issue.record("two writes replaced \(first.old): \(first.new) and \(second.new)")
      return first
    }
    var order: [Swap] = []
    while order.count <= swaps.count, let next = successors[order.last?.new ?? ""] {
      order.append(next)
    }
    #expect(order.count == swaps.count, "acknowledged writes were lost or repeated")
    #expect(order.last?.new ?? "" == last)
    // No write comes before one that had ended when it began.
    var earliestEnd = UInt64.max
    for swap in order.reversed() {
      #expect(earliestEnd >= swap.start, "\(swap.new) took effect too early")
      earliestEnd = min(earliestEnd, swap.end)
    }
  }
}
