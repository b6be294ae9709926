import PropertyKit
import Sweeps
import Testing
import WitanCrypto
import WitanLedger

/// Keys that diverge at any bit.
let treeKeys = Generator<Digest>("key") { draw in
  let crowd = draw.integer(in: UInt8(0)...7)
  var bytes = [UInt8](repeating: 0, count: 32)
  switch draw.integer(in: 0...2) {
  case 0: bytes = SHA256.hash([crowd]).bytes
  case 1: bytes[31] = crowd
  default: bytes[Int(draw.integer(in: UInt8(0)...31))] = 1 << crowd
  }
  return try #require(Digest(bytes: bytes))
}

let treeChanges = Generator<MerkleTree.Change>("change") { draw in
  let key = try draw(treeKeys)
  return draw.chance(0.3) ? .delete(key) : .put(key, try draw(.bytes(count: 0...40)))
}

/// A reference implementation based on a dictionary.
struct NaiveTree {
  var values: [Digest: [UInt8]] = [:]

  mutating func apply(_ changes: [MerkleTree.Change]) {
    for change in changes { values[change.key] = change.value }
  }

  var entries: [(key: Digest, value: [UInt8])] {
    values.sorted { $0.key < $1.key }.map { (key: $0.key, value: $0.value) }
  }

  /// The root by definition: the common prefix of the first and last key determines the fork.
  static func node(
    _ entries: ArraySlice<(key: Digest, value: [UInt8])>
  ) -> (digest: Digest, weight: UInt64) {
    guard let first = entries.first, let last = entries.last else { return (.zero, 0) }
    if entries.count == 1 {
      return (SHA256.hash([0x10] + first.key.bytes + first.value), 36 + UInt64(first.value.count))
    }
    func bit(_ index: Int, of key: [UInt8]) -> Bool { key[index / 8] >> (7 - index % 8) & 1 == 1 }
    let (low, high) = (first.key.bytes, last.key.bytes)
    let depth = (0..<256).prefix { bit($0, of: low) == bit($0, of: high) }.count
    let middle = entries.firstIndex { bit(depth, of: $0.key.bytes) } ?? entries.endIndex
    let (left, right) = (node(entries[..<middle]), node(entries[middle...]))
    func word(_ number: UInt64) -> [UInt8] { (0..<8).map { UInt8(number >> ($0 * 8) & 0xff) } }
    let bytes =
      [0x11, UInt8(depth)] + word(left.weight) + word(right.weight) + left.digest.bytes
      + right.digest.bytes
    return (SHA256.hash(bytes), left.weight + right.weight)
  }

  var root: Digest { Self.node(entries[...]).digest }
}

@Suite("Merkle tree")
struct MerkleTreeTests {
  @Test("A tree, its earlier copies and its ranges agree with the reference implementation")
  func naiveModel() {
    property(cases: 100) { draw in
      var tree = MerkleTree()
      var naive = NaiveTree()
      var copies: [(MerkleTree, NaiveTree)] = []
      for _ in 0..<draw.integer(in: 1...3) {
        let changes = try draw(.arrays(of: treeChanges, count: 0...24))
        try tree.apply(changes)
        naive.apply(changes)
        copies.append((tree, naive))
      }
      for (tree, naive) in copies {
        try expect(tree.root == naive.root)
        try expect(try tree.entries(in: .zero...all).map(\.value) == naive.entries.map(\.value))
      }
      try expect(try tree.entries(in: .zero...all).map(\.key) == naive.entries.map(\.key))
      for key in naive.values.keys { try expect(try tree.value(of: key) == naive.values[key]) }
      let other = try draw(treeKeys)
      try expect(try tree.value(of: other) == naive.values[other])
      try expect(tree.isEmpty == naive.values.isEmpty)
      let ends = [try draw(treeKeys), try draw(treeKeys)].sorted()
      let limit = draw.integer(in: 0...30)
      let expected = naive.entries.filter { (ends[0]...ends[1]).contains($0.key) }.prefix(limit)
      let entries = try tree.entries(in: ends[0]...ends[1], limit: limit)
      try expect(entries.map(\.key) == expected.map(\.key))
    }
  }

  @Test("The root depends neither on the order of updates nor on their batches")
  func orderIndependent() {
    property { draw in
      let entries = try draw(.dictionaries(keys: treeKeys, values: .bytes(), count: 0...20))
      let puts = entries.map { MerkleTree.Change.put($0.key, $0.value) }
        .sorted { $0.key < $1.key }
      var whole = MerkleTree()
      try whole.apply(puts)
      var single = MerkleTree()
      for change in draw.shuffled(puts) { try single.apply([change]) }
      try expect(whole.root == single.root)
      for change in draw.shuffled(puts) { try single.apply([.delete(change.key)]) }
      try expect(single.root == .zero)
    }
  }

  @Test("A value beyond the size limit is rejected, and the update has no effect")
  func longValue() throws {
    var tree = MerkleTree()
    let key = SHA256.hash([1])
    let long = [UInt8](repeating: 0, count: MerkleTree.valueLimit + 1)
    #expect(throws: TreeFault.longValue(key, count: long.count)) {
      try tree.apply([.put(SHA256.hash([2]), [2]), .put(key, long)])
    }
    #expect(tree.isEmpty)
    try tree.apply([.put(key, Array(long.dropLast()))])
    #expect(try tree.value(of: key)?.count == MerkleTree.valueLimit)
  }

  @Test("The depth is logarithmic")
  func compact() throws {
    var tree = MerkleTree()
    let keys = (0..<2_000).map { SHA256.hash([UInt8($0 & 0xff), UInt8($0 >> 8)]) }
    try tree.apply(keys.map { .put($0, [1]) })
    let longest =
      try keys.sweep(every: 10).map { try tree.proof(of: [$0]).encoded.count }.max() ?? 0
    // A proof takes at most 43 bytes per node. A balanced tree has 11 levels; allow twice as many.
    #expect(longest < 24 * 43)
  }
}

let all = Digest(bytes: [UInt8](repeating: 0xff, count: 32)) ?? .zero
