/// Changes that aren't hashed yet, sorted by key: a B-tree whose copies share unchanged nodes.
struct Changes: Sendable {
  typealias Change = StateMap.Change

  /// A key with its first sixteen bytes as numbers. Most comparisons need only those, and so don't
  /// wait for memory.
  private struct Entry {
    let head: (UInt64, UInt64)
    let change: Change

    init(_ change: Change) {
      var words: (UInt64, UInt64) = (0, 0)
      withUnsafeMutableBytes(of: &words) { head in
        change.key.withUnsafeBytes { head.copyMemory(from: .init(rebasing: $0.prefix(16))) }
      }
      head = (words.0.bigEndian, words.1.bigEndian)
      self.change = change
    }
  }

  private static let order = 32

  /// A leaf has only entries. Otherwise `entries` separate the children: each has the first key of
  /// the next child.
  private var entries: [Entry] = []
  private var children: [Changes] = []

  var isEmpty: Bool { entries.isEmpty }

  /// The number of entries that aren't after this one, and whether the last of them has its key.
  private func search(_ sought: Entry) -> (index: Int, isEqual: Bool) {
    var isEqual = false
    let (high, low) = sought.head
    let index = bisect(0..<entries.count) { index in
      let head = entries[index].head
      guard head.0 == high, head.1 == low else {
        return head.0 == high ? head.1 > low : head.0 > high
      }
      let order = entries[index].change.key.withUnsafeBytes { key in
        sought.change.key.withUnsafeBytes { compare(key, $0) }
      }
      if order == 0 { isEqual = true }
      return order > 0
    }
    return (index, isEqual)
  }

  func change(of key: [UInt8]) -> Change? { isEmpty ? nil : change(of: Entry(Change(key, nil))) }

  private func change(of sought: Entry) -> Change? {
    let (index, isEqual) = search(sought)
    guard children.isEmpty else { return children[index].change(of: sought) }
    return isEqual ? entries[index - 1].change : nil
  }

  /// The change with the smallest key after `key`.
  func first(after key: [UInt8]) -> Change? {
    let index = search(Entry(Change(key, nil))).index
    guard !children.isEmpty else { return index < entries.count ? entries[index].change : nil }
    return children[index].first(after: key)
      ?? (index < entries.count ? children[index + 1].first(after: key) : nil)
  }

  /// The change with the greatest key before `key`, or the last of all.
  func last(before key: [UInt8]?) -> Change? {
    let (count, isEqual) = key.map { search(Entry(Change($0, nil))) } ?? (entries.count, false)
    let index = isEqual ? count - 1 : count
    guard children.isEmpty else { return children[index].last(before: key) }
    return index > 0 ? entries[index - 1].change : nil
  }

  mutating func set(_ change: Change) {
    guard let (separator, right) = insert(Entry(change)) else { return }
    self = Changes(entries: [separator], children: [self, right])
  }

  /// Returns the upper half of this node if it had to be split.
  private mutating func insert(_ entry: Entry) -> (Entry, Changes)? {
    let (index, isEqual) = search(entry)
    if !children.isEmpty {
      guard let (separator, right) = children[index].insert(entry) else { return nil }
      entries.insert(separator, at: index)
      children.insert(right, at: index + 1)
    } else if isEqual {
      entries[index - 1] = entry
    } else {
      entries.insert(entry, at: index)
    }
    guard entries.count == Self.order else { return nil }
    let half = Self.order / 2
    let separator = Entry(Change(entries[half].change.key, nil))
    let kept = children.isEmpty ? half : half + 1
    let right = Changes(entries: Array(entries[kept...]), children: Array(children.dropFirst(kept)))
    entries.removeLast(half)
    children.removeLast(right.children.count)
    return (separator, right)
  }

  func append(to all: inout [Change]) {
    if children.isEmpty { all += entries.lazy.map(\.change) }
    for child in children { child.append(to: &all) }
  }
}
