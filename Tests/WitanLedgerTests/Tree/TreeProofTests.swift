import WitanDraw
import PropertyKit
import Sweeps
import Testing
import Witan
import WitanCrypto
import WitanLedger

@Suite("Tree proofs")
struct TreeProofTests {
  @Test("A proof shows the values of keys, or their absence")
  func provesPresenceAndAbsence() {
    property(cases: 100) { draw in
      let (tree, naive) = try Self.tree(&draw)
      let keys = try draw(.arrays(of: treeKeys, count: 1...5))
      let bytes = try tree.proof(of: keys).encoded
      let shown = try TreeProof(decoding: bytes).tree(under: tree.root)
      for key in keys {
        try expect(try shown.value(of: key) == naive.values[key])
        let proof = try TreeProof(decoding: bytes)
        try expect(try proof.value(of: key, under: tree.root) == naive.values[key])
        let other = Result { try proof.value(of: key, under: SHA256.hash([1])) }
        try expect((try? other.get()) == nil)
      }
      let hidden = try draw(treeKeys)
      let answers = [
        Result { try shown.value(of: hidden) },
        Result { try TreeProof(decoding: bytes).value(of: hidden, under: tree.root) },
      ].map { (try? $0.get()) ?? nil }
      try expect(answers[0] == answers[1])
    }
  }

  @Test("A proof with a flipped bit is rejected or still shows correct values")
  func tampered() {
    property(cases: 200) { draw in
      let (tree, naive) = try Self.tree(&draw)
      let key = try draw(treeKeys)
      var bytes = try tree.proof(of: [key]).encoded
      let index = draw.integer(in: 0...bytes.count - 1)
      bytes[index] ^= 1 << draw.integer(in: UInt8(0)...7)
      guard let proof = try? TreeProof(decoding: bytes),
        let shown = try? proof.tree(under: tree.root)
      else { return }
      if let value = try? shown.value(of: key) { try expect(value == naive.values[key]) }
      if let value = try? proof.value(of: key, under: tree.root) {
        try expect(value == naive.values[key])
      }
    }
  }

  @Test("Decoding is canonical and never traps")
  func canonical() {
    property(cases: 300) { draw in
      var bytes: [UInt8]
      if draw.chance(0.5) {
        bytes = try Self.tree(&draw).0.proof(of: [try draw(treeKeys)]).encoded
        let index = draw.integer(in: 0...bytes.count - 1)
        bytes[index] = draw.integer(in: UInt8(0)...255)
        if draw.chance(0.3) { bytes.removeLast(draw.integer(in: 0...bytes.count)) }
      } else {
        bytes = [UInt8(draw.integer(in: 0...9)), 0, 0, 0] + (try draw(.bytes(count: 0...90)))
      }
      guard let proof = try? TreeProof(decoding: bytes) else { return }
      try expect(proof.encoded == bytes)
      let tree = try? proof.tree(under: SHA256.hash([1]))
      try expect(tree == nil)
    }
  }

  @Test("A proof is rejected under another root, and throws for hidden keys")
  func otherRoot() throws {
    var tree = MerkleTree()
    let keys = (UInt8(0)..<20).map { SHA256.hash([$0]) }
    try tree.apply(keys.map { .put($0, [7]) })
    let proof = try tree.proof(of: [keys[0]])
    try tree.apply([.put(keys[1], [8])])
    #expect(throws: TreeFault.self) { try proof.tree(under: tree.root) }
    let shown = try tree.proof(of: [keys[0]]).tree(under: tree.root)
    #expect(throws: TreeFault.self) { try shown.value(of: keys[1]) }
  }

  @Test("Decoding allocates no more than the input justifies, and requires increasing depths")
  func bounded() throws {
    let flood: [UInt8] = [0xff, 0xff, 0xff, 0x7f, 1, 1]
    #expect(throws: Malformed.self) { try TreeProof(decoding: flood) }
    // Five nodes; the second fork must be deeper than the first.
    let hidden: [UInt8] = [2] + [UInt8](repeating: 1, count: 32) + [9, 0, 0, 0, 0, 0, 0, 0]
    let shown: [UInt8] = [0] + [UInt8](repeating: 2, count: 32) + [0, 0, 0, 0]
    for (depth, isRight) in [(8, false), (9, false), (10, true)] as [(UInt8, Bool)] {
      let bytes: [UInt8] = [5, 0, 0, 0, 1, 9, 1, depth] + shown + hidden + hidden
      #expect(((try? TreeProof(decoding: bytes)) != nil) == isRight)
    }
  }

