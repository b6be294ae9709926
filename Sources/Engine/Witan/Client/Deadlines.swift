/// A time for each of many calls. Most are added in order, and removed before they are due.
struct Deadlines: Sendable {
  /// By time. Removed entries stay until they are first, or too many.
  private var entries: ArraySlice<(time: Micros, tag: UInt64)> = []
  private var times: [UInt64: Micros] = [:]

  var first: Micros? { entries.first?.time }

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
