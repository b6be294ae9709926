/// The sessions at a checkpoint, split into chunks under a Merkle root for state transfer.
///
/// ```
/// slots   the sessions
/// pages   a fixed number of slots; a leaf commits to the digest of each session in the page
/// chunks  as many successive pages as fit
/// ```
///
/// Changing a session hashes only its own bytes again, however large the replies next to it are.
/// Small replies don't lead to many small chunks.
struct SessionImage: Sendable {
  private(set) var sessions = SessionList()
  private let pageSlots: Int
  /// The leaf and the encoded size of each page.
  private var pages = [SessionChunk.leaf(of: [], at: 0)]
  private var pageSizes = [0]
  /// The first page of each chunk.
  private var starts = [0]
  private var chunks: MerkleTree

  init(parameters: Parameters) {
    pageSlots = Self.pageSlots(parameters)
    chunks = MerkleTree(leaves: [SessionChunk.leaf(of: pages[...], at: 0)])
  }

  /// The number of slots in a page. A page fits in a chunk even with the largest replies.
  static func pageSlots(_ parameters: Parameters) -> Int {
    let size = Session.sizeLimit(replyBytes: parameters.replyByteLimit)
    return min(64, max(1, (Bounds.chunkBytes - SessionChunk.minimumSize) / size))
  }

  /// Commits to every chunk and their number.
  var root: Digest { chunks.root }

  /// At least one.
  var count: Int { chunks.count }

  /// Replaces the sessions. `digests` and `sizes` have an element for each session; `slots` are the
  /// changed ones in ascending order.
  mutating func update(
    to sessions: SessionList, digests: [Digest], sizes: [Int], changed slots: [Int]
  ) {
    self.sessions = sessions
    var changed: [Int] = []
    for slot in slots where changed.last != slot / pageSlots { changed.append(slot / pageSlots) }
    // The last page may have lost sessions.
    let last = max(0, sessions.count - 1) / pageSlots
    if changed.last != last { changed.append(last) }
    let gone = max(0, pages.count - last - 1)
    pages.removeLast(gone)
    pageSizes.removeLast(gone)
    for page in changed {
      let slots = page * pageSlots..<min(sessions.count, (page + 1) * pageSlots)
      let leaf = SessionChunk.leaf(of: digests[slots], at: page)
      let size = sizes[slots].reduce(0, +)
      if page < pages.count {
        (pages[page], pageSizes[page]) = (leaf, size)
      } else {
        pages.append(leaf)
        pageSizes.append(size)
      }
    }
    pack()
  }

  /// Fills each chunk with as many pages as fit, so that one client's large reply doesn't lead to
  /// many small chunks.
  private mutating func pack() {
    starts = [0]
    var size = 0
    for (page, pageSize) in pageSizes.enumerated() {
      if page > 0, size + pageSize > ChunkTree.chunkSize {
        starts.append(page)
        size = 0
      }
      size += pageSize
    }
    chunks = MerkleTree(
      leaves: starts.indices.map { SessionChunk.leaf(of: pages[pageRange($0)], at: starts[$0]) })
  }

  private func pageRange(_ chunk: Int) -> Range<Int> {
    starts[chunk]..<(chunk + 1 < starts.count ? starts[chunk + 1] : pages.count)
  }

  /// A chunk with its Merkle path, or nil if the index is out of range.
  func chunk(_ index: Int) -> (bytes: [UInt8], proof: [Digest])? {
    guard let proof = chunks.proof(of: index) else { return nil }
    let range = pageRange(index)
    let slots = range.lowerBound * pageSlots..<min(sessions.count, range.upperBound * pageSlots)
    let chunk = SessionChunk(
      firstPage: UInt32(range.lowerBound), sessions: slots.map { sessions[$0] })
    return (chunk.encoded, proof)
  }
}

/// The sessions of successive pages.
struct SessionChunk {
  /// The index of the first page, which the leaves commit to.
  let firstPage: UInt32
  let sessions: [Session]

  static let minimumSize = 4 + 4

  /// Whether this is the chunk at `index` under a root over `count` chunks.
  func verifies(
    pageSlots: Int, proof: [Digest], at index: Int, of count: Int, root: Digest
  ) -> Bool {
    let digests = sessions.map(\.encodedDigest)
    let leaves = stride(from: 0, to: max(1, digests.count), by: pageSlots).map { start in
      Self.leaf(
        of: digests[start..<min(digests.count, start + pageSlots)],
        at: Int(firstPage) + start / pageSlots)
    }
    return MerkleTree.verifies(
      Self.leaf(of: leaves[...], at: Int(firstPage)), proof: proof, at: index, of: count, root: root
    )
  }

  /// The leaf of a page with these session digests, or of a chunk with these page leaves.
  static func leaf(of digests: ArraySlice<Digest>, at index: Int) -> Digest {
    digests.withUnsafeBytes { MerkleTree.leaf($0, at: index) }
  }
}

extension SessionChunk: Canonical {
  func encode(to writer: inout ByteWriter) {
    writer.write(firstPage)
    writer.write(sessions)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    firstPage = try reader.readUInt32()
    sessions = try reader.readArray(
      "sessions", limit: SessionTable.countLimit, minimumSize: Session.minimumSize)
  }
}