  @Test("A proof with a misplaced entry is rejected")
  func misplaced() {
    func entry(_ first: UInt8) -> [UInt8] { [0, first] + [UInt8](repeating: 0, count: 35) }
    let hidden: [UInt8] = [2] + [UInt8](repeating: 1, count: 32) + [9, 0, 0, 0, 0, 0, 0, 0]
    // The fork is at bit 5, which is set in 4.
    let cases: [(left: [UInt8], right: [UInt8], isRight: Bool)] = [
      (entry(0), entry(4), true), (entry(0x80), entry(0x84), true), (entry(0), hidden, true),
      (hidden, entry(4), true), (entry(0x80), entry(0), false), (entry(0), entry(0x84), false),
      (entry(4), entry(0), false), (entry(0), entry(0), false), (entry(4), hidden, false),
      (hidden, entry(0), false),
    ]
    for (left, right, isRight) in cases {
      let bytes: [UInt8] = [3, 0, 0, 0, 1, 5] + left + right
      #expect(((try? TreeProof(decoding: bytes)) != nil) == isRight, "\(left[1]), \(right[1])")
    }
  }

  @Test("A proof of the changed keys is enough to compute the next root")
  func statelessUpdate() {
    property(cases: 100) { draw in
      var (tree, _) = try Self.tree(&draw)
      let changes = try draw(.arrays(of: treeChanges, count: 1...6))
      var shown = try tree.proof(of: changes.map(\.key)).tree(under: tree.root)
      try shown.apply(changes)
      try tree.apply(changes)
      try expect(shown.root == tree.root)
    }
  }

  @Test("A proof of tens of thousands of keys can be decoded")
  func many() throws {
    let keys = (0..<34_000).map { number in
      withUnsafeBytes(of: UInt64(number)) { SHA256.hash($0) }
    }
    var tree = MerkleTree()
    try tree.apply(keys.map { .put($0, [1]) })
    let proof = try TreeProof(decoding: tree.proof(of: keys).encoded)
    #expect(try proof.value(of: keys[33_999], under: tree.root) == [1])
  }

  static func tree(_ draw: inout Draw) throws -> (MerkleTree, NaiveTree) {
    var tree = MerkleTree()
    var naive = NaiveTree()
    let changes = try draw(.arrays(of: treeChanges, count: 0...24))
    try tree.apply(changes)
    naive.apply(changes)
    return (tree, naive)
  }
}

@Suite("Tree chunks")
struct TreeChunkTests {
  /// A tree of several chunks, with values of all sizes.
  static func tree(_ seed: UInt64, entries: Int = 300) throws -> MerkleTree {
    var draw = Draw(seed: seed)
    var tree = MerkleTree()
    try tree.apply(
      (0..<entries).map { index in
        let length = draw.chance(0.02) ? MerkleTree.valueLimit : draw.integer(in: 0...900)
        return .put(
          SHA256.hash([UInt8(index & 0xff), UInt8(index >> 8), UInt8(seed)]),
          [UInt8](repeating: UInt8(index & 0xff), count: length))
      })
    return tree
  }

  @Test("The chunks contain all entries and respect the size limit")
  func complete() throws {
    for seed in (UInt64(1)...3).sweep(every: 3) {
      let tree = try Self.tree(seed)
      let count = TreeChunk.count(of: tree)
      #expect(count > 2)
      var found: [Digest: [UInt8]] = [:]
      for index in 0..<count {
        let piece = try #require(try TreeChunk.piece(index, of: tree))
        #expect(piece.encoded.count <= Bounds.chunkBytes)
        let entries = TreeChunk.entries(of: piece, at: index, of: count, under: tree.root)
        for entry in try #require(entries) { found[entry.key] = entry.value }
      }
      var rebuilt = MerkleTree()
      try rebuilt.apply(found.map { .put($0.key, $0.value) })
      #expect(rebuilt == tree)
      #expect(try TreeChunk.piece(count, of: tree) == nil)
    }
  }

  @Test("A chunk is rejected at another index, count or root, and if it is incomplete")
  func misplaced() throws {
    let tree = try Self.tree(4)
    let count = TreeChunk.count(of: tree)
    let piece = try #require(try TreeChunk.piece(1, of: tree))
    #expect(TreeChunk.entries(of: piece, at: 0, of: count, under: tree.root) == nil)
    #expect(TreeChunk.entries(of: piece, at: 2, of: count, under: tree.root) == nil)
    #expect(TreeChunk.entries(of: piece, at: 1, of: count + 1, under: tree.root) == nil)
    #expect(TreeChunk.entries(of: piece, at: 1, of: count, under: .zero) == nil)
    let key = try #require(TreeChunk.entries(of: piece, at: 1, of: count, under: tree.root)?[0].key)
    let less = try tree.proof(of: [key])
    #expect(TreeChunk.entries(of: less, at: 1, of: count, under: tree.root) == nil)
    let more = try tree.proof(of: try tree.entries(in: .zero...all).map(\.key))
    #expect(TreeChunk.entries(of: more, at: 1, of: count, under: tree.root) == nil)
  }

  @Test("An empty tree has one empty chunk")
  func empty() throws {
    let piece = try #require(try TreeChunk.piece(0, of: MerkleTree()))
    #expect(TreeChunk.entries(of: piece, at: 0, of: 1, under: .zero) == [])
  }
}
