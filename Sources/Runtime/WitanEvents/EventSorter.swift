import Witan

/// Sorts events by time. A simulation records them slot by slot and not in order; events of the
/// same time keep the order in which they were recorded.
///
/// ```
///   record ──▶ waiting ──▶ release(before:) ──▶ sorted ──▶ sink
/// ```
package struct EventSorter: Sendable {
  /// Events that an earlier one may still precede.
  @usableFromInline var waiting: [Event] = []
  /// The indices of waiting events, and a second buffer for sorting them.
  private var order = [UInt32]()
  private var spare = [UInt32]()
  /// The time of the last released event. No earlier event may be recorded.
  package private(set) var latest: Micros = 0

  package init() {}

  @inlinable
  package mutating func record(_ event: Event) { waiting.append(event) }

  /// Passes all events before a time to `sink`, in order and in batches.
  package mutating func release(before time: Micros, into sink: (ArraySlice<Event>) -> Void) {
    order.removeAll(keepingCapacity: true)
    var first = time
    var last = Micros(0)
    for index in waiting.indices where waiting[index].time < time {
      first = min(first, waiting[index].time)
      last = max(last, waiting[index].time)
      order.append(UInt32(index))
    }
    guard !order.isEmpty else { return }
    assert(first >= latest, "an event at \(first) comes after one at \(latest)")
    latest = last
    sort(from: first, bits: 64 - (last - first).rawValue.leadingZeroBitCount)
    // A batch fits into the processor's cache.
    for start in stride(from: 0, to: order.count, by: 256) {
      sink(order[start...].prefix(256).map { waiting[Int($0)] }[...])
    }
    waiting.removeAll { $0.time < time }
  }

  /// A radix sort, which is stable, and several times as fast as comparisons.
  private mutating func sort(from first: Micros, bits: Int) {
    let events = waiting
    let width = 9
    let mask = UInt64(511)
    spare = order
    for shift in stride(from: 0, to: bits, by: width) {
      func digit(_ index: UInt32) -> Int {
        Int(((events[Int(index)].time.rawValue - first.rawValue) >> shift) & mask)
      }
      var starts = [Int](repeating: 0, count: Int(mask) + 2)
      for index in order { starts[digit(index) + 1] += 1 }
      for value in 1..<starts.count { starts[value] += starts[value - 1] }
      for index in order {
        spare[starts[digit(index)]] = index
        starts[digit(index)] += 1
      }
      swap(&order, &spare)
    }
  }
}
