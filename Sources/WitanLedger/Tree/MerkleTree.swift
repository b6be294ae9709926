import Witan

/// A sparse Merkle tree over 256-bit keys, as a value type with cheap copies.
///
/// ```swift
/// var tree = MerkleTree()
/// try tree.apply([.put(key, value)])
/// let before = tree                       // constant time
/// try tree.apply([.delete(key)])
/// let proof = try before.proof(of: [key])
/// try proof.tree(under: before.root).value(of: key) == value
/// ```
///
/// The tree is a crit-bit tree (D. Bernstein): it has a fork only where keys diverge, so `n`
/// entries have `n - 1` forks and a logarithmic depth. Its shape and root depend only on the
/// entries. Each fork commits to its bit position. The path of a key therefore ends at the only
/// entry that could have it, and another entry there proves that the key is absent.
///
/// Parts of the tree may be missing. They are read from a ``NodeSource`` on demand.
public struct MerkleTree: Sendable {
  /// A change to one entry.
  public enum Change: Equatable, Sendable {
    /// Inserts or replaces a value.
    case put(Digest, [UInt8])
    /// Removes a value, if there is one.
    case delete(Digest)

    public var key: Digest {
      switch self {
      case .put(let key, _), .delete(let key): key
      }
    }

    /// The new value; nil for a deletion.
    public var value: [UInt8]? {
      switch self {
      case .put(_, let value): value
      case .delete: nil
      }
    }
  }

  /// The maximum size of a value. It is also the chunk size, so that a chunk overlaps at most two
  /// large values.
  public static let valueLimit = 1 << 16

  var top: Node?
  /// Supplies missing nodes.
  var source: NodeSource?

  public init() {}

  init(top: Node?, source: NodeSource? = nil) {
    self.top = top
    self.source = source
  }

  /// A tree of which only the root is known.
  init(hiddenUnder root: Digest) {
    if root != .zero { top = .stub(Stub(digest: root, weight: 0)) }
  }

  /// The root digest; zero for an empty tree.
  public var root: Digest { top?.digest ?? .zero }

  public var isEmpty: Bool { top == nil }

  /// The total size of the entries in bytes.
  public var weight: UInt64 { top?.weight ?? 0 }

  public func value(of key: Digest) throws(TreeFault) -> [UInt8]? {
    guard let leaf = try leaf(nearest: key), leaf.key == key else { return nil }
    return leaf.value
  }

  /// The entry at the end of a key's path: its own, or the one with the longest common prefix.
  func leaf(nearest key: Digest) throws(TreeFault) -> Leaf? {
    guard let top else { return nil }
    return try leaf(nearest: key, below: top)
  }

  /// Recursive instead of a loop, because nodes are then borrowed from their parents and never
  /// retained.
  private func leaf(nearest key: Digest, below node: Node) throws(TreeFault) -> Leaf {
    switch node {
    case .leaf(let leaf): return leaf
    case .fork(let fork):
      if key.bit(fork.depth) { return try leaf(nearest: key, below: fork.right) }
      return try leaf(nearest: key, below: fork.left)
    case .stub(let stub): return try leaf(nearest: key, below: try resolve(stub))
    }
  }

  /// Loads a missing node; its children are stubs.
  func resolve(_ stub: Stub) throws(TreeFault) -> Node {
    guard let source else { throw .notShown(stub.digest) }
    return try source.node(stub)
  }

  func resolved(_ node: Node) throws(TreeFault) -> Node {
    guard case .stub(let stub) = node else { return node }
    return try resolve(stub)
  }
}

extension MerkleTree: Equatable {
  public static func == (one: MerkleTree, other: MerkleTree) -> Bool { one.root == other.root }
}

