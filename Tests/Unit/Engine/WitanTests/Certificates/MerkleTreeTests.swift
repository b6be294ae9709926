import Testing
import WitanCrypto
import WitanDraw

@testable import Witan

struct MerkleTreeTests {
  private func leaf(_ draw: inout Draw, at index: Int) -> Digest {
    MerkleTree.leaf(draw.bytes(0...9), at: index)
  }

  // Red if an update misses a node above a changed, added or removed leaf.
  @Test("An updated tree equals one that is built from scratch")
  func updates() {
    var draw = Draw(seed: 4)
    var leaves = [leaf(&draw, at: 0)]
    var tree = MerkleTree(leaves: leaves)
    for _ in 0..<2_000 {
      let count = max(1, draw.integer(in: leaves.count / 2...leaves.count + 3) % 70)
      var changed: [(index: Int, leaf: Digest)] = []
      for index in 0..<count where index >= leaves.count || draw.chance(0.1) {
        changed.append((index, leaf(&draw, at: index)))
      }
      leaves = Array(leaves.prefix(count))
      for (index, leaf) in changed {
        if index < leaves.count { leaves[index] = leaf } else { leaves.append(leaf) }
      }
      tree.update(changed, count: count)
      #expect(tree == MerkleTree(leaves: leaves))
    }
  }

  @Test("A leaf is valid only at its own index", arguments: 1...17)
  func proofs(count: Int) throws {
    var draw = Draw(seed: 4)
    let leaves = (0..<count).map { leaf(&draw, at: $0) }
    let tree = MerkleTree(leaves: leaves)
    #expect(tree.proof(of: count) == nil && tree.proof(of: -1) == nil)
    for index in 0..<count {
      let proof = try #require(tree.proof(of: index))
      for position in 0..<count {
        #expect(
          MerkleTree.verifies(leaves[position], proof: proof, at: index, of: count, root: tree.root)
            == (position == index))
      }
    }
  }
}

extension MerkleTree {
  fileprivate static func leaf(_ content: [UInt8], at index: Int) -> Digest {
    content.withUnsafeBytes { leaf($0, at: index) }
  }
}
