import Synchronization
import WitanCrypto

/// Recently read pages, within a limit of memory. A digest names the same page forever, so that no
/// entry is ever outdated.
final class PageCache: Sendable {
  /// The pages in front of a store.
  struct Source: PageSource {
    let cache: PageCache
    let store: any PageSource

    func page(_ digest: Digest) -> Page? { cache.page(digest, from: store) }
  }

  /// When the newer half is full, it replaces the older one. Pages that are read move to the newer.
  /// The keys are the first eight bytes of the digests.
  private struct Halves {
    var newer: [UInt64: Page] = [:]
    var older: [UInt64: Page] = [:]
    var bytes = 0
  }

  private let limit: Int
  private let halves = Mutex(Halves())

  init(bytes: Int) { limit = bytes / 2 }

  func page(_ digest: Digest, from store: any PageSource) -> Page? {
    let key = digest.withBytes { $0.loadUnaligned(as: UInt64.self) }
    let (newer, older) = halves.withLock { halves in
      halves.newer[key].map { ($0, nil) } ?? (nil, halves.older[key]) as (Page?, Page?)
    }
    if newer?.digest == digest { return newer }
    guard let page = older?.digest == digest ? older : store.page(digest), page.digest == digest
    else { return nil }
    halves.withLock { halves in
      if halves.bytes > limit { halves = Halves(older: halves.newer) }
      halves.newer[key] = page
      halves.bytes += page.footprint
    }
    return page
  }
}
