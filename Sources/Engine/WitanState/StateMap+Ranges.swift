extension StateMap {
  /// Visits a range of entries in the order of their keys, as they were when it was created. It
  /// reads only the pages that it needs.
  public struct Cursor: Sendable {
    private let map: StateMap
    private let start: [UInt8]
    private let end: [UInt8]?
    private let isDescending: Bool
    /// The pages above the next hashed entry, each with the index of the way to it.
    private var path: [(node: Node, index: Int)] = []
    /// The key of that entry, or nil if the range has no further one.
    private var hashed: [UInt8]?
    private var hasBegun = false
    private var last: [UInt8]?

    fileprivate init(_ map: StateMap, start: [UInt8], end: [UInt8]?, isDescending: Bool) {
      self.map = map
      self.start = start
      self.end = end
      self.isDescending = isDescending
    }

    public mutating func next() throws(StateFault) -> (key: [UInt8], value: [UInt8])? {
      guard let (key, changed) = try advance() else { return nil }
      if let changed { return (key, changed) }
      guard let (leaf, index) = path.last else { return nil }
      return (key, try map.reader.value(index, of: leaf))
    }

    /// Like ``next()``, without reading the value.
    public mutating func nextKey() throws(StateFault) -> [UInt8]? { try advance()?.key }

    /// The next key, with its value unless that is in a page.
    private mutating func advance() throws(StateFault) -> (key: [UInt8], changed: [UInt8]?)? {
      if !hasBegun { try seek() }
      hasBegun = true
      while true {
        if hashed != nil, hashed == last { try moveToNextHashed() }
        guard let change = nextChange, hashed.map({ !precedes($0, change.key) }) ?? true else {
          last = hashed ?? last
          return hashed.map { ($0, nil) }
        }
        last = change.key
        if let value = change.value { return (change.key, value) }
      }
    }

    /// Whether the cursor visits `a` before `b`.
    private func precedes(_ a: [UInt8], _ b: [UInt8]) -> Bool {
      let order = a.withUnsafeBytes { a in b.withUnsafeBytes { compare(a, $0) } }
      return isDescending ? order > 0 : order < 0
    }

    /// Whether the cursor has left the range when it comes to this key.
    private func isBeyond(_ key: [UInt8]) -> Bool {
      isDescending ? precedes(start, key) : end.map { !precedes(key, $0) } ?? false
    }

    // MARK: Changes

    /// The latest change of the next key in the range that has any.
    private var nextChange: Change? {
      var first = nextChange(in: map.changes)
      for layer in map.frozen.reversed() {
        guard let change = nextChange(in: layer.changes) else { continue }
        if first.map({ precedes(change.key, $0.key) }) ?? true { first = change }
      }
      return first.flatMap { isBeyond($0.key) ? nil : $0 }
    }

    private func nextChange(in layer: Changes) -> Change? {
      guard !layer.isEmpty else { return nil }
      if isDescending { return layer.last(before: last ?? end) }
      return (last == nil ? layer.change(of: start) : nil) ?? layer.first(after: last ?? start)
    }

    // MARK: Pages

    /// Descends to the place just outside the range, and takes the first step from there.
    private mutating func seek() throws(StateFault) {
      path.reserveCapacity(6)
      var next = try map.base.read(with: map.reader)
      while let node = next {
        let bound = isDescending ? end : start
        let (found, isEqual) = bound.map { node.page.find($0[...]) } ?? (node.page.count - 1, false)
        let before = isEqual ? found - 1 : found
        guard node.page.height > 0 else {
          path.append((node, isDescending ? before + 1 : before))
          break
        }
        let index = isDescending ? before : found
        path.append((node, index))
        next = index < 0 ? nil : try map.reader.child(index, of: node)
      }
      try moveToNextHashed()
    }

    private mutating func moveToNextHashed() throws(StateFault) {
      let previous = hashed.take()
      while let (node, passed) = path.popLast() {
        let index = passed + (isDescending ? -1 : 1)
        guard index >= 0, index < node.page.count else { continue }
        path.append((node, index))
        guard node.page.height > 0 else {
          let key = node.page.key(at: index)
          // A forged tree could otherwise lead to the same leaves without end.
          guard previous.map({ precedes($0, key) }) ?? true else {
            throw .missing(node.page.digest)
          }
          if !isBeyond(key) { hashed = key }
          return
        }
        // A proof must not contain pages outside the range: they may be private.
        guard mayReachRange(child: index, of: node.page),
          let child = try map.reader.child(index, of: node)
        else { return }
        path.append((child, isDescending ? child.page.count : -1))
      }
    }

    private func mayReachRange(child index: Int, of page: Page) -> Bool {
      guard isDescending else { return !isBeyond(page.key(at: index)) }
      return index + 1 == page.count || precedes(page.key(at: index + 1), start)
    }
  }

  /// The entries from `start` up to, but without, `end`. If they descend, the greatest key comes first.
  public func entries(
    from start: [UInt8] = [], below end: [UInt8]? = nil, descending: Bool = false
  ) -> Cursor {
    Cursor(self, start: start, end: end, isDescending: descending)
  }

  /// The entries whose keys begin with `prefix`, optionally from a later key on.
  public func entries(withPrefix prefix: [UInt8], from start: [UInt8] = []) -> Cursor {
    let first = compare(start[...], prefix[...]) > 0 ? start : prefix
    return entries(from: first, below: Self.key(afterPrefix: prefix))
  }

  /// The first key after all that begin with a prefix.
  package static func key(afterPrefix prefix: [UInt8]) -> [UInt8]? {
    prefix.lastIndex { $0 < .max }.map { Array(prefix[..<$0]) + [prefix[$0] + 1] }
  }
}
