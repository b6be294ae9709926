/// Bytes split into chunks of equal size under a Merkle root, so that each chunk can be verified
/// separately.
public struct ChunkTree: Sendable {
  /// Small enough that an invalid chunk costs little, large enough that proofs are negligible.
  public static let chunkSize = 1 << 16

  private let bytes: [UInt8]
  private let tree: MerkleTree

  /// Without any bytes, there is one empty chunk.
  public init(_ bytes: [UInt8]) {
    self.bytes = bytes
    let count = max(1, (bytes.count + Self.chunkSize - 1) / Self.chunkSize)
    tree = MerkleTree(
      leaves: (0..<count).map { Self.leaf(bytes[Self.range($0, of: bytes.count)], at: $0) })
  }

  /// Commits to all chunks and their number.
  public var root: Digest { tree.root }

  /// At least one.
  public var count: Int { tree.count }

  /// A range of the bytes, or nil if it exceeds them.
  public func bytes(_ range: Range<Int>) -> [UInt8]? {
    range.lowerBound >= 0 && range.upperBound <= bytes.count ? Array(bytes[range]) : nil
  }

  /// The chunks that contain a range, which must not be empty.
  static func indices(of range: Range<Int>) -> ClosedRange<Int> {
    range.lowerBound / chunkSize...max(range.lowerBound, range.upperBound - 1) / chunkSize
  }

  /// A chunk with its Merkle path, or nil if the index is out of range.
  public func chunk(_ index: Int) -> (bytes: [UInt8], proof: [Digest])? {
    tree.proof(of: index).map { (Array(bytes[Self.range(index, of: bytes.count)]), $0) }
  }

  /// Whether this is the chunk at `index` under a root over `count` chunks.
  public static func verifies(
    _ bytes: [UInt8], proof: [Digest], at index: Int, of count: Int, root: Digest
  ) -> Bool {
    guard count > 0, bytes.count == chunkSize || bytes.count < chunkSize && index == count - 1
    else { return false }
    return MerkleTree.verifies(
      leaf(bytes[...], at: index), proof: proof, at: index, of: count, root: root)
  }

  private static func range(_ index: Int, of total: Int) -> Range<Int> {
    index * chunkSize..<min(total, (index + 1) * chunkSize)
  }

  private static func leaf(_ chunk: ArraySlice<UInt8>, at index: Int) -> Digest {
    chunk.withUnsafeBytes { MerkleTree.leaf($0, at: index) }
  }
}
