import WitanCrypto

/// The keys with the same first bit. The halves share no page, so a proof for one shows no entry of
/// the other.
enum Half: UInt8, CaseIterable {
  case lower = 0
  case upper = 0x80

  init(firstByte: UInt8?) { self = firstByte ?? 0 < Self.upper.rawValue ? .lower : .upper }

  func overlaps(_ range: KeyRange) -> Bool {
    self == .lower
      ? Half(firstByte: range.start.first) == .lower
      : range.end.map { compare($0, [rawValue]) > 0 } ?? true
  }
}

/// The trees of one half of a state, newest first. The last one is the *base*, and the others are
/// *deltas*. A key has the value in the newest tree that contains it.
///
/// In a large tree, nearly every write replaces a whole leaf. So a checkpoint with many writes
/// stores them as a delta, whose leaves are full. Deltas are merged into an older tree when they can
/// change many entries in each of its leaves.
///
/// A merge *drains* some adjacent deltas into the next tree: each checkpoint moves their first
/// entries there, until they, or the leaves that they replace, are in proportion to its own writes.
/// Its work is therefore bounded, and all replicas have the same pages after each checkpoint.
///
/// A deletion removes its key from all trees at once. With markers for deleted keys, a range could
/// need any number of pages to find one entry.
///
/// ```
/// root   0xFE, and a link to the stack of each half that has entries   key: first byte of the half
/// stack  0xFD, and a link to each tree                                 key: index:1 draining:1 weight:8 long:8
/// ```
struct Stack {
  private struct Tree {
    var root = StateMap.Root()
    /// The weight of its entries. It has no meaning while the tree drains.
    var weight = 0
    var isDraining = false
  }

  /// The new values among some changes.
  struct Writes {
    private(set) var count = 0
    private(set) var weight = 0
    /// The size of the values that have pages of their own.
    private(set) var longBytes = 0

    init(in changes: Changes, of half: Half? = nil) {
      changes.visit(half) { record in
        guard let size = record.value?.count else { return }
        let isLong = size > Page.inlineLimit
        count += 1
        weight += Page.weight(key: record.key.count, payload: isLong ? Page.Link.size : size)
        if isLong { longBytes += size }
      }
    }

    var bytes: Int { weight + longBytes }

    /// Whether a new delta is cheaper than changing a tree of this weight.
    func deserveDelta(
      above treeWeight: @autoclosure () throws -> Int, threshold: Int
    ) rethrows -> Bool {
      try count > threshold && treeWeight() > 2 * bytes
    }
  }

  /// The weights that one checkpoint may spend on a merge.
  private struct Pace {
    var entries: Int
    /// Those of the next tree. Each tiny entry may replace a whole leaf.
    var leaves: Int
  }

  /// The maximum number of trees, which bounds the cost of a read and the size of a proof.
  static let limit = 12
  /// The number of levels in all trees from which no delta is added. Chosen keys could make each tree
  /// very high.
  private static let levelLimit = 40

  private static let keySize = 18

  private let builder: Builder
  private var trees: [Tree] = []
  /// The size of the long values that were written since the last merge into the base began. They
  /// count towards the next one: otherwise replaced values could take a thousand times the space of
  /// the entries.
  private var longBytes = 0

  private var reader: PageReader { builder.reader }

  // MARK: Pages

  /// A half of a state, with or without deltas.
  init(_ half: Half, under root: Node, builder: Builder) throws {
    self.builder = builder
    guard root.page.height == Page.halvesHeight else {
      var cutter = builder
      try cutter.add(root, cutAt: [Half.upper.rawValue], keepingLower: half == .lower)
      let base = try cutter.finish()
      guard let top = try base.read(with: reader) else { return }
      trees = [Tree(root: base, weight: try Self.weight(under: top, reading: reader))]
      return
    }
    guard let stack = try reader.stack(of: half, under: root) else { return }
    try stack.page.forEachEntry { index, key, payload, isLink in
      guard isLink, key.count == Self.keySize else { throw StateFault.missing(stack.page.digest) }
      // The limit keeps sums of forged numbers from overflowing.
      func number(at offset: Int) -> Int {
        Int(min(key.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian, 1 << 48))
      }
      let top = StateMap.Root(
        digest: Page.Link(payload).digest, resident: stack.resident?.child(index))
      trees.append(Tree(root: top, weight: number(at: 2), isDraining: key[1] != 0))
      longBytes += number(at: 10)
    }
  }