/// An error from reading or changing a tree.
public enum TreeFault: Error, Hashable, Sendable, CustomStringConvertible {
  /// A required node is hidden by the proof.
  case notShown(Digest)
  /// A node is missing from the store.
  case missing(Digest)
  /// A stored node doesn't match its digest.
  case damaged(Digest)
  /// A proof is for another root.
  case otherRoot(shown: Digest, expected: Digest)
  /// A value exceeds the maximum size.
  case longValue(Digest, count: Int)
  /// The store failed.
  case unreadable(String)

  public var description: String {
    switch self {
    case .notShown(let digest):
      "node \(digest.short) of the state is required, but hidden by the proof"
    case .missing(let digest):
      "part \(digest.short) of the state is missing from the store; repair it from a peer"
    case .damaged(let digest):
      "part \(digest.short) of the state is damaged in the store; repair it from a peer"
    case .otherRoot(let shown, let expected):
      "it belongs to state \(shown.short), not \(expected.short)"
    case .longValue(let key, let count):
      "the value of \(key.short) has \(count) bytes; at most \(MerkleTree.valueLimit) are allowed"
    case .unreadable(let reason): "the store can't be used: \(reason)"
    }
  }
}

/// A source of tree nodes that aren't in memory.
public struct NodeSource: Sendable {
  /// Returns the bytes stored under a digest, if any.
  let read: @Sendable (Digest) throws(TreeFault) -> [UInt8]?
  /// Called for each failed read, because the caller may be unable to report it.
  let report: @Sendable (TreeFault) -> Void

  /// Creates a source that reports every failure to `report`.
  public init(
    _ read: @escaping @Sendable (Digest) throws(TreeFault) -> [UInt8]?,
    reportingTo report: @escaping @Sendable (TreeFault) -> Void = { _ in }
  ) {
    self.read = read
    self.report = report
  }

  /// Reads a node and verifies its digest.
  func node(_ stub: Stub) throws(TreeFault) -> Node {
    do throws(TreeFault) {
      guard let bytes = try read(stub.digest) else { throw .missing(stub.digest) }
      guard let node = Node(stored: bytes), node.digest == stub.digest else {
        throw .damaged(stub.digest)
      }
      return node
    } catch {
      report(error)
      throw error
    }
  }
}

extension Node {
  /// The stored form: an entry in full, or a fork with the digests and weights of its children.
  var stored: [UInt8] {
    var writer = ByteWriter()
    switch self {
    case .leaf(let leaf):
      writer.write(Leaf.tag)
      writer.write(leaf.key)
      writer.write(bytes: leaf.value)
    case .fork(let fork):
      writer.write(Fork.tag)
      writer.write(UInt8(truncatingIfNeeded: fork.depth))
      for side in [fork.left, fork.right] {
        writer.write(side.digest)
        writer.write(side.weight)
      }
    case .stub: break
    }
    return writer.finish()
  }

  /// Decodes a stored node; nil if it is malformed.
  init?(stored bytes: [UInt8]) {
    let node = bytes.withUnsafeBytes { bytes -> Node? in
      var reader = ByteReader(bytes)
      do throws(Malformed) {
        let node: Node
        switch try reader.readUInt8() {
        case Leaf.tag:
          let key: Digest = try reader.readFixed()
          let value = try reader.readBytes("bytes of a value", limit: MerkleTree.valueLimit)
          node = .leaf(Leaf(key: key, value: value))
        case Fork.tag:
          let depth = Int(try reader.readUInt8())
          let left = try Stub(from: &reader)
          node = .fork(Fork(depth: depth, left: .stub(left), right: .stub(try Stub(from: &reader))))
        default: return nil
        }
        try reader.finish()
        return node
      } catch { return nil }
    }
    guard let node else { return nil }
    self = node
  }
}

extension Stub {
  convenience init(from reader: inout ByteReader) throws(Malformed) {
    let digest: Digest = try reader.readFixed()
    let weight = try reader.readUInt64()
    // Sums along any path then fit into the 56 bits of a fork's weight.
    guard weight < 1 << 47 else { throw .invalid("weight of a part") }
    self.init(digest: digest, weight: weight)
  }
}
