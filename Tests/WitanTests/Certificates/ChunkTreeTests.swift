import Testing
import WitanCrypto

@testable import Witan

/// States in chunks that are verified separately.
@Suite struct ChunkTreeTests {
  private static let size = ChunkTree.chunkSize

  private static let pattern = (0..<7 * size + 1).map { UInt8(truncatingIfNeeded: $0 &* 31 >> 3) }

  private func state(_ count: Int) -> [UInt8] { Array(Self.pattern[..<count]) }

  @Test(
    "A chunk is valid only at its own index and count",
    arguments: [0, 1, 2, 3, 4, 5, 7].flatMap { chunks in
      [-1, 0, 1].map { chunks * ChunkTree.chunkSize + $0 }
    }.filter { $0 >= 0 })
  func pieces(of total: Int) throws {
    let bytes = state(total)
    let tree = ChunkTree(bytes)
    #expect(tree.count == max(1, (total + Self.size - 1) / Self.size))
    var joined: [UInt8] = []
    for index in 0..<tree.count {
      let (piece, proof) = try #require(tree.chunk(index))
      joined += piece
      for (position, count) in [
        (index, tree.count), (index + 1, tree.count), (index, tree.count + 1),
      ] {
        let isRight = position == index && count == tree.count
        let verifies = ChunkTree.verifies(
          piece, proof: proof, at: position, of: count, root: tree.root)
        #expect(verifies == isRight, "\(index) at \(position) of \(count)")
      }
    }
    #expect(joined == bytes)
    #expect(tree.chunk(tree.count) == nil && tree.chunk(-1) == nil && tree.chunk(.max) == nil)
  }

  @Test("Any changed bit in a chunk, proof or root is detected")
  func bits() throws {
    let tree = ChunkTree(state(4 * Self.size + 9))
    let (piece, proof) = try #require(tree.chunk(4))
    #expect(piece.count == 9 && proof.count == 1)
    let (first, path) = try #require(tree.chunk(0))
    #expect(path.count == 3)
    for bit in 0..<8 * piece.count {
      var changed = piece
      changed[bit / 8] ^= 1 << (bit % 8)
      #expect(!ChunkTree.verifies(changed, proof: proof, at: 4, of: 5, root: tree.root))
    }
    for bit in 0..<256 {
      #expect(
        !ChunkTree.verifies(piece, proof: proof, at: 4, of: 5, root: flipped(tree.root, bit)))
      for step in path.indices where bit % 16 == 0 {
        var changed = path
        changed[step] = flipped(path[step], bit)
        #expect(!ChunkTree.verifies(first, proof: changed, at: 0, of: 5, root: tree.root))
      }
    }
  }

  private func flipped(_ digest: Digest, _ bit: Int) -> Digest {
    var bytes = digest.bytes
    bytes[bit / 8] ^= 1 << (bit % 8)
    return Digest(bytes: bytes) ?? .zero
  }

  @Test("Proofs with extra, missing or reordered steps are refused")
  func proofs() throws {
    let tree = ChunkTree(state(5 * Self.size))
    let (piece, proof) = try #require(tree.chunk(1))
    for wrong in [proof + [.zero], Array(proof.dropLast()), proof.reversed(), []] {
      #expect(!ChunkTree.verifies(piece, proof: wrong, at: 1, of: 5, root: tree.root))
    }
  }

  @Test("Only the last chunk may be short")
  func lengths() throws {
    let tree = ChunkTree(state(2 * Self.size))
    let (piece, proof) = try #require(tree.chunk(0))
    let short = Array(piece.dropLast())
    #expect(!ChunkTree.verifies(short, proof: proof, at: 0, of: 2, root: tree.root))
    #expect(!ChunkTree.verifies(piece + [0], proof: proof, at: 0, of: 2, root: tree.root))
  }

  @Test("An inner node isn't accepted as a chunk")
  func innerNodes() throws {
    let tree = ChunkTree(state(4 * Self.size))
    let (_, proof) = try #require(tree.chunk(0))
    // Two inner nodes, presented as a chunk of a state of two chunks.
    let (_, sibling) = try #require(tree.chunk(1))
    let children = sibling[0].bytes + proof[0].bytes
    #expect(
      !ChunkTree.verifies(children, proof: [proof[1]], at: 0, of: 2, root: tree.root))
  }

  @Test("Impossible indexes and counts are refused")
  func impossible() {
    let tree = ChunkTree([1])
    for (index, count) in [
      (-1, 1), (0, 0), (0, -1), (1, 1), (0, .max), (.max, .max), (.max - 1, .max), (.min, .min),
      (1 << 32, 1 << 33),
    ] {
      #expect(!ChunkTree.verifies([1], proof: [], at: index, of: count, root: tree.root))
    }
  }
}
