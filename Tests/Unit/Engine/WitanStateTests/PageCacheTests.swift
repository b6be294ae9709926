import Synchronization
import Testing
import WitanCrypto

@testable import WitanState

struct PageCacheTests {
  /// Makes a new page for each read, as a file does, and sees which ones are still in memory.
  private final class Disk: PageSource {
    private struct Loaded: Sendable { weak var page: Page? }

    private let pages: MemoryPages
    private let loaded = Mutex<[Loaded]>([])

    init(_ pages: MemoryPages) { self.pages = pages }

    var loads: Int { loaded.withLock(\.count) }
    var bytesInMemory: Int { loaded.withLock { $0.reduce(0) { $0 + ($1.page?.footprint ?? 0) } } }

    func page(_ digest: Digest) -> Page? {
      let page = pages.page(digest).flatMap { Page($0.bytes) }
      loaded.withLock { $0.append(Loaded(page: page)) }
      return page
    }
  }

  @Test func `links between pages keep no evicted page in memory`() throws {
    var written = StateMap()
    for index in 0..<8_000 {
      try written.set(StateMap.key(index), to: Bytes(repeating: 1, count: 200))
    }
    var pages = MemoryPages()
    let root = try written.save { pages.write([$0], deleting: []) }
    let disk = Disk(pages)
    let limit = 200_000
    let map = StateMap(
      root: root, in: PageCache.Source(cache: PageCache(bytes: limit), store: disk))
    for step in 0..<2_000 {
      #expect(try map.value(of: StateMap.key(step * 7_919 % 8_000)) != nil)
    }
    #expect(disk.bytesInMemory < limit * 11 / 10)
    var cursor = map.entries(withPrefix: [])
    for _ in 0..<7_999 { #expect(try cursor.next() != nil) }
    // A cursor also holds the pages on its path, with their children of the same half.
    withExtendedLifetime(cursor) { #expect(disk.bytesInMemory < limit * 2) }
    let loads = disk.loads
    for _ in 0..<100 { _ = try map.value(of: StateMap.key(1)) }
    #expect(loads > 1_000 && disk.loads < loads + 4)
  }
}
