import Witan

/// A priority queue of events by virtual time. Events at the same time are returned in the order in
/// which they were scheduled.
///
/// It is a radix heap (Ahuja et al., 1990). A later event waits in the bucket for the highest bit
/// in which its time differs from the present. When the time of a bucket comes, its events move to
/// lower buckets, in order.
struct EventQueue: Sendable {
  private typealias Entry = (time: UInt64, ticket: UInt64)

  /// The time of the last event that was returned.
  private var present: UInt64 = 0
  /// The events at that time, and the number of those that were returned.
  private var due: [UInt64] = []
  private var taken = 0
  private var buckets = [[Entry]](repeating: [], count: 64)
  /// The time of the first event of each bucket, and a bit for each bucket that has any.
  private var earliest = [UInt64](repeating: .max, count: 64)
  private var occupied: UInt64 = 0
  private(set) var count = 0

  /// Schedules an event. Past ones are next.
  mutating func schedule(_ ticket: UInt64, at time: Micros) {
    count += 1
    insert((time.rawValue, ticket))
  }

  mutating func schedule(
    _ kind: ScheduledEvent.Kind, node: Int, number: UInt32 = 0, at time: Micros
  ) {
    schedule(ScheduledEvent(kind, node: node, number: number).ticket, at: time)
  }

  private mutating func insert(_ entry: Entry) {
    guard entry.time > present else { return due.append(entry.ticket) }
    let bucket = 63 - (entry.time ^ present).leadingZeroBitCount
    buckets[bucket].append(entry)
    earliest[bucket] = min(earliest[bucket], entry.time)
    occupied |= 1 &<< UInt64(bucket)
  }

  /// The time of the next event.
  func nextTime() -> Micros? {
    if taken < due.count { return Micros(present) }
    return occupied == 0 ? nil : Micros(earliest[occupied.trailingZeroBitCount])
  }

  /// Removes and returns the next event.
  mutating func next() -> (time: Micros, ticket: UInt64)? {
    if taken == due.count {
      guard occupied != 0 else { return nil }
      let bucket = occupied.trailingZeroBitCount
      present = earliest[bucket]
      earliest[bucket] = .max
      taken = 0
      occupied &= occupied - 1
      due.removeAll(keepingCapacity: true)
      for index in buckets[bucket].indices { insert(buckets[bucket][index]) }
      // A burst passes through many buckets, and shouldn't leave its memory in each.
      buckets[bucket].removeAll(keepingCapacity: buckets[bucket].count < 1 << 16)
    }
    count -= 1
    taken += 1
    return (Micros(present), due[taken - 1])
  }
}
