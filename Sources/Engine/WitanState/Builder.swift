import WitanCrypto

/// Applies changes to a tree of pages in one pass, and hands out each new page when it is complete.
///
/// The keys form a binary trie, which has a *fork* wherever two keys first differ. The trie is cut
/// into pages from the bottom up: see `join`. The trie and the cuts depend only on the entries, not
/// on the order of earlier changes, and so does the root digest.
struct Builder {
  /// An entry of a page that is being built. `key` and `payload` are ranges of `scratch`.
  private struct Item {
    var key: Range<Int>
    var payload: Range<Int>
    let isLink: Bool
    /// The index in `residents` of the linked page, if that page is held in memory.
    var resident: Int?
    /// The position in the key at which this item first differs from the previous one: see
    /// `forkDepth`.
    var depth = 0
  }

  /// A subtree of the trie of keys. It consists of the items from `start` up to the next group's
  /// `start`.
  private struct Group {
    var start: Int
    var height: Int
    var weight: Int
    /// Whether the group's page is already built, so that its only item is a link to that page.
    /// Otherwise its items are the entries of a page that is still to be built.
    var isClosed: Bool
    /// The position in the key at which this group first differs from the previous one: see
    /// `forkDepth`.
    var depth = 0
  }

  private static let scratchBytes = 64 << 10

  let reader: PageReader
  /// Receives each new page. If this is nil, the new pages stay in memory as `Resident`s.
  private let output: ((Page) throws -> Void)?
  /// Whether new links to leaves get a `KeyFilter`, a Bloom filter of the leaf's keys.
  var addsFilters = false
  /// The change in the tree's weight (roughly the bytes of its entries): the weight of the added
  /// entries, less that of the replaced and deleted ones.
  private(set) var growth = 0

  private var items: [Item] = []
  /// The subtrees that still have to be joined. They lie left of the trie's path to the last added
  /// key, and their depths increase.
  private var groups: [Group] = []
  private var scratch: [UInt8] = []
  private var residents: [Resident] = []
  /// When `scratch` exceeds this size, it is compacted to drop the bytes of finished pages.
  private var scratchLimit = Self.scratchBytes

  /// Creates an empty builder. A builder makes only one tree, so use a fresh copy for each tree.
  init(reading reader: PageReader, output: ((Page) throws -> Void)? = nil) {
    self.reader = reader
    self.output = output
  }

  /// Builds the remaining pages, and returns the root of the tree with everything that was added.
  mutating func finish() throws -> StateMap.Root {
    while groups.count > 1 { try join() }
    guard !groups.isEmpty else { return StateMap.Root() }
    try close(0)
    return StateMap.Root(digest: link(of: items[0]).digest, resident: resident(of: items[0]))
  }

  // MARK: Merging

  /// Adds the entries of the tree under `root`, with `edits` applied to them.
  mutating func add(_ root: StateMap.Root, applying edits: EditList) throws {
    if let top = try root.read(with: reader) {
      try merge(edits.indices, of: edits, into: top)
    } else {
      for index in edits.indices { try add(index, of: edits) }
    }
  }

  private mutating func merge(_ range: Range<Int>, of edits: EditList, into node: Node) throws {
    let page = node.page
    guard page.height > 0 else { return try merge(range, of: edits, intoLeaf: node) }
    var next = range.lowerBound
    var following = page.key(at: 0)
    try page.forEachEntry { index, key, payload, _ in
      // Find the edits that belong to this child: each edit goes to the child with which its key
      // shares the longest prefix. A child without edits remains a whole subtree of the trie, so
      // its link is reused without reading it.
      var end = range.upperBound
      if index + 1 < page.count, next < end {
        page.advance(&following, to: index + 1)
        end = following.withUnsafeBytes { following in
          bisect(next..<range.upperBound) {
            edits.withEdit(at: $0) { _, edited, _ in
              compare(edited, following) >= 0
                || forkDepth(edited, following) > forkDepth(edited, key)
            }
          }
        }
      }
      if next < end, let child = try reader.child(index, of: node) {
        try merge(next..<end, of: edits, into: child)
      } else {
        try add(subtree: item(key, payload, isLink: true, node.resident?.child(index)))
      }
      next = end
    }
  }

