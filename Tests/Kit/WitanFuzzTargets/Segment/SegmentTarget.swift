import Witan
import WitanNode

extension FuzzTarget {
  static let segment = FuzzTarget(
    "Segment", "A file of stored pages, from a damaged disk or a stranger's folder.",
    examples: exampleSegments, check: checkSegment)

  private static let pages = (UInt8(1)...4).compactMap {
    Page([0xFF] + repeatElement($0, count: 9))
  }

  /// Segments with one batch, and with two.
  private static var exampleSegments: [[UInt8]] {
    let system = MemoryFileSystem()
    let store = try? SegmentStore(on: system)
    return [pages[..<1], pages[1...]].flatMap { batch in
      try? store?.write(Array(batch), deleting: [])
      return system.files.values
    }
  }

  /// The input is one segment, before and after an intact one. It must neither yield a false page, nor
  /// hide a true one, nor keep the store from being written.
  @Sendable private static func checkSegment(_ bytes: [UInt8]) throws(FindingError) -> Bool {
    let system = MemoryFileSystem()
    do {
      system.replace("state/1", with: bytes)
      try SegmentStore(on: system).write([pages[0]], deleting: [])
      system.replace("state/9", with: bytes)
      let store = try SegmentStore(on: system)
      let listed = store.digests(after: .zero, limit: .max)
      for digest in listed {
        let hash = store.page(digest).map { SHA256.hash($0.bytes) }
        try expect(hash ?? digest == digest, "forgery", "\(digest) yields another page")
      }
      try expect(store.page(pages[0].digest) == pages[0], "hidden", "an intact page is missing")
      try store.write(pages, deleting: listed)
      let reopened = try SegmentStore(on: system)
      try expect(
        pages.allSatisfy { reopened.page($0.digest) == $0 }, "lost", "a new page is missing")
      return listed.count > 1
    } catch { throw error as? FindingError ?? FindingError("error", "\(error)") }
  }
}
