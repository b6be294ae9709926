/// A timer queue with one deadline for each call, identified by its tag. It is optimised for
/// deadlines that are added in ascending order, and removed before they are due.
struct Deadlines: Sendable {
  /// The deadlines, earliest first. Removal is lazy: a removed entry stays until it reaches the
  /// front, or until there are too many such entries. `times` has only the live ones.
  private var entries: ArraySlice<(time: Micros, tag: UInt64)> = []
  private var times: [UInt64: Micros] = [:]

  var first: Micros? { entries.first?.time }
  var count: Int { times.count }

  mutating func add(_ tag: UInt64, at time: Micros) {
    times[tag] = time
    let index = entries.lastIndex { $0.time <= time }.map { $0 + 1 } ?? entries.startIndex
    entries.insert((time, tag), at: index)
  }

  mutating func remove(_ tag: UInt64) {
    guard times.removeValue(forKey: tag) != nil else { return }
    while let first = entries.first, times[first.tag] != first.time { entries.removeFirst() }
    if entries.count > 2 * times.count + 64 {
      entries = entries.filter { times[$0.tag] == $0.time }[...]
    }
  }

  mutating func takeDue(at now: Micros) -> UInt64? {
    guard let (time, tag) = entries.first, time <= now else { return nil }
    remove(tag)
    return tag
  }
}
