import WitanCrypto

/// Applies changes to a tree of pages in one pass, and hands out each new page when it is complete.
///
/// The keys form a binary trie, which has a fork wherever two keys part. The trie is cut into pages
/// from the bottom up: see `join`. Both depend only on the entries, and so does the root.
struct Builder {
  /// An entry of a page that is being built.
  private struct Item {
    let key: Key
    let payload: ArraySlice<UInt8>
    let isLink: Bool
    var resident: Resident?
    /// The depth of the fork between the previous item and this one.
    var depth = 0
  }

  /// A subtree of the trie: the items from `start` up to the next group.
  private struct Group {
    var start: Int
    var height: Int
    var weight: Int
    /// Whether its only item links to its page. Otherwise the items are the entries of its page.
    var isClosed: Bool
    /// The depth of the fork between the previous group and this one.
    var depth = 0
  }

  private let reader: PageReader
  /// Receives the new pages. Without it, they stay in memory.
  private let output: ((Page) throws -> Void)?
  private var items: [Item] = []
  /// The subtrees left of the path to the last key, with increasing depths.
  private var groups: [Group] = []

  /// Returns the new root.
  static func apply(
    _ changes: Changes, to root: StateMap.Root, reading reader: PageReader,
    output: ((Page) throws -> Void)? = nil
  ) throws -> StateMap.Root {
    var sorted: [StateMap.Change] = []
    changes.append(to: &sorted)
    guard !sorted.isEmpty else { return root }
    var builder = Builder(reader: reader, output: output)
    if let top = try root.read(with: reader) {
      try builder.merge(sorted[...], into: top)
    } else {
      for change in sorted { try builder.add(change) }
    }
    while builder.groups.count > 1 { try builder.join() }
    guard !builder.groups.isEmpty else { return StateMap.Root() }
    try builder.close(0)
    let top = builder.items[0]
    return StateMap.Root(digest: Page.Link(top.payload).digest, resident: top.resident)
  }

  // MARK: Merging

  private mutating func merge(_ changes: ArraySlice<StateMap.Change>, into node: Node) throws {
    let page = node.page
    if page.height == 0, let leaf = Page(page, overwriting: changes) {
      try output?(leaf)
      // It isn't in the store yet, and may have to be joined with a neighbour.
      let resident = Resident(leaf, children: node.resident?.children ?? [])
      return try add(
        link: Item(key: leaf.firstKey, payload: leaf.link[...], isLink: true, resident: resident))
    }
    var next = changes.startIndex
    let keys = page.keys()
    for index in 0..<page.count {
      let item = Self.item(index, keys[index], of: node)
      guard page.height > 0 else {
        var order = 1
        while next < changes.endIndex, order != 0 {
          order = compare(changes[next].key[...], item.key)
          guard order <= 0 else { break }
          try add(changes[next])
          next += 1
        }
        if order != 0 { try add(entry: item) }
        continue
      }
      // Each change goes to the child with which it shares the longest prefix. All other children
      // remain subtrees of the trie, and needn't be read.
      var end = changes.endIndex
      if index + 1 < page.count, next < end {
        let following = keys[index + 1]
        end = bisect(next..<end) {
          let key = changes[$0].key[...]
          return compare(key, following) >= 0
            || forkDepth(key, following) > forkDepth(key, item.key)
        }
      }
      if next < end, let child = try reader.child(index, of: node) {
        try merge(changes[next..<end], into: child)
      } else {
        try add(link: item)
      }
      next = end
    }
    for change in changes[next...] { try add(change) }
  }

  private static func item(_ index: Int, _ key: Key, of node: Node) -> Item {
    Item(
      key: key, payload: node.page.payload(at: index),
      isLink: node.page.isLink(at: index), resident: node.resident?.child(index))
  }

  private mutating func add(_ change: StateMap.Change) throws {
    guard let value = change.value else { return }
    guard value.count > Page.inlineLimit else {
      return try add(entry: Item(key: change.key[...], payload: value[...], isLink: false))
    }
    try add(entry: emit([UInt8(Page.valueHeight)] + value, key: change.key[...], children: []))
  }

  private mutating func add(link item: consuming Item) throws {
    let link = Page.Link(item.payload)
    try add(item, Group(start: 0, height: link.height, weight: link.weight, isClosed: true))
  }

