import WitanCrypto

@testable import Witan

/// Transfers of invented pages, without a host.
extension StateTransfer {
  private static let pages = (0..<UInt32(400 * Bounds.chunkPages)).compactMap {
    Page([0xFF] + $0.encoded)
  }
  private static let digests = pages.map(\.digest)
  private static let pagesByDigest = Dictionary(uniqueKeysWithValues: zip(digests, pages))

  /// Begins a transfer that lacks up to 400 full chunks.
  mutating func begin(_ target: Position?, chunks: Int, from source: ReplicaID) {
    guard let target else { return }
    beginFetching(target, from: source)
    addMissingPages(Array(Self.digests[..<(chunks * Bounds.chunkPages)]))
  }

  mutating func ask(_ peers: [Peer], at now: Micros, timeout: Micros) -> [(StateQuery, ReplicaID)] {
    nextQueries(peers: peers, knownEpoch: 0, now: now, timeout: timeout)
  }

  /// Delivers all pages of a query. Returns false if they aren't awaited any more.
  @discardableResult
  mutating func answer(_ query: StateQuery, from peer: ReplicaID, at now: Micros) -> Bool {
    let pages = query.pages.compactMap { Self.pagesByDigest[$0] }
    return settleQuery(
      with: StateChunk(query: query.statementDigest, pages: pages), from: peer, at: now)
      == true
  }
}