  /// The weight of a tree's entries. Reads no leaves.
  static func weight(under top: Node, reading reader: PageReader) throws -> Int {
    var visited: Set<Digest> = []
    func weight(under node: Node) throws -> Int {
      // A forged tree could lead to the same pages without end.
      guard visited.insert(node.page.digest).inserted else {
        throw StateFault.missing(node.page.digest)
      }
      return try node.page.links.enumerated().reduce(0) { sum, entry in
        guard entry.element.height > 0, let child = try reader.child(entry.offset, of: node) else {
          return sum + entry.element.weight
        }
        return try sum + weight(under: child)
      }
    }
    return top.page.height > 0 ? try weight(under: top) : top.page.weight
  }

  /// The stack's own page, or nil if it has no entries.
  func finish() throws -> Node? {
    let children = try trees.enumerated().compactMap { index, tree in
      var key: [UInt8] = [UInt8(index), tree.isDraining ? 1 : 0]
      for number in [tree.weight, index == trees.count - 1 ? longBytes : 0] {
        withUnsafeBytes(of: UInt64(clamping: number).littleEndian) { key += $0 }
      }
      return try tree.root.read(with: reader).map { (key: key, node: $0) }
    }
    return try builder.page(height: Page.stackHeight, above: children)
  }

  // MARK: Changes

  /// Without a threshold, no delta is added and nothing is merged.
  mutating func apply(_ changes: Changes, of half: Half, deltaThreshold: Int?) throws {
    let writes = Writes(in: changes, of: half)
    if try trees.isEmpty
      || deltaThreshold.map({ try needsDelta(for: writes, threshold: $0) }) == true
    {
      trees.insert(Tree(), at: 0)
    }
    try changes.visitLists(half) { edits in
      try apply(edits, toTreeAt: 0)
      for index in trees.indices.dropFirst() {
        try apply(deletions(among: edits, in: trees[index]), toTreeAt: index)
      }
    }
    try removeEmptyTrees()
    longBytes = trees.count > 1 ? longBytes + writes.longBytes : 0
    guard let deltaThreshold else { return }
    beginMerges()
    // Merges outrun the writes, and continue slowly without any. The base has twice the weight of
    // the deltas that drain into it, so the leaves limit only a merge whose keys are spread unevenly.
    let least = 16 * deltaThreshold + 1
    try continueMerges(
      at: Pace(
        entries: writes.weight * 3 / 2 + writes.longBytes / 32 + least,
        leaves: 4 * (writes.bytes + least)))
  }

  private func needsDelta(for writes: Writes, threshold: Int) throws -> Bool {
    let levels = try trees.reduce(0) { try $0 + 1 + ($1.root.read(with: reader)?.page.height ?? 0) }
    return trees.count < Self.limit && levels < Self.levelLimit
      && (trees[0].isDraining || writes.deserveDelta(above: trees[0].weight, threshold: threshold))
  }

  private func builder(forTreeAt index: Int) -> Builder {
    var own = builder
    own.addsFilters = index < trees.count - 1
    return own
  }

  private mutating func apply(_ edits: EditList, toTreeAt index: Int) throws {
    guard !edits.isEmpty else { return }
    var builder = builder(forTreeAt: index)
    try builder.add(trees[index].root, applying: edits)
    trees[index].root = try builder.finish()
    trees[index].weight += builder.growth
  }

  /// The deletions of keys that a tree contains.
  private func deletions(among edits: EditList, in tree: Tree) throws -> EditList {
    var deletions = EditList()
    guard let top = try tree.root.read(with: reader) else { return deletions }
    for index in edits.indices {
      try edits.withEdit(at: index) { kind, key, payload in
        guard case .deletion = kind, try reader.find(key, KeyFilter(for: key), under: top) != nil
        else { return }
        deletions.append(kind, key: key, payload: payload)
      }
    }
    return deletions
  }

  /// An empty tree that others drain into gives its place to the oldest of them.
  private mutating func removeEmptyTrees() throws {
    for index in trees.indices.reversed() where trees[index].root.digest == .zero {
      guard !trees.remove(at: index).isDraining, index > 0, trees[index - 1].isDraining else {
        continue
      }
      let top = try trees[index - 1].root.read(with: reader)
      trees[index - 1].weight = try top.map { try Self.weight(under: $0, reading: reader) } ?? 0
      trees[index - 1].isDraining = false
    }
  }

  // MARK: Merges

  /// Whether a tree takes part in no merge.
  private func isIdle(_ index: Int) -> Bool {
    !trees[index].isDraining && (index == 0 || !trees[index - 1].isDraining)
  }