  private mutating func merge(_ range: Range<Int>, of edits: EditList, intoLeaf node: Node) throws {
    if let leaf = Page(node.page, overwriting: range, of: edits) {
      try output?(leaf)
      // Keep the new leaf in memory, because it may have to be read again to be joined with a
      // neighbour.
      let resident = Resident(leaf, children: node.resident?.children ?? [])
      return try add(
        subtree: item(linkTo: leaf, key: leaf.firstKey.withUnsafeBytes { keep($0) }, resident))
    }
    var next = range.lowerBound
    try node.page.forEachEntry { index, key, payload, isLink in
      var order = 1
      while next < range.upperBound, order != 0 {
        order = edits.withEdit(at: next) { _, edited, _ in compare(edited, key) }
        guard order <= 0 else { break }
        try add(next, of: edits)
        next += 1
      }
      if order == 0 {
        growth -= Page.weight(key: key.count, payload: payload.count)
      } else {
        try add(entry: item(key, payload, isLink: isLink, node.resident?.child(index)))
      }
    }
    for index in next..<range.upperBound { try add(index, of: edits) }
  }

  private mutating func add(_ index: Int, of edits: EditList) throws {
    try edits.withEdit(at: index) { kind, key, payload in
      let entry: Item
      switch kind {
      case .deletion: return
      case .link(let resident): entry = item(key, payload, isLink: true, resident)
      case .value where payload.count > Page.inlineLimit:
        entry = try emit([UInt8(Page.valueHeight)] + payload, key: keep(key), children: [])
      case .value: entry = item(key, payload, isLink: false, nil)
      }
      growth += Page.weight(key: key.count, payload: entry.payload.count)
      try add(entry: entry)
    }
  }

  /// Adds a part of the tree under `node`: the entries below `boundary` if `keepingLower` is set,
  /// and otherwise the entries from `boundary` on. Descends only along the path to `boundary`.
  mutating func add(_ node: Node, cutAt boundary: [UInt8], keepingLower: Bool) throws {
    let (found, isEqual) = node.page.find(boundary)
    try node.page.forEachEntry { index, key, payload, isLink in
      if index == found, node.page.height > 0, let child = try reader.child(index, of: node) {
        return try add(child, cutAt: boundary, keepingLower: keepingLower)
      }
      let isLower = index < found || index == found && !isEqual
      guard isLower == keepingLower else { return }
      let kept = item(key, payload, isLink: isLink, node.resident?.child(index))
      try node.page.height > 0 ? add(subtree: kept) : add(entry: kept)
    }
  }

  // MARK: Items

  private mutating func keep(_ bytes: UnsafeRawBufferPointer) -> Range<Int> {
    scratch.append(contentsOf: bytes)
    return scratch.count - bytes.count..<scratch.count
  }

  private mutating func keep(_ resident: Resident?) -> Int? {
    guard let resident else { return nil }
    residents.append(resident)
    return residents.count - 1
  }

  private mutating func item(
    _ key: UnsafeRawBufferPointer, _ payload: UnsafeRawBufferPointer, isLink: Bool,
    _ resident: Resident?
  ) -> Item {
    Item(key: keep(key), payload: keep(payload), isLink: isLink, resident: keep(resident))
  }

  private mutating func item(linkTo page: Page, key: Range<Int>, _ resident: Resident?) -> Item {
    let start = scratch.count
    scratch += page.link
    if addsFilters, page.height == 0 { scratch += KeyFilter.bytes(of: page) }
    return Item(key: key, payload: start..<scratch.count, isLink: true, resident: keep(resident))
  }

  private func link(of item: Item) -> Page.Link {
    scratch.withUnsafeBytes { Page.Link($0.part(item.payload)) }
  }

  private func resident(of item: Item) -> Resident? { item.resident.map { residents[$0] } }

  private func depth(between a: Item, and b: Item) -> Int {
    scratch.withUnsafeBytes { forkDepth($0.part(a.key), $0.part(b.key)) }
  }

  private mutating func compactScratch() {
    let formerResidents = exchange(&residents, with: [])
    exchange(&scratch, with: []).withUnsafeBytes { former in
      scratch.reserveCapacity(former.count + Page.capacity)
      for (index, item) in items.enumerated() {
        items[index].key = keep(former.part(item.key))
        items[index].payload = keep(former.part(item.payload))
        items[index].resident = keep(item.resident.map { formerResidents[$0] })
      }
    }
    scratchLimit = 2 * scratch.count + Self.scratchBytes
  }

  private mutating func add(subtree item: Item) throws {
    let link = link(of: item)
    try add(item, Group(start: 0, height: link.height, weight: link.weight, isClosed: true))
  }

