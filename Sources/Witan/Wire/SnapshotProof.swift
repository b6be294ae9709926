/// Chunks of a snapshot with their Merkle paths.
///
/// The proof doesn't say where in the chunks an answer is. The client derives the positions from
/// its query, so that a prover can't present correct bytes from elsewhere.
public struct SnapshotProof: Equatable, Sendable, Canonical {
  /// The chunks in ascending order of indices, without duplicates.
  public let chunks: [StateChunk]

  /// The chunks aren't verified.
  public init(chunks: [StateChunk]) { self.chunks = chunks }

  /// The chunks that contain these ranges of a snapshot. Returns nil if a range is empty or exceeds
  /// the snapshot.
  public init?(of ranges: [Range<Int>], in tree: ChunkTree) {
    var indices: Set<Int> = []
    for range in ranges {
      guard !range.isEmpty, tree.bytes(range) != nil else { return nil }
      indices.formUnion(ChunkTree.indices(of: range))
    }
    chunks = indices.sorted().compactMap { index in
      tree.chunk(index).map {
        StateChunk(address: .application(UInt32(index)), bytes: $0.bytes, proof: $0.proof)
      }
    }
  }

  public func encode(to writer: inout ByteWriter) { writer.write(chunks) }

  public init(from reader: inout ByteReader) throws(Malformed) {
    chunks = try reader.readArray("chunks", limit: Bounds.chunks, minimumSize: 13)
  }

  /// Verifies the chunks against a certified state, and returns their bytes.
  public func opened(under state: CheckpointSummary) throws(Unproved) -> ShownBytes {
    var shown: [Int: [UInt8]] = [:]
    var last: UInt32?
    for chunk in chunks {
      guard case .application(let index) = chunk.address else {
        throw .malformed(.invalid("part of the state"))
      }
      guard last.map({ index > $0 }) ?? true else { throw .misplacedChunk(index) }
      guard
        ChunkTree.verifies(
          chunk.bytes, proof: chunk.proof, at: Int(index), of: Int(state.applicationChunks),
          root: state.applicationRoot)
      else { throw .foreignChunk(index) }
      shown[Int(index)] = chunk.bytes
      last = index
    }
    return ShownBytes(byIndex: shown)
  }
}

/// The verified part of a snapshot.
public struct ShownBytes: Sendable {
  fileprivate let byIndex: [Int: [UInt8]]

  /// The bytes of a range. Throws if some are missing, or if the range is empty.
  public func bytes(_ range: Range<Int>) throws(Unproved) -> [UInt8] {
    guard !range.isEmpty, range.lowerBound >= 0 else { throw .missing(range) }
    var bytes: [UInt8] = []
    for index in ChunkTree.indices(of: range) {
      // Ends at the first missing chunk, so that huge ranges cost nothing.
      guard let chunk = byIndex[index] else { throw .missing(range) }
      let start = index * ChunkTree.chunkSize
      let part = range.clamped(to: start..<start + chunk.count)
      bytes += chunk[part.lowerBound - start..<part.upperBound - start]
    }
    guard bytes.count == range.count else { throw .missing(range) }
    return bytes
  }
}
