import WitanCrypto

extension MerkleTree {
  /// A change with its position relative to the existing keys.
  private struct Edit {
    let key: Digest
    let value: [UInt8]?
    /// The first bit at which the key differs from its nearest neighbour; 256 if the key exists.
    let parting: Int
  }

  /// Applies changes atomically in one pass that hashes each node at most once. If a key occurs
  /// several times, the last change wins.
  public mutating func apply(_ changes: [Change]) throws(TreeFault) {
    let edits = try edits(changes)
    guard !edits.isEmpty else { return }
    let update = Update(tree: self, edits: edits)
    if let top {
      self.top = try update.merged(top, with: edits.indices)
    } else {
      self.top = update.built(of: edits.indices)
    }
  }

  /// The effective changes, by key.
  private func edits(_ changes: [Change]) throws(TreeFault) -> [Edit] {
    let order = changes.indices.sorted {
      changes[$0].key == changes[$1].key ? $0 < $1 : changes[$0].key < changes[$1].key
    }
    var edits: [Edit] = []
    edits.reserveCapacity(changes.count)
    for (position, index) in order.enumerated() {
      let change = changes[index]
      let next = position + 1
      if next < order.count, changes[order[next]].key == change.key { continue }
      if let value = change.value, value.count > Self.valueLimit {
        throw .longValue(change.key, count: value.count)
      }
      let nearest = try leaf(nearest: change.key)
      let parting = nearest.map { $0.key.parting(from: change.key) } ?? 0
      let isThere = nearest != nil && parting == 256
      if let value = change.value {
        if isThere, nearest?.hasValue(value) == true { continue }
      } else if !isThere {
        continue
      }
      edits.append(Edit(key: change.key, value: change.value, parting: parting))
    }
    return edits
  }

  /// One pass over the nodes that the changes affect.
  private struct Update {
    let tree: MerkleTree
    let edits: [Edit]

    /// Depths increase along a path, so the recursion is at most 256 levels deep.
    func merged(_ node: Node, with range: Range<Int>) throws(TreeFault) -> Node? {
      guard !range.isEmpty else { return node }
      switch node {
      case .leaf:
        if let first = firstParting(in: range) {
          return try grown(node, with: range, parting: first)
        }
        return edits[range.lowerBound].value.map { leaf(range.lowerBound, $0) }
      case .fork(let fork):
        let depth = fork.depth
        if let first = firstParting(in: range), edits[first].parting < depth {
          return try grown(node, with: range, parting: first)
        }
        let middle = split(range, at: depth)
        let left = try merged(fork.left, with: range.lowerBound..<middle)
        let right = try merged(fork.right, with: middle..<range.upperBound)
        return Self.joined(at: depth, left, right)
      case .stub(let stub): return try merged(try tree.resolve(stub), with: range)
      }
    }

    /// Inserts a fork above a node, where the first new key diverges from everything below.
    private func grown(
      _ node: Node, with range: Range<Int>, parting first: Int
    ) throws(TreeFault) -> Node? {
      let depth = edits[first].parting
      let middle = split(range, at: depth)
      if edits[first].key.bit(depth) {
        let kept = try merged(node, with: range.lowerBound..<middle)
        return Self.joined(at: depth, kept, built(of: middle..<range.upperBound))
      }
      let kept = try merged(node, with: middle..<range.upperBound)
      return Self.joined(at: depth, built(of: range.lowerBound..<middle), kept)
    }

    /// Builds a subtree of new entries only.
    func built(of range: Range<Int>) -> Node? {
      guard let last = range.last else { return nil }
      let first = range.lowerBound
      if first == last { return edits[first].value.map { leaf(first, $0) } }
      let depth = edits[first].key.parting(from: edits[last].key)
      let middle = split(range, at: depth)
      return Self.joined(
        at: depth, built(of: first..<middle), built(of: middle..<range.upperBound))
    }

    private func leaf(_ index: Int, _ value: [UInt8]) -> Node {
      .leaf(Leaf(key: edits[index].key, value: value))
    }

    private static func joined(at depth: Int, _ left: Node?, _ right: Node?) -> Node? {
      guard let left else { return right }
      guard let right else { return left }
      return .fork(Fork(depth: depth, left: left, right: right))
    }

    private func firstParting(in range: Range<Int>) -> Int? {
      var first: Int?
      for index in range where edits[index].parting < first.map({ edits[$0].parting }) ?? 256 {
        first = index
      }
      return first
    }

    /// The index of the first key with a 1 at this bit.
    private func split(_ range: Range<Int>, at depth: Int) -> Int {
      var (low, high) = (range.lowerBound, range.upperBound)
      while low < high {
        let middle = (low + high) / 2
        if edits[middle].key.bit(depth) { high = middle } else { low = middle + 1 }
      }
      return low
    }
  }
}
