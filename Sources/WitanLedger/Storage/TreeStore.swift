import Witan

/// Storage for tree nodes by digest, and for roots by height.
///
/// Each node is stored once, with a reference count. All changes between `begin()` and `commit()`
/// are atomic.
public protocol NodeBacking {
  /// Reads nodes. A digest's content never changes while it is stored.
  var source: NodeSource { get }
  mutating func begin() throws(TreeFault)
  mutating func commit() throws(TreeFault)
  /// Discards all changes since `begin()`.
  mutating func rollback()
  /// Increments a node's reference count; returns false if it isn't stored.
  mutating func retain(_ digest: Digest) throws(TreeFault) -> Bool
  /// Stores a node with one reference, or replaces the bytes of a stored one.
  mutating func keep(_ digest: Digest, _ bytes: [UInt8]) throws(TreeFault)
  /// Decrements a node's reference count. Deletes the node and returns its bytes if the count
  /// reaches zero.
  mutating func release(_ digest: Digest) throws(TreeFault) -> [UInt8]?
  /// All roots by ascending height.
  func roots() throws(TreeFault) -> [StoredRoot]
  /// Adds a root, replacing one of the same height.
  mutating func add(_ root: StoredRoot) throws(TreeFault)
  mutating func removeRoot(at height: UInt64) throws(TreeFault)
}

/// The root of a stored tree.
public struct StoredRoot: Equatable, Sendable {
  /// The height of the last block in this state.
  public let height: UInt64
  public let root: Digest
  /// The total size of the entries in bytes.
  public let weight: UInt64

  public init(height: UInt64, root: Digest, weight: UInt64) {
    self.height = height
    self.root = root
    self.weight = weight
  }
}

/// Trees by height, in memory or on disk. Trees share common nodes.
///
/// Opening a tree reads only its root. Other nodes are read on demand and verified against their
/// digests.
public struct TreeStore<Backing: NodeBacking> {
  public private(set) var backing: Backing

  public init(_ backing: Backing) { self.backing = backing }

  public func roots() throws(TreeFault) -> [StoredRoot] { try backing.roots() }

  /// The tree at a height, if it is stored.
  public func tree(at height: UInt64) throws(TreeFault) -> MerkleTree? {
    guard let root = try roots().first(where: { $0.height == height }) else { return nil }
    return try tree(root)
  }

  /// The tree with the greatest height.
  public func latest() throws(TreeFault) -> (height: UInt64, tree: MerkleTree)? {
    guard let root = try roots().last else { return nil }
    return (root.height, try tree(root))
  }

  /// Read the root node at once: only its content confirms the stored weight.
  private func tree(_ root: StoredRoot) throws(TreeFault) -> MerkleTree {
    let source = backing.source
    guard root.root != .zero else { return MerkleTree(top: nil, source: source) }
    let top = try source.node(Stub(digest: root.root, weight: root.weight))
    guard top.weight == root.weight else { throw .damaged(root.root) }
    return MerkleTree(top: top, source: source)
  }

  /// Stores a tree. Nodes that are already stored aren't written again.
  public mutating func keep(_ tree: MerkleTree, at height: UInt64) throws(TreeFault) {
    try change { (store) throws(TreeFault) in
      let roots = try store.roots()
      let old = roots.first { $0.height == height }
      // Store the new tree before dropping the old one, from which it may have been read.
      if let top = tree.top { try store.keep(top, isFirst: roots.isEmpty) }
      if let old { try store.drop(old) }
      try store.backing.add(StoredRoot(height: height, root: tree.root, weight: tree.weight))
    }
  }

  /// Deletes all trees below a height, with the nodes that only they used.
  public mutating func release(below height: UInt64) throws(TreeFault) {
    try change { (store) throws(TreeFault) in
      for root in try store.roots() where root.height < height { try store.drop(root) }
    }
  }

  private mutating func drop(_ root: StoredRoot) throws(TreeFault) {
    try backing.removeRoot(at: root.height)
    guard root.root != .zero else { return }
    var gone = [root.root]
    while let digest = gone.popLast() {
      guard let bytes = try backing.release(digest) else { continue }
      guard let node = Node(stored: bytes), node.digest == digest else { throw .damaged(digest) }
      if case .fork(let fork) = node { gone += [fork.left.digest, fork.right.digest] }
    }
  }

  /// Writes new nodes in the order of their digests, which is the order on disk; otherwise a
  /// million nodes would touch a million pages. In an empty store all nodes are new.
  private mutating func keep(_ top: Node, isFirst: Bool) throws(TreeFault) {
    var ahead = [top]
    var fresh: [Node] = []
    while let node = ahead.popLast() {
      if !isFirst, try backing.retain(node.digest) { continue }
      guard !node.isStub else { throw .missing(node.digest) }
      fresh.append(node)
      if case .fork(let fork) = node { ahead += [fork.right, fork.left] }
    }
    fresh.sort { $0.digest < $1.digest }
    for node in fresh { try backing.keep(node.digest, node.stored) }
  }

  private mutating func change(
    _ body: (inout TreeStore) throws(TreeFault) -> Void
  ) throws(TreeFault) {
    try backing.begin()
    do throws(TreeFault) {
      try body(&self)
      try backing.commit()
    } catch {
      backing.rollback()
      throw error
    }
  }
}

extension TreeStore: Sendable where Backing: Sendable {}

extension Node {
  var isStub: Bool {
    if case .stub = self { true } else { false }
  }
}
