import WitanCrypto

/// Finds the pages that no kept state contains, by marking and sweeping in small steps.
///
/// A cycle marks the pages of the states that are kept when it begins. Every later state consists
/// of those and of pages written since. A cycle keeps nothing on disk, so that a crash or an
/// abandoned transfer leaves nothing behind for good.
struct Collector: Sendable {
  /// The first eight bytes of each marked digest. A collision only keeps garbage.
  private var marked: Set<UInt64> = []
  private var visited: Set<Digest> = []
  /// Marked pages whose links aren't marked yet, and whether the latest state contains them.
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

  /// Looks at about `budget` pages, and returns those to delete. Throws if the latest state is
  /// damaged: the pages below the damage would look like garbage.
  mutating func step(
    latest: [Digest], kept: [Digest], budget: Int, in store: some PageStore
  ) throws(StateFault) -> [Digest] {
    if swept == nil {
      ahead = (kept.map { ($0, false) } + latest.map { ($0, true) }).filter { $0.0 != .zero }
      marked = Set(ahead.map { Self.mark(of: $0.digest) })
    }
    // One leaf below each page is read, too. Damage would otherwise build up in data that is never
    // used.
    let sample = Int(latest.reduce(0) { $0 ^ Self.mark(of: $1) } >> 40)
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
      for (index, link) in links.enumerated() {
        marked.insert(Self.mark(of: link.digest))
        if link.hasLinks || index == sample % links.count { ahead.append((link.digest, isLatest)) }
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