  private mutating func add(entry: consuming Item) throws {
    let weight = Page.weight(key: entry.key.count, payload: entry.payload.count)
    try add(entry, Group(start: 0, height: 0, weight: weight, isClosed: false))
  }

  private mutating func add(_ item: consuming Item, _ group: consuming Group) throws {
    item.depth = items.isEmpty ? -1 : forkDepth(items[items.count - 1].key, item.key)
    group.depth = item.depth
    while groups.count > 1, groups[groups.count - 1].depth > group.depth { try join() }
    group.start = items.count
    items.append(item)
    groups.append(group)
  }

  // MARK: Cutting the trie into pages

  /// Joins the last two groups, which are the two sides of a fork.
  ///
  /// The higher side's page takes in the other side: as entries if it is equally high, otherwise as
  /// one child. If that doesn't fit, both become children of a new, higher page. So do the two
  /// sides of a key's first bit: a proof for one half of the map shows no entry of the other.
  private mutating func join() throws {
    let (left, right) = (groups[groups.count - 2], groups[groups.count - 1])
    var height = max(left.height, right.height)
    var weight =
      (left.height == height ? left.weight : Page.childWeight)
      + (right.height == height ? right.weight : Page.childWeight)
    if weight > Page.capacity || right.depth == 1 {
      height = height + 1
      weight = 2 * Page.childWeight
    }
    try right.height == height ? open(groups.count - 1) : close(groups.count - 1)
    try left.height == height ? open(groups.count - 2) : close(groups.count - 2)
    groups.removeLast()
    groups[groups.count - 1] = Group(
      start: left.start, height: height, weight: weight, isClosed: false, depth: left.depth)
  }

  /// Replaces the link to a group's page by the page's entries.
  private mutating func open(_ index: Int) throws {
    let start = groups[index].start
    guard groups[index].isClosed else { return }
    let link = Page.Link(items[start].payload)
    let node = try reader.read(link.digest, resident: items[start].resident, height: link.height)
    var entries = node.page.keys().enumerated().map { Self.item($0, $1, of: node) }
    for index in entries.indices {
      entries[index].depth =
        index == 0 ? items[start].depth : forkDepth(entries[index - 1].key, entries[index].key)
    }
    items.replaceSubrange(start...start, with: entries)
  }

  /// Replaces the entries of a group by a link to a new page.
  private mutating func close(_ index: Int) throws {
    let group = groups[index]
    guard !group.isClosed else { return }
    let range = group.start..<(index + 1 < groups.count ? groups[index + 1].start : items.count)
    let room = range.reduce(1) { $0 + 4 + items[$1].key.count + items[$1].payload.count }
    let bytes = withUnsafeTemporaryAllocation(byteCount: room, alignment: 1) { buffer in
      buffer[0] = UInt8(truncatingIfNeeded: group.height)
      var count = 1
      func append(_ bytes: UnsafeRawBufferPointer) {
        UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).copyMemory(from: bytes)
        count += bytes.count
      }
      for position in range {
        let before = position > range.lowerBound ? items[position].depth : 0
        let after = position + 1 < range.upperBound ? items[position + 1].depth : 0
        let whole = items[position].key.count
        let length = group.height == 0 ? whole : min(whole, max(before, after) / 9 + 1)
        let size = items[position].isLink ? Page.linkMark : items[position].payload.count
        let shared = min(length, before / 9)
        let header = UInt32(truncatingIfNeeded: shared | (length - shared) << 8 | size << 16)
        withUnsafeBytes(of: header.littleEndian, append)
        items[position].key.withUnsafeBytes { append(.init(rebasing: $0[shared..<length])) }
        items[position].payload.withUnsafeBytes(append)
      }
      return [UInt8](UnsafeRawBufferPointer(rebasing: buffer[..<count]))
    }
    let children = output == nil ? items[range].map(\.resident) : []
    var closed = try emit(bytes, key: items[group.start].key, children: children)
    closed.depth = items[group.start].depth
    items.replaceSubrange(range, with: CollectionOfOne(closed))
  }

  private func emit(_ bytes: [UInt8], key: Key, children: [Resident?]) throws -> Item {
    // Only a forged tree in a proof can lead to an invalid page.
    guard let page = Page(bytes) else { throw StateFault.missing(SHA256.hash(bytes)) }
    try output?(page)
    return Item(
      key: key, payload: page.link[...], isLink: true,
      resident: output == nil ? Resident(page, children: children) : nil)
  }
}