  /// The idle deltas just above a tree drain into it when they have half the weight of the base, or
  /// two and a half times that of a delta. About four deltas of one size thus become one.
  private mutating func beginMerges() {
    for target in trees.indices.reversed() where isIdle(target) {
      let sources = Array((0..<target).reversed().prefix(while: isIdle))
      let weight = sources.reduce(0) { $0 + trees[$1].weight }
      let isBase = target == trees.count - 1
      let isDue =
        isBase
        ? 2 * (weight + longBytes) >= trees[target].weight : 2 * weight >= 5 * trees[target].weight
      guard isDue, !sources.isEmpty else { continue }
      for source in sources { trees[source].isDraining = true }
      if isBase { longBytes = 0 }
    }
  }

  private mutating func continueMerges(at pace: Pace) throws {
    var first = 0
    for target in trees.indices where !trees[target].isDraining {
      if first < target { try drain(first..<target, at: pace) }
      first = target + 1
    }
    try removeEmptyTrees()
  }

  /// Moves the first entries of some deltas into the next tree.
  private mutating func drain(_ sources: Range<Int>, at pace: Pace) throws {
    let tops = try trees[sources].compactMap { try $0.root.read(with: reader) }
    var cursor = try TreeCursor(KeyRange(), under: tops, reading: reader)
    let target = try trees[sources.upperBound].root.read(with: reader)
    var left = pace
    var edits = EditList()
    // The first key beyond the leaves that are counted.
    var nextLeaf: [UInt8]? = []
    while left.entries > 0, cursor.key != nil {
      if let target, let key = cursor.key, let start = nextLeaf, compare(key, start) >= 0 {
        guard left.leaves > 0 else { break }
        let leaf = try leaf(for: key, under: target)
        left.leaves -= leaf.weight
        nextLeaf = leaf.end
      }
      left.entries -= try cursor.moveEntry(to: &edits)
      if edits.isFull {
        try apply(exchange(&edits, with: EditList()), toTreeAt: sources.upperBound)
      }
    }
    try apply(edits, toTreeAt: sources.upperBound)
    for (index, top) in zip(sources, tops) {
      var rest = builder(forTreeAt: index)
      if let boundary = cursor.key { try rest.add(top, cutAt: boundary, keepingLower: false) }
      trees[index].root = try rest.finish()
    }
  }

  /// The weight of the leaf to which a key belongs, and the key at which the next leaf begins.
  /// Reads no leaves.
  private func leaf(for key: [UInt8], under node: Node) throws -> (weight: Int, end: [UInt8]?) {
    let page = node.page
    guard page.height > 0 else { return (page.weight, nil) }
    let index = max(0, page.find(key).index)
    let end = index + 1 < page.count ? page.key(at: index + 1) : nil
    let link = page.withPayload(at: index) { Page.Link($0) }
    guard link.height > 0, let child = try reader.child(index, of: node) else {
      return (link.weight, end)
    }
    let inner = try leaf(for: key, under: child)
    return (inner.weight, inner.end ?? end)
  }
}

extension Builder {
  /// Returns the root of a state after changes. A single tree gets its first delta only when that
  /// pays.
  func apply(
    _ changes: Changes, to root: StateMap.Root, deltaThreshold: Int?
  ) throws -> StateMap.Root {
    guard !changes.isEmpty || deltaThreshold != nil else { return root }
    guard let top = try root.read(with: reader),
      try usesStacks(for: changes, under: top, deltaThreshold)
    else {
      var root = root
      try changes.visitLists { edits in
        var builder = self
        try builder.add(root, applying: edits)
        root = try builder.finish()
      }
      return root
    }
    let halves = try Half.allCases.compactMap { half in
      var stack = try Stack(half, under: top, builder: self)
      try stack.apply(changes, of: half, deltaThreshold: deltaThreshold)
      return try stack.finish().map { (key: [half.rawValue], node: $0) }
    }
    let node = try page(height: Page.halvesHeight, above: halves)
    return StateMap.Root(digest: node?.page.digest ?? .zero, resident: node?.resident)
  }

  private func usesStacks(
    for changes: Changes, under top: Node, _ deltaThreshold: Int?
  ) throws -> Bool {
    if top.page.height == Page.halvesHeight { return true }
    guard let deltaThreshold else { return false }
    return try Stack.Writes(in: changes).deserveDelta(
      above: Stack.weight(under: top, reading: reader), threshold: deltaThreshold)
  }

  /// A page of links whose keys differ in their first bytes, or nil without any.
  fileprivate func page(height: Int, above children: [(key: [UInt8], node: Node)]) throws -> Node? {
    var bytes = [UInt8(height)]
    for (key, node) in children {
      let header = Page.header(shared: 0, rest: key.count, payload: Page.Link.size, isLink: true)
      withUnsafeBytes(of: header) { bytes += $0 }
      bytes += key + node.page.link
    }
    return children.isEmpty ? nil : try page(bytes, children: children.map(\.node.resident))
  }
}
