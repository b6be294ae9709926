import Witan

/// Chunks of a tree for state transfer, each verifiable against the root.
///
/// The entries, concatenated by key, are cut every `size` bytes. A chunk is a proof that shows each
/// entry overlapping its range and hides the rest. Forks commit to the weights of their children,
/// so the root determines the range of each chunk, and a chunk from another position is rejected.
public enum TreeChunk {
  /// The size of a chunk's range in bytes.
  public static let size: UInt64 = 1 << 16

  /// The number of chunks; at least one.
  public static func count(of tree: MerkleTree) -> Int {
    max(1, Int((tree.weight + size - 1) / size))
  }

  /// The chunk at an index, if it exists.
  public static func piece(_ index: Int, of tree: MerkleTree) throws(TreeFault) -> TreeProof? {
    guard (0..<count(of: tree)).contains(index) else { return nil }
    guard let top = tree.top else { return TreeProof([]) }
    var parts: [TreeProof.Part] = []
    let stretch = UInt64(index) * size..<UInt64(index + 1) * size
    try show(top, at: 0, stretch, of: tree, in: &parts)
    return TreeProof(parts)
  }

  private static func show(
    _ node: Node, at offset: UInt64, _ stretch: Range<UInt64>, of tree: MerkleTree,
    in parts: inout [TreeProof.Part]
  ) throws(TreeFault) {
    guard stretch.overlaps(offset..<offset + node.weight) else {
      return parts.append(.stub(node.digest, weight: node.weight))
    }
    switch try tree.resolved(node) {
    case .leaf(let leaf): parts.append(.leaf(key: leaf.key, value: leaf.value))
    case .fork(let fork):
      parts.append(.fork(depth: UInt8(truncatingIfNeeded: fork.depth)))
      try show(fork.left, at: offset, stretch, of: tree, in: &parts)
      try show(fork.right, at: offset + fork.left.weight, stretch, of: tree, in: &parts)
    case .stub(let stub): throw .notShown(stub.digest)
    }
  }

  /// The entries of a chunk; nil unless it is the chunk at this index under a root with `count`
  /// chunks.
  public static func entries(
    of piece: TreeProof, at index: Int, of count: Int, under root: Digest
  ) -> [TreeEntry]? {
    guard (0..<min(count, Bounds.chunks)).contains(index),
      let tree = try? piece.tree(under: root), Self.count(of: tree) == count
    else { return nil }
    guard let top = tree.top else { return [] }
    // A stub for the whole tree could claim any weight, because no fork commits to it.
    guard !top.isStub else { return nil }
    let stretch = UInt64(index) * size..<UInt64(index + 1) * size
    var entries: [TreeEntry] = []
    var ahead: [(node: Node, offset: UInt64)] = [(top, 0)]
    while let (node, offset) = ahead.popLast() {
      let isInside = stretch.overlaps(offset..<offset + node.weight)
      switch node {
      case .stub: if isInside { return nil }
      case .leaf(let leaf):
        guard isInside else { return nil }
        entries.append(TreeEntry(key: leaf.key, value: leaf.value))
      case .fork(let fork):
        guard isInside else { return nil }
        ahead.append((fork.right, offset + fork.left.weight))
        ahead.append((fork.left, offset))
      }
    }
    return entries
  }
}
