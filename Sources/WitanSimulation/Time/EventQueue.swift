import WitanText
import Witan

/// A priority queue of events by virtual time. Events at the same time are returned in the order in
/// which they were scheduled.
///
/// The events of the current stretch of time are in a sorted list; the stretch is chosen so that
/// they are few. Later events are in buckets: one for each of the next microseconds, one for each
/// of the next spans of 64 µs, and one for each value of each higher byte in which their time first
/// differs from the last event's. When the time of a bucket comes, its events move to the list or
/// to finer buckets, in order.
struct EventQueue: Sendable {
  private typealias Entry = QueueMemory.Entry

  private var memory = QueueMemory(chunks: 64)
  /// Which words of the bitmap of non-empty buckets aren't zero.
  private var occupied: UInt64 = 0
  /// The remaining part of the list.
  private var start = 0
  private var end = 0
  /// The length of the stretch covered by the list: a power of two, or 0 for none.
  private var stretch: UInt64 = 1 << 16
  private var last: UInt64 = 0
  /// The time of the first event in a bucket, if it is known.
  private var known: UInt64?
  private(set) var count = 0

  var isEmpty: Bool { count == 0 }

  /// Schedules an event. Past ones are next.
  mutating func schedule(_ ticket: UInt64, at time: Micros) {
    own()
    count &+= 1
    place(Entry(time: max(time.rawValue, last), ticket: ticket))
  }

  /// Copies the memory if another queue shares it.
  @inline(__always)
  private mutating func own() {
    if !isKnownUniquelyReferenced(&memory) { memory = QueueMemory(memory, chunks: memory.chunks) }
  }

  @inline(__always)
  private mutating func place(_ entry: Entry) {
    guard entry.time ^ last < stretch else { return enqueue(entry) }
    if end == QueueMemory.listRoom, !makeRoom() { return place(entry) }
    var place = end
    while place > start, memory.list[place &- 1].time > entry.time {
      memory.list[place] = memory.list[place &- 1]
      place &-= 1
    }
    memory.list[place] = entry
    end &+= 1
  }

  @inline(__always)
  private mutating func enqueue(_ entry: Entry) {
    if let known, entry.time < known { self.known = entry.time }
    let line = QueueMemory.line(of: entry.time, seenFrom: last)
    if !memory.append(entry, to: line) { grow(for: entry, in: line) }
    memory.words[line &>> 6] |= 1 &<< UInt64(line & 63)
    occupied |= 1 &<< UInt64(line &>> 6)
  }

  @inline(never)
  private mutating func grow(for entry: Entry, in line: Int) {
    memory = QueueMemory(memory, chunks: memory.chunks * 2)
    _ = memory.append(entry, to: line)
  }

  /// Makes room in a full list. If few events were taken, the stretch becomes shorter, and the
  /// result is false.
  private mutating func makeRoom() -> Bool {
    let rest = (start..<end).map { memory.list[$0] }
    (start, end) = (0, 0)
    let isLong = rest.count > QueueMemory.listed
    // The next shorter stretch, or none.
    if isLong { stretch = [1 << 16, 64].first { $0 < stretch } ?? 0 }
    for entry in rest { place(entry) }
    return !isLong
  }

  /// The first non-empty bucket.
  private var nextLine: Int? {
    guard occupied != 0 else { return nil }
    let word = occupied.trailingZeroBitCount
    return word << 6 | memory.words[word].trailingZeroBitCount
  }

  /// The time of the next event.
  @inline(__always)
  mutating func nextTime() -> Micros? {
    start < end ? Micros(memory.list[start].time) : nextTimeInLine()
  }

  private mutating func nextTimeInLine() -> Micros? {
    if let known { return Micros(known) }
    guard let line = nextLine else { return nil }
    known = line < QueueMemory.moments ? memory.first(of: line).time : memory.earliest(of: line)
    return known.map { Micros($0) }
  }

  /// Removes and returns the next event.
  mutating func next() -> (time: Micros, ticket: UInt64)? {
    if start == end {
      guard let time = nextTimeInLine(), let line = nextLine else { return nil }
      own()
      last = time.rawValue
      if line < QueueMemory.moments {
        let entry = memory.removeFirst(of: line)
        if memory.isEmpty(line) { leave(line) }
        count &-= 1
        return (time, entry.ticket)
      }
      open(line)
      if start == end { return next() }
    }
    let entry = memory.list[start]
    start &+= 1
    if start == end { (start, end) = (0, 0) }
    count &-= 1
    last = entry.time
    return (Micros(entry.time), entry.ticket)
  }

  private mutating func leave(_ line: Int) {
    known = nil
    memory.words[line >> 6] &= ~(1 << UInt64(line & 63))
    if memory.words[line >> 6] == 0 { occupied &= ~(1 << UInt64(line >> 6)) }
  }

  /// Distributes the events of a bucket whose time has come.
  private mutating func open(_ line: Int) {
    leave(line)
    var rest = memory.take(line)
    stretch = memory.isShort(rest) ? QueueMemory.length(of: line) : 0
    while let entry = memory.removeFirst(of: &rest) { place(entry) }
  }
}
