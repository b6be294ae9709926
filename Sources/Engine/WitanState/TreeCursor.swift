/// The keys from `start` up to, but without, `end`, in either order.
struct KeyRange: Sendable {
  var start: [UInt8] = []
  var end: [UInt8]?
  var isDescending = false

  /// Compares two keys in the direction of this range. The result is negative if `a` is visited
  /// before `b`.
  func order(_ a: [UInt8], _ b: [UInt8]) -> Int { isDescending ? compare(b, a) : compare(a, b) }

  /// Whether a cursor has left the range when it comes to this key.
  func isBeyond(_ key: [UInt8]) -> Bool {
    isDescending ? compare(key, start) < 0 : end.map { compare(key, $0) >= 0 } ?? false
  }
}

/// Visits a range of one tree, and reads only the pages that it needs.
private struct SingleTreeCursor: Sendable {
  private let range: KeyRange
  private let reader: PageReader
  /// The pages from the top of the tree down to the present leaf, each with the index of the entry
  /// at which the cursor stands in it.
  private(set) var path: [(node: Node, index: Int)] = []
  private(set) var key: [UInt8] = []
  private(set) var hasEntry = false

  /// Creates a cursor at the first entry of the range. It descends to the position just before the
  /// range, in the direction of travel, and advances once from there.
  init(_ range: KeyRange, under top: Node, reading reader: PageReader) throws(StateError) {
    self.range = range
    self.reader = reader
    path.reserveCapacity(6)
    var next: Node? = top
    while let node = next {
      let bound = range.isDescending ? range.end : range.start
      let (found, isEqual) = bound.map { node.page.find($0) } ?? (node.page.count - 1, false)
      let before = isEqual ? found - 1 : found
      guard node.page.height > 0 else {
        path.append((node, range.isDescending ? before + 1 : before))
        break
      }
      let index = range.isDescending ? before : found
      path.append((node, index))
      next = index < 0 ? nil : try reader.child(index, of: node)
    }
    try advance()
  }

  mutating func advance() throws(StateError) {
    let depth = path.count - 1
    if hasEntry, !range.isDescending, path[depth].index + 1 < path[depth].node.page.count {
      path[depth].index += 1
      path[depth].node.page.advance(&key, to: path[depth].index)
      hasEntry = !range.isBeyond(key)
      return
    }
    let previous = exchange(&hasEntry, with: false) ? key : nil
    while let (node, passed) = path.popLast() {
      let index = passed + (range.isDescending ? -1 : 1)
      guard index >= 0, index < node.page.count else { continue }
      path.append((node, index))
      guard node.page.height > 0 else {
        key = node.page.key(at: index)
        // Keys must advance strictly. A forged tree could otherwise lead to the same leaves
        // practically without end.
        if let previous, range.order(previous, key) >= 0 { throw .missing(node.page.digest) }
        hasEntry = !range.isBeyond(key)
        return
      }
      // Stop without reading a child that lies outside the range. Each page that is read becomes a
      // part of a proof, and pages outside the range may be private.
      guard mayReachRange(child: index, of: node.page),
        let child = try reader.child(index, of: node)
      else { return }
      path.append((child, range.isDescending ? child.page.count : -1))
    }
  }

  private func mayReachRange(child index: Int, of page: Page) -> Bool {
    guard range.isDescending else { return !range.isBeyond(page.key(at: index)) }
    return index + 1 == page.count || compare(page.key(at: index + 1), range.start) > 0
  }
}

/// Visits a range of several trees in one merged order. If several trees have the same key, the
/// entry of the first of those trees counts.
struct TreeCursor: Sendable {
  private let range: KeyRange
  private var cursors: [SingleTreeCursor] = []
  /// The indices of the cursors that are at the present key.
  private var present: [Int] = []

  init(_ range: KeyRange, under tops: [Node], reading reader: PageReader) throws(StateError) {
    self.range = range
    for top in tops { cursors.append(try SingleTreeCursor(range, under: top, reading: reader)) }
    findNextKey()
  }

  /// The present key, or nil at the end of the range.
  var key: [UInt8]? { present.first.map { cursors[$0].key } }
  var entry: (node: Node, index: Int)? { present.first.flatMap { cursors[$0].path.last } }

  mutating func advance() throws(StateError) {
    for index in present { try cursors[index].advance() }
    findNextKey()
  }

  private mutating func findNextKey() {
    present.removeAll(keepingCapacity: true)
    for index in cursors.indices where cursors[index].hasEntry {
      let order = present.isEmpty ? 0 : range.order(cursors[index].key, cursors[present[0]].key)
      if order < 0 { present.removeAll(keepingCapacity: true) }
      if order <= 0 { present.append(index) }
    }
  }

  /// Appends the present entry to `list`, advances the cursor, and returns the entry's weight
  /// (roughly its size in a leaf).
  mutating func moveEntry(to list: inout EditList) throws(StateError) -> Int {
    guard let (leaf, index) = entry else { return 0 }
    let kind: EditList.Kind =
      leaf.page.isLink(at: index) ? .link(leaf.resident?.child(index)) : .value
    let weight = key?.withUnsafeBytes { key in
      leaf.page.withPayload(at: index) { payload in
        list.append(kind, key: key, payload: payload)
        return Page.weight(key: key.count, payload: payload.count)
      }
    }
    try advance()
    return weight ?? 0
  }
}
