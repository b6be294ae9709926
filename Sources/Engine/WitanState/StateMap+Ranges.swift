extension StateMap {
  /// Visits a range of entries in the order of their keys, as they were when it was created. It
  /// reads only the pages that it needs.
  public struct Cursor: Sendable {
    fileprivate let map: StateMap
    fileprivate let start: [UInt8]
    fileprivate let end: [UInt8]?
    /// The pages above the next hashed entry, each with the index to continue at.
    private var path: [(node: Node, keys: [Key], index: Int)] = []
    private var last: [UInt8]?
    /// The last key of the previous leaf.
    private var passed: Key?

    fileprivate init(_ map: StateMap, start: [UInt8], end: [UInt8]?) {
      self.map = map
      self.start = start
      self.end = end
    }

    public mutating func next() throws(StateFault) -> (key: [UInt8], value: [UInt8])? {
      guard let key = try nextKey() else { return nil }
      if let value = map.change(of: key)?.value { return (key, value) }
      guard let (leaf, _, index) = path.last else { return nil }
      return (key, try map.reader.value(index, of: leaf))
    }

    /// Like ``next()``, without reading the value.
    public mutating func nextKey() throws(StateFault) -> [UInt8]? {
      if last == nil, let top = try map.base.read(with: map.reader) { try enter(top) }
      while true {
        var key = try nextHashedKey()
        for layer in map.layers {
          let change =
            (last == nil ? layer.change(of: start) : nil) ?? layer.first(after: last ?? start)
          if let changed = change?.key[...], key.map({ compare(changed, $0) < 0 }) ?? true {
            key = changed
          }
        }
        guard let key = key.map(Array.init), isBeforeEnd(key[...]) else { return nil }
        last = key
        guard let change = map.change(of: key), change.value == nil else { return key }
      }
    }

    private func isBeforeEnd(_ key: Key) -> Bool { end.map { compare(key, $0[...]) < 0 } ?? true }

    private mutating func enter(_ node: Node) throws(StateFault) {
      let keys = node.page.keys()
      if node.page.height == 0 {
        // A forged tree could otherwise lead to the same leaves without end.
        guard passed.map({ compare($0, keys[0]) < 0 }) ?? true else {
          throw .missing(node.page.digest)
        }
        passed = keys.last
      }
      path.append((node, keys, max(0, node.page.find(start[...]).index)))
    }

    /// Moves to the first hashed entry in the range that wasn't visited.
    private mutating func nextHashedKey() throws(StateFault) -> Key? {
      while let (node, keys, index) = path.last {
        guard index < node.page.count else {
          path.removeLast()
          continue
        }
        let key = keys[index]
        guard isBeforeEnd(key) else { return nil }
        if node.page.height == 0 {
          if compare(key, (last ?? start)[...]) >= (last == nil ? 0 : 1) { return key }
          path[path.count - 1].index += 1
        } else if let child = try map.reader.child(index, of: node) {
          path[path.count - 1].index += 1
          try enter(child)
        }
      }
      return nil
    }
  }

  /// The entries from `start` up to, but without, `end`.
  public func entries(from start: [UInt8] = [], below end: [UInt8]? = nil) -> Cursor {
    Cursor(self, start: start, end: end)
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
