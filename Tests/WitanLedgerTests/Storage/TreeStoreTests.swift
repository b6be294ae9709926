import PropertyKit
import Testing
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanLedgerStore

@Suite("Tree store")
struct TreeStoreTests {
  @Test("Stored trees can be read by height, and released trees leave no nodes")
  func keepsAndReleases() {
    property(cases: 60) { draw in
      var store = TreeStore(MemoryBacking())
      var kept: [(MerkleTree, NaiveTree)] = []
      var naive = NaiveTree()
      for height in UInt64(0)...4 {
        // Also update trees that were read from the store and are mostly not in memory.
        var tree = try store.latest()?.tree ?? MerkleTree()
        if draw.chance(0.5), let last = kept.last { tree = last.0 }
        let changes = try draw(.arrays(of: treeChanges, count: 0...10))
        try tree.apply(changes)
        naive.apply(changes)
        try store.keep(tree, at: height)
        kept.append((tree, naive))
      }
      let first = draw.integer(in: UInt64(0)...5)
      try store.release(below: first)
      for height in UInt64(0)...4 {
        let tree = try store.tree(at: height)
        try expect((tree != nil) == (height >= first))
        guard let tree else { continue }
        try expect(tree.root == kept[Int(height)].1.root)
        let entries = try tree.entries(in: .zero...all)
        try expect(entries.map(\.value) == kept[Int(height)].1.entries.map(\.value))
      }
      _ = try store.verify()
      try store.release(below: 9)
      try expect(store.backing.count == 0)
    }
  }

  @Test("Trees on disk are the same after reopening the file")
  func onDisk() throws {
    let file = ScratchFile()
    var tree = MerkleTree()
    var roots: [Digest] = []
    do {
      var store = TreeStore(try SQLiteBacking(path: file.path))
      for height in UInt64(1)...5 {
        try tree.apply((0..<50).map { .put(SHA256.hash([UInt8($0), UInt8(height)]), [1]) })
        try store.keep(tree, at: height)
        roots.append(tree.root)
      }
      try store.release(below: 3)
    }
    var store = TreeStore(try SQLiteBacking(path: file.path))
    #expect(try store.roots().map(\.root) == Array(roots[2...]))
    #expect(try store.verify() == 250)
    var latest = try #require(try store.latest()).tree
    try latest.apply([.delete(SHA256.hash([0, 1]))])
    try tree.apply([.delete(SHA256.hash([0, 1]))])
    #expect(latest == tree)
    try store.keep(latest, at: 6)
    #expect(try TreeStore(SQLiteBacking(path: file.path, isReadOnly: true)).verify() == 249)
  }

  @Test("A failed change is rolled back")
  func allOrNothing() throws {
    let file = ScratchFile()
    var store = TreeStore(try SQLiteBacking(path: file.path))
    var tree = MerkleTree()
    try tree.apply((UInt8(0)..<40).map { .put(SHA256.hash([$0]), [1]) })
    try store.keep(tree, at: 1)
    // A partial tree can't be stored if the rest is missing from the store.
    var other = MerkleTree()
    try other.apply((UInt8(40)..<80).map { .put(SHA256.hash([$0]), [1]) })
    let part = try other.proof(of: [SHA256.hash([40])]).tree(under: other.root)
    #expect(throws: TreeFault.self) { try store.keep(part, at: 2) }
    #expect(try store.roots().map(\.height) == [1])
    #expect(try store.verify() == 40)
    try store.release(below: 2)
    #expect(try store.verify() == 0)
  }

  @Test("A flipped bit in a file never changes a value: it is detected on opening or reading")
  func flippedBits() throws {
    let file = ScratchFile()
    var tree = MerkleTree()
    let keys = (UInt8(0)..<60).map { SHA256.hash([$0]) }
    try tree.apply(keys.map { .put($0, Array($0.bytes[..<20])) })
    do {
      var store = TreeStore(try SQLiteBacking(path: file.path))
      try store.keep(tree, at: 1)
    }
    let good = try #require(file.contents)
    var found = 0
    var draw = Draw(seed: 1)
    for _ in 0..<150 {
      var bad = good
      let place = draw.integer(in: 0...good.count - 1)
      bad[place] ^= 1 << draw.integer(in: UInt8(0)...7)
      try file.replace(with: bad)
      do {
        let store = TreeStore(try SQLiteBacking(path: file.path))
        let stored = try store.tree(at: 1)
        for key in keys {
          let value = try stored?.value(of: key)
          #expect(value == Array(key.bytes[..<20]))
        }
      } catch { found += 1 }
    }
    #expect(found > 30, "most of the file is nodes")
  }

  @Test("A truncated file is rejected, and a foreign file isn't modified")
  func cutShort() throws {
    let file = ScratchFile()
    var tree = MerkleTree()
    try tree.apply((UInt8(0)..<200).map { .put(SHA256.hash([$0]), [1]) })
    do {
      var store = TreeStore(try SQLiteBacking(path: file.path))
      try store.keep(tree, at: 1)
    }
    let good = try #require(file.contents)
    for share in [0.9, 0.5, 0.1, 0.01] {
      try file.replace(with: Array(good[..<Int(Double(good.count) * share)]))
      #expect(throws: TreeFault.self) {
        try TreeStore(SQLiteBacking(path: file.path, isReadOnly: true)).verify()
      }
    }
    try file.replace(with: Array("not a ledger at all, but a letter".utf8))
    #expect(throws: TreeFault.self) { try SQLiteBacking(path: file.path) }
    #expect(file.contents == Array("not a ledger at all, but a letter".utf8))
  }
}
