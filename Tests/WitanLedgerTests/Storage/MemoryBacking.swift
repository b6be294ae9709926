import WitanCrypto
@testable import WitanLedger

/// An in-memory store, for tests and simulations.
struct MemoryBacking: NodeBacking, Sendable {
  private struct StoredNode: Sendable {
    var bytes: [UInt8]
    var pointers = 1
  }

  private struct Contents: Sendable {
    var nodes: [Digest: StoredNode] = [:]
    var roots: [StoredRoot] = []
  }

  private var contents = Contents()
  private var before: Contents?

  init() {}

  var count: Int { contents.nodes.count }

  var source: NodeSource {
    let nodes = contents.nodes
    return NodeSource { (digest) throws(TreeFault) in nodes[digest]?.bytes }
  }

  mutating func begin() { before = contents }

  mutating func commit() { before = nil }

  mutating func rollback() {
    if let before { contents = before }
    before = nil
  }

  mutating func retain(_ digest: Digest) -> Bool {
    guard contents.nodes[digest] != nil else { return false }
    contents.nodes[digest]?.pointers += 1
    return true
  }

  mutating func keep(_ digest: Digest, _ bytes: [UInt8]) {
    contents.nodes[digest, default: StoredNode(bytes: bytes)].bytes = bytes
  }

  mutating func release(_ digest: Digest) throws(TreeFault) -> [UInt8]? {
    guard let kept = contents.nodes[digest] else { throw .missing(digest) }
    guard kept.pointers == 1 else {
      contents.nodes[digest]?.pointers -= 1
      return nil
    }
    contents.nodes[digest] = nil
    return kept.bytes
  }

  func roots() -> [StoredRoot] { contents.roots }

  mutating func add(_ root: StoredRoot) {
    contents.roots.removeAll { $0.height == root.height }
    contents.roots.append(root)
    contents.roots.sort { $0.height < $1.height }
  }

  mutating func removeRoot(at height: UInt64) {
    contents.roots.removeAll { $0.height == height }
  }
}

extension TreeStore {
  /// Reads every node of every tree, and returns the number of entries in the latest one. Throws
  /// for the first missing or damaged node.
  func verify() throws(TreeFault) -> Int {
    var seen: Set<Digest> = []
    var entries = 0
    for (index, root) in try roots().reversed().enumerated() {
      let isLatest = index == 0
      guard try tree(at: root.height)?.isEmpty == false else { continue }
      var ahead = [Node.stub(Stub(digest: root.root, weight: root.weight))]
      while let node = ahead.popLast() {
        guard seen.insert(node.digest).inserted else { continue }
        guard case .stub(let stub) = node else { continue }
        switch try backing.source.node(stub) {
        case .leaf: if isLatest { entries += 1 }
        case .fork(let fork): ahead += [fork.right, fork.left]
        case .stub: break
        }
      }
    }
    return entries
  }
}
