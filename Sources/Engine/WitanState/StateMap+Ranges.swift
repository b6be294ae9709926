extension StateMap {
  /// Visits a range of entries in the order of their keys. A cursor sees the map as it was when the
  /// cursor was created, and reads only the pages that it needs.
  public struct Cursor: Sendable {
    private let base: Root
    private let reader: PageReader
    private let gaps: Gaps
    /// The range to visit. It is narrowed when the cursor jumps over a run of deleted keys.
    private var range: KeyRange
    /// The layers of changes that aren't hashed into pages yet, latest first. Each is paired with
    /// its next change in the range.
    private var layers: [(changes: Changes, next: Change?)]
    /// The cursor over the entries in pages. It is nil before the first step, and after a jump.
    private var hashed: TreeCursor?
    private var last: [UInt8]?

    fileprivate init(_ map: StateMap, _ range: KeyRange) {
      base = map.base
      reader = map.reader
      gaps = map.changes.gaps
      self.range = range
      layers = map.layers.reversed().filter { !$0.isEmpty }.map { ($0, nil) }
    }

    public mutating func next() throws(StateError) -> (key: [UInt8], value: [UInt8])? {
      guard let (key, changed) = try advance() else { return nil }
      if let changed { return (key, changed) }
      guard let (leaf, index) = hashed?.entry else { return nil }
      return (key, try reader.value(index, of: leaf))
    }

    /// Like ``next()``, without reading the value.
    public mutating func nextKey() throws(StateError) -> [UInt8]? { try advance()?.key }

    /// Moves to the next key that has an entry. `changed` is its value if that comes from an
    /// unhashed change, and nil if the value has to be read from a page.
    private mutating func advance() throws(StateError) -> (key: [UInt8], changed: [UInt8]?)? {
      var skipped: (first: [UInt8], last: [UInt8], count: Int)?
      defer {
        if let (first, last, count) = skipped, count >= Gaps.leastSteps {
          range.isDescending
            ? gaps.add(from: last, through: first) : gaps.add(from: first, through: last)
        }
      }
      while true {
        if hashed == nil { hashed = try base.cursor(over: range, with: reader) }
        if last != nil, hashed?.key == last { try hashed?.advance() }
        let stored = hashed?.key
        guard let change = nextChange(), stored.map({ range.order($0, change.key) >= 0 }) ?? true
        else {
          last = stored ?? last
          return stored.map { ($0, nil) }
        }
        last = change.key
        if let value = change.value { return (change.key, value) }
        let count = (skipped?.count ?? 0) + 1
        skipped = (skipped?.first ?? change.key, change.key, count)
        if count.isMultiple(of: Gaps.leastSteps), let gap = gaps.gap(around: change.key) {
          jump(over: gap)
        }
      }
    }

    /// Skips a range in which all keys are deleted, by restarting the cursor at its far end.
    private mutating func jump(over gap: Gaps.Gap) {
      if range.isDescending { range.end = gap.start } else { range.start = gap.end }
      hashed = nil
      last = nil
    }

    /// The next unhashed change in the range. If several layers change that key, the latest layer
    /// counts.
    private mutating func nextChange() -> Change? {
      var first: Change?
      for index in layers.indices {
        if last == nil || layers[index].next?.key == last {
          layers[index].next =
            range.isDescending
            ? layers[index].changes.last(before: last ?? range.end)
            : layers[index].changes.first(after: last ?? range.start, orAt: last == nil)
        }
        guard let change = layers[index].next else { continue }
        if first.map({ range.order(change.key, $0.key) < 0 }) ?? true { first = change }
      }
      return first.flatMap { range.isBeyond($0.key) ? nil : $0 }
    }
  }

  /// The entries from `start` up to, but without, `end`. If `descending` is set, the greatest key
  /// comes first.
  public func entries(
    from start: [UInt8] = [], below end: [UInt8]? = nil, descending: Bool = false
  ) -> Cursor {
    Cursor(self, KeyRange(start: start, end: end, isDescending: descending))
  }

  /// The entries whose keys begin with `prefix`, optionally from a later key on.
  public func entries(withPrefix prefix: [UInt8], from start: [UInt8] = []) -> Cursor {
    let first = compare(start[...], prefix[...]) > 0 ? start : prefix
    return entries(from: first, below: Self.key(afterPrefix: prefix))
  }

  /// The first key after all keys that begin with `prefix`, or nil if there is no such key.
  package static func key(afterPrefix prefix: [UInt8]) -> [UInt8]? {
    prefix.lastIndex { $0 < .max }.map { Array(prefix[..<$0]) + [prefix[$0] + 1] }
  }
}
