import WitanCrypto

/// The garbage collector for pages. It finds the stored pages that belong to no state that must be
/// kept, by marking and sweeping in small steps.
///
/// A cycle marks the pages of the states that are kept when it begins, and each page that is
/// written during the cycle. Every later state consists only of such pages. A cycle stores nothing
/// on disk, and examines all stored pages, so the garbage of a crash or of an abandoned state
/// transfer is found by a later cycle.
struct Collector: Sendable {
  /// The first eight bytes of the digest of each marked page. A collision is harmless: it only
  /// keeps a page that is garbage.
  private var marked: Set<UInt64> = []
  private var visited: Set<Digest> = []
  /// The marked pages whose children still have to be marked, each with whether the latest state
  /// contains it.
  private var ahead: [(digest: Digest, isLatest: Bool)] = []
  /// The digest up to which the store is swept; nil between cycles.
  private var swept: Digest?

  var isIdle: Bool { swept == nil }

  private static func mark(of digest: Digest) -> UInt64 {
    digest.withBytes { $0.loadUnaligned(as: UInt64.self) }
  }

  mutating func recordWritten(_ page: Page) {
    if swept != nil { marked.insert(Self.mark(of: page.digest)) }
  }

  /// Marks or sweeps about `budget` pages, and returns the digests of those to delete. `latest` are
  /// the roots of the latest state, and `kept` those of other states to keep. Throws if the latest
  /// state is damaged, because the pages below the damage would look like garbage.
  mutating func step(
    latest: [Digest], kept: [Digest], budget: Int, in store: some PageStore
  ) throws(StateError) -> [Digest] {
    if swept == nil {
      ahead = (kept.map { ($0, false) } + latest.map { ($0, true) }).filter { $0.0 != .zero }
      marked = Set(ahead.map { Self.mark(of: $0.digest) })
    }
    var budget = budget
    var position = swept ?? .zero
    swept = position
    while budget > 0, let (digest, isLatest) = ahead.popLast() {
      guard visited.insert(digest).inserted else { continue }
      guard let page = store.page(digest), page.digest == digest else {
        if isLatest { throw .missing(digest) }
        continue
      }
      let links = page.links
      for link in links {
        marked.insert(Self.mark(of: link.digest))
        if link.hasLinks { ahead.append((link.digest, isLatest)) }
      }
      budget -= max(1, links.count)
    }
    guard budget > 0 else { return [] }
    let digests = store.digests(after: position, limit: budget)
    let garbage = digests.filter { !marked.contains(Self.mark(of: $0)) }
    position = digests.last ?? position
    if digests.count < budget { self = Collector() } else { swept = position }
    return garbage
  }
}
