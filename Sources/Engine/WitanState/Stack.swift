import WitanCrypto

/// One half of all keys: those with the same first bit. Public tables are in the lower half, and
/// private tables in the upper. The halves share no leaf, so a proof for one reveals no entry of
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
/// stores them as a delta, whose leaves are full. Deltas are merged into an older tree when they
/// can change many entries in each of its leaves.
///
/// A merge *drains* some adjacent deltas into the next older tree. Each checkpoint moves their
/// entries with the lowest keys there, until the moved entries, or the leaves that they replace,
/// are in proportion to the checkpoint's own writes. The work of a checkpoint is therefore bounded,
/// and all replicas have the same pages after each checkpoint.
///
/// A deletion removes its key from all trees at once, rather than leaving a tombstone. With
/// tombstones, a read of a range could need any number of pages to find one entry.
///
/// ```
/// root   0xFE, and a link to the stack of each half that has entries   key: first byte of the half
/// stack  0xFD, and a link to each tree                                 key: index:1 draining:1 weight:8 long:8
/// ```
struct Stack {
  private struct Tree {
    var root = StateMap.Root()
    /// The total weight (roughly the bytes) of the tree's entries. It isn't kept up to date while
    /// the tree drains into an older one.
    var weight = 0
    var isDraining = false
  }

  /// The number and size of the values that some changes write. Deletions aren't counted.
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

    /// Whether storing these writes as a new, separate tree (a delta) is cheaper than applying them
    /// to a tree of the given weight. That needs more than `threshold` writes, and a tree of more
    /// than twice their size.
    func deserveDelta(
      above treeWeight: @autoclosure () throws -> Int, threshold: Int
    ) rethrows -> Bool {
      try count > threshold && treeWeight() > 2 * bytes
    }
  }

  /// The limits for the work that one checkpoint spends on a merge, as weights (roughly bytes).
  /// `entries` limits the entries that are moved.
  private struct Pace {
    var entries: Int
    /// The limit for the leaves that are rewritten in the receiving tree. It is needed besides
    /// `entries`, because each tiny entry may replace a whole leaf.
    var leaves: Int
  }

  /// The maximum number of trees, which bounds the cost of a read and the size of a proof.
  static let limit = 12
  /// Once all trees together have this many levels, no further delta is added. This bounds the cost
  /// of a read even if an attacker chooses keys that make each tree very high.
  private static let levelLimit = 40

  private static let keySize = 18

  private let builder: Builder
  private var trees: [Tree] = []
  /// The size of the long values (those with pages of their own) that were written since the last
  /// merge into the base began. It counts towards starting the next such merge. An entry weighs
  /// only as much as the link to its long value, so replaced values could otherwise take a thousand
  /// times the space of the entries.
  private var longBytes = 0

  private var reader: PageReader { builder.reader }

  // MARK: Pages

  /// Reads the trees of one half of the state under `root`. If the state is still a single tree,
  /// the entries of that half are cut out of it, and become the base.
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
      guard isLink, key.count == Self.keySize else { throw StateError.missing(stack.page.digest) }
      // Reads a number from the entry's key. The number is capped, so that sums of forged numbers
      // from a proof can't overflow.
      func number(at offset: Int) -> Int {
        Int(min(key.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian, 1 << 48))
      }
      let top = StateMap.Root(
        digest: Page.Link(payload).digest, resident: stack.resident?.child(index))
      trees.append(Tree(root: top, weight: number(at: 2), isDraining: key[1] != 0))
      longBytes += number(at: 10)
    }
  }

  /// The total weight (roughly the bytes) of a tree's entries. It reads no leaves, because the
  /// links to them contain their weights.
  static func weight(under top: Node, reading reader: PageReader) throws -> Int {
    var visited: Set<Digest> = []
    func weight(under node: Node) throws -> Int {
      // Refuse a page that occurs twice. A forged tree could otherwise lead to the same pages
      // practically without end.
      guard visited.insert(node.page.digest).inserted else {
        throw StateError.missing(node.page.digest)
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

  /// Builds the page that links to all trees of this stack. Returns nil if the stack has no
  /// entries.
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

  /// Applies the changes of one half to the newest tree, or stores them as a new delta, and then
  /// advances the merges. If `deltaThreshold` is nil, no delta is added and nothing is merged.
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
    // A merge moves more entries than this checkpoint has written, so that merges keep ahead of the
    // writes. `least` keeps them going slowly when there are no writes. The base has twice the
    // weight of the deltas that drain into it, so the limit for leaves restricts only a merge whose
    // keys are spread unevenly.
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

  /// The deletions among `edits` whose keys the tree contains.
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

  /// Removes the trees without entries. If deltas were being merged into such a tree, the oldest of
  /// them stops draining, and becomes the target of that merge.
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

  /// Whether a tree is neither a source nor the target of a merge.
  private func isIdle(_ index: Int) -> Bool {
    !trees[index].isDraining && (index == 0 || !trees[index - 1].isDraining)
  }

  /// Starts the merges that are due. The idle deltas just above a tree begin to drain into it when
  /// they together have half its weight, if it is the base, or two and a half times its weight, if
  /// it is a delta. About four deltas of one size thus become one.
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

  /// Performs one step of a merge: moves the entries with the lowest keys from the deltas at
  /// `sources` into the next older tree, as far as `pace` allows.
  private mutating func drain(_ sources: Range<Int>, at pace: Pace) throws {
    let tops = try trees[sources].compactMap { try $0.root.read(with: reader) }
    var cursor = try TreeCursor(KeyRange(), under: tops, reading: reader)
    let target = try trees[sources.upperBound].root.read(with: reader)
    var left = pace
    var edits = EditList()
    // The key at which the target's next leaf begins, or nil after its last leaf. An entry from
    // this key on rewrites another leaf, which counts against `left.leaves`.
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
  /// Applies changes to the state under `root`, and returns the new root. A state that is a single
  /// tree stays one, until a checkpoint has so many writes that it is cheaper to store them as a
  /// delta (a separate tree: see `Stack`).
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

  /// Builds a page with links to `children`, or returns nil if there are none. Their keys must
  /// differ in their first bytes, because they are stored without prefix compression.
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