  private mutating func add(entry: Item) throws {
    let weight = Page.weight(key: entry.key.count, payload: entry.payload.count)
    try add(entry, Group(start: 0, height: 0, weight: weight, isClosed: false))
  }

  private mutating func add(_ item: consuming Item, _ group: consuming Group) throws {
    item.depth = items.isEmpty ? -1 : depth(between: items[items.count - 1], and: item)
    group.depth = item.depth
    while groups.count > 1, groups[groups.count - 1].depth > group.depth { try join() }
    group.start = items.count
    items.append(item)
    groups.append(group)
    if scratch.count > scratchLimit { compactScratch() }
  }

  // MARK: Cutting the trie into pages

  /// Joins the last two groups, which are the two sides of a fork in the trie of keys.
  ///
  /// The page of the higher group takes in the other group: as entries if both are equally high,
  /// otherwise as one child. If that doesn't fit, both groups become children of a new, higher
  /// page. Groups whose keys differ in the first bit are always kept apart in this way, so that a
  /// proof for one half of the map (the public tables) reveals no entry of the other.
  private mutating func join() throws {
    let (left, right) = (groups[groups.count - 2], groups[groups.count - 1])
    var height = max(left.height, right.height)
    var weight =
      (left.height == height ? left.weight : Page.childWeight)
      + (right.height == height ? right.weight : Page.childWeight)
    let areHalves = right.depth <= 1
    if weight > Page.capacity || areHalves {
      height += 1
      weight = 2 * Page.childWeight
    }
    try right.height == height ? open(groups.count - 1) : close(groups.count - 1)
    try left.height == height ? open(groups.count - 2) : close(groups.count - 2)
    // Erase the weights in the links to the two halves of the map. The weight of a small half would
    // reveal the exact size of its entries to anyone with a proof for the other half, and no later
    // join needs it.
    if areHalves {
      for item in items.suffix(2) {
        for offset in Page.Link.weightBytes { scratch[item.payload.lowerBound + offset] = 0 }
      }
    }
    groups.removeLast()
    groups[groups.count - 1] = Group(
      start: left.start, height: height, weight: weight, isClosed: false, depth: left.depth)
  }

  /// If a group is only a link to its page, reads that page and replaces the link by the page's
  /// entries.
  private mutating func open(_ index: Int) throws {
    let start = groups[index].start
    guard groups[index].isClosed else { return }
    let link = link(of: items[start])
    let node = try reader.read(
      link.digest, resident: resident(of: items[start]), height: link.height)
    var entries: [Item] = []
    node.page.forEachEntry { index, key, payload, isLink in
      var entry = item(key, payload, isLink: isLink, node.resident?.child(index))
      entry.depth = entries.last.map { depth(between: $0, and: entry) } ?? items[start].depth
      entries.append(entry)
    }
    items.replaceSubrange(start...start, with: entries)
  }

  /// Builds a page from the entries of a group, and replaces the entries by a link to that page.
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
        let shared = min(length, before / 9)
        let item = items[position]
        let header = Page.header(
          shared: shared, rest: length - shared, payload: item.payload.count, isLink: item.isLink)
        withUnsafeBytes(of: header, append)
        scratch.withUnsafeBytes {
          append($0.part(item.key).part(shared..<length))
          append($0.part(item.payload))
        }
      }
      return [UInt8](UnsafeRawBufferPointer(rebasing: buffer[..<count]))
    }
    let children = output == nil ? items[range].map { resident(of: $0) } : []
    var closed = try emit(bytes, key: items[group.start].key, children: children)
    closed.depth = items[group.start].depth
    items.replaceSubrange(range, with: CollectionOfOne(closed))
  }

  private mutating func emit(
    _ bytes: [UInt8], key: Range<Int>, children: [Resident?]
  ) throws -> Item {
    let node = try page(bytes, children: children)
    return item(linkTo: node.page, key: key, node.resident)
  }

  /// Creates a page from its bytes, and passes it to `output`. Without `output`, the returned node
  /// keeps the page in memory.
  func page(_ bytes: [UInt8], children: [Resident?]) throws -> Node {
    // The builder produces invalid bytes only if its input was a forged tree from a proof.
    guard let page = Page(bytes) else { throw StateError.missing(SHA256.hash(bytes)) }
    try output?(page)
    return Node(page: page, resident: output == nil ? Resident(page, children: children) : nil)
  }
}
