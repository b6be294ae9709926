import Witan

/// A partial tree with digests in place of hidden parts. It proves the values of keys, or their
/// absence.
///
/// A proof is verified against a root alone. The result is a ``MerkleTree`` that answers for shown
/// keys and throws for hidden ones. It can also be updated, which yields the next root without the
/// full state.
public struct TreeProof: Equatable, Sendable {
  /// A node in pre-order: each fork precedes its left and right subtree.
  enum Part: Equatable, Sendable {
    case leaf(key: Digest, value: [UInt8])
    case fork(depth: UInt8)
    case stub(Digest, weight: UInt64)
  }

  /// The maximum number of nodes, enough for a block that changes 200,000 keys.
  static let partLimit = 1 << 22
  /// The mean of 2 bytes for a fork and at least 37 for the leaf or stub that comes with it.
  private static let meanSize = 19

  var parts: [Part] = []

  init(_ parts: [Part]) { self.parts = parts }

  /// The partial tree; throws if it has another root.
  public func tree(under root: Digest) throws(TreeFault) -> MerkleTree {
    let tree = MerkleTree(top: assembled)
    guard tree.root == root else { throw .otherRoot(shown: tree.root, expected: root) }
    return tree
  }

  /// The value of a key under a root, or nil. Equivalent to `tree(under:).value(of:)` without
  /// building the tree.
  public func value(of key: Digest, under root: Digest) throws(TreeFault) -> [UInt8]? {
    let shown = folded
    guard shown == root else { throw .otherRoot(shown: shown, expected: root) }
    var index = 0
    while parts.indices.contains(index) {
      switch parts[index] {
      case .leaf(let other, let value): return other == key ? value : nil
      case .stub(let digest, _): throw .notShown(digest)
      case .fork(let depth):
        index += 1
        if key.bit(Int(depth)) { index = end(ofPartAt: index) }
      }
    }
    return nil
  }

  /// The index after a subtree.
  private func end(ofPartAt index: Int) -> Int {
    var (index, awaited) = (index, 1)
    while awaited > 0, index < parts.count {
      if case .fork = parts[index] { awaited += 1 } else { awaited -= 1 }
      index += 1
    }
    return index
  }

  /// The root digest, computed without building nodes.
  private var folded: Digest {
    var stack: [(digest: Digest, weight: UInt64)] = []
    stack.reserveCapacity(32)
    for part in parts.reversed() {
      switch part {
      case .leaf(let key, let value):
        stack.append(
          (Leaf.digest(key: key, value: value), UInt64(Leaf.overhead + value.count)))
      case .stub(let digest, let weight): stack.append((digest, weight))
      case .fork(let depth):
        guard let left = stack.popLast(), let right = stack.popLast() else { return .zero }
        let digest = Fork.digest(
          depth: depth, weights: (left.weight, right.weight),
          digests: (left.digest, right.digest))
        stack.append((digest, left.weight &+ right.weight))
      }
    }
    return stack.last?.digest ?? .zero
  }

  /// The tree, built bottom up: in reverse order, both children precede their fork.
  private var assembled: Node? {
    var stack: [Node] = []
    stack.reserveCapacity(32)
    for part in parts.reversed() {
      switch part {
      case .leaf(let key, let value): stack.append(.leaf(Leaf(key: key, value: value)))
      case .stub(let digest, let weight):
        stack.append(.stub(Stub(digest: digest, weight: weight)))
      case .fork(let depth):
        guard let left = stack.popLast(), let right = stack.popLast() else { return nil }
        stack.append(.fork(Fork(depth: Int(depth), left: left, right: right)))
      }
    }
    return stack.last
  }
}

extension TreeProof: Canonical {
  private static let leafTag: UInt8 = 0
  private static let forkTag: UInt8 = 1
  private static let stubTag: UInt8 = 2

  public func encode(to writer: inout ByteWriter) {
    writer.reserve(4 + parts.count * 42)
    writer.writeCount(parts.count)
    for part in parts {
      switch part {
      case .leaf(let key, let value):
        writer.write(Self.leafTag)
        writer.write(key)
        writer.write(bytes: value)
      case .fork(let depth):
        writer.write(Self.forkTag)
        writer.write(depth)
      case .stub(let digest, let weight):
        writer.write(Self.stubTag)
        writer.write(digest)
        writer.write(weight)
      }
    }
  }

  /// Rejects anything but the minimal encoding of one tree: a fork with both sides hidden must be a
  /// stub itself.
  public init(from reader: inout ByteReader) throws(Malformed) {
    let count = try reader.readCount(
      "nodes of a proof", limit: Self.partLimit, minimumSize: Self.meanSize)
    parts.reserveCapacity(count)
    for _ in 0..<count { parts.append(try Self.part(from: &reader)) }
    try checkShape()
    try checkPlaces()
  }

  private static func part(from reader: inout ByteReader) throws(Malformed) -> Part {
    switch try reader.readUInt8() {
    case leafTag:
      let key: Digest = try reader.readFixed()
      return .leaf(
        key: key, value: try reader.readBytes("bytes of a value", limit: MerkleTree.valueLimit))
    case forkTag: return .fork(depth: try reader.readUInt8())
    case stubTag:
      let stub = try Stub(from: &reader)
      return .stub(stub.digest, weight: stub.weight)
    case let tag: throw .unknownTag(tag, of: "node of a proof")
    }
  }

  /// Depths must increase along each path, so that walks terminate and never read beyond a key.
  private func checkShape() throws(Malformed) {
    guard !parts.isEmpty else { return }
    if parts.count == 1, case .stub = parts[0] { throw .notCanonical("proof of nothing") }
    /// The depths of the forks above the expected subtrees, nearest last.
    var open: [Int] = []
    open.reserveCapacity(32)
    open.append(-1)
    var wasStub = false
    for (index, part) in parts.enumerated() {
      guard let above = open.popLast() else { throw .invalid("node after the end of a proof") }
      switch part {
      case .fork(let depth):
        guard Int(depth) > above else { throw .invalid("depth of a fork") }
        open.append(Int(depth))
        open.append(Int(depth))
        wasStub = false
      case .leaf: wasStub = false
      case .stub:
        if wasStub, index >= 2, case .fork = parts[index - 2] {
          throw .notCanonical("fork of which nothing is shown")
        }
        wasStub = true
      }
    }
    guard open.isEmpty else { throw .truncated }
  }

  /// Entries must be where their keys lead, and diverge at their forks. Otherwise an update might
  /// not terminate, and a forger can choose the root to match.
  private func checkPlaces() throws(Malformed) {
    /// One visible key per subtree, if there is any; all keys of a subtree agree up to its fork.
    var shown: [Digest?] = []
    shown.reserveCapacity(32)
    for part in parts.reversed() {
      switch part {
      case .leaf(let key, _): shown.append(key)
      case .stub: shown.append(nil)
      case .fork(let depth):
        guard let left = shown.popLast(), let right = shown.popLast() else { throw .truncated }
        let position = Int(depth)
        var parting = position
        if let left, let right { parting = left.parting(from: right) }
        guard parting == position, left?.bit(position) != true, right?.bit(position) != false else {
          throw .invalid("place of an entry")
        }
        shown.append(left ?? right)
      }
    }
  }
}

extension MerkleTree {
  /// Proves the values of these keys, or their absence.
  public func proof(of keys: [Digest]) throws(TreeFault) -> TreeProof {
    guard let top, !keys.isEmpty else { return TreeProof([]) }
    let sorted = keys.count > 1 ? keys.sorted() : keys
    var parts: [TreeProof.Part] = []
    parts.reserveCapacity(keys.count * 24)
    if sorted.count == 1 {
      try show(top, sorted[0], in: &parts)
    } else {
      try show(top, sorted[...], in: &parts)
    }
    return TreeProof(parts)
  }

  /// Shows the path of a single key. Siblings on the right come after it in pre-order, so they are
  /// collected and appended in reverse.
  private func show(
    _ top: Node, _ key: Digest, in parts: inout [TreeProof.Part]
  ) throws(TreeFault) {
    var node = top
    var right: [TreeProof.Part] = []
    right.reserveCapacity(24)
    while true {
      switch node {
      case .leaf(let leaf):
        parts.append(.leaf(key: leaf.key, value: leaf.value))
        parts.append(contentsOf: right.reversed())
        return
      case .fork(let fork):
        parts.append(.fork(depth: UInt8(truncatingIfNeeded: fork.depth)))
        if key.bit(fork.depth) {
          parts.append(.stub(fork.left.digest, weight: fork.left.weight))
          node = fork.right
        } else {
          right.append(.stub(fork.right.digest, weight: fork.right.weight))
          node = fork.left
        }
      case .stub(let stub): node = try resolve(stub)
      }
    }
  }

  private func show(
    _ node: Node, _ keys: ArraySlice<Digest>, in parts: inout [TreeProof.Part]
  ) throws(TreeFault) {
    guard !keys.isEmpty else {
      return parts.append(.stub(node.digest, weight: node.weight))
    }
    switch try resolved(node) {
    case .leaf(let leaf): parts.append(.leaf(key: leaf.key, value: leaf.value))
    case .fork(let fork):
      parts.append(.fork(depth: UInt8(truncatingIfNeeded: fork.depth)))
      // Absent keys needn't share a prefix with the entries here, so the keys can't be split by
      // binary search.
      let left = keys.filter { !$0.bit(fork.depth) }
      let right = keys.filter { $0.bit(fork.depth) }
      try show(fork.left, left[...], in: &parts)
      try show(fork.right, right[...], in: &parts)
    case .stub(let stub): throw .notShown(stub.digest)
    }
  }
}
