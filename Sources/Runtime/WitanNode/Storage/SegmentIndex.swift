import Witan

/// The place of each stored page, and the use of each segment. It exists only in memory, and is built
/// from the segments when they are opened.
struct SegmentIndex {
  struct Place: Equatable {
    let segment: UInt32
    let extent: SegmentFormat.Extent
  }

  struct Segment {
    var size = 0
    /// The bytes of the pages that the index finds here. The rest is garbage.
    var liveBytes = 0
    /// Whether a part of it can't be read. It is then kept aside instead of deleted.
    var isDamaged = false
    /// Whether its pages were copied. Those that remain can't be read, so another try is useless.
    var wasCopied = false
  }

  /// The memory for a page: an entry of 44 bytes, in a table that may be only three eighths full.
  static let bytesPerPage = 120
  private static let bucketBits = 12

  var segments: [UInt32: Segment] = [:]
  private(set) var pageCount = 0
  /// One table for each beginning of a digest. The collector goes through the digests in order, and
  /// so has to sort only one small table at a time.
  private var buckets = [[Digest: Place]](repeating: [:], count: 1 << bucketBits)

  private static func bucket(of digest: Digest) -> Int {
    digest.withBytes { (Int($0[0]) << 8 | Int($0[1])) >> (16 - bucketBits) }
  }

  subscript(digest: Digest) -> Place? {
    get { buckets[Self.bucket(of: digest)][digest] }
    set {
      if let old = exchange(&buckets[Self.bucket(of: digest)][digest], with: newValue) {
        segments[old.segment]?.liveBytes -= Int(old.extent.size)
        pageCount -= 1
      }
      guard let newValue else { return }
      segments[newValue.segment]?.liveBytes += Int(newValue.extent.size)
      pageCount += 1
    }
  }

  func digests(after digest: Digest, limit: Int) -> [Digest] {
    var found: [Digest] = []
    var index = Self.bucket(of: digest)
    // Most tables of a small state are empty.
    while index < 1 << Self.bucketBits, found.count < limit {
      if !buckets[index].isEmpty { found += buckets[index].keys.filter { $0 > digest }.sorted() }
      index += 1
    }
    return Array(found.prefix(limit))
  }

  /// The segment with the smallest share of live pages, if more than half of all bytes are garbage.
  /// Most segments die as a whole, because their pages were written together, and need no copy.
  func sparsest(except head: UInt32?) -> UInt32? {
    let candidates = segments.filter { $0.key != head && !$0.value.wasCopied }
    guard candidates.values.reduce(0, { $0 + $1.size - 2 * $1.liveBytes }) > 0 else { return nil }
    func order(_ number: UInt32, _ segment: Segment) -> (Double, UInt32) {
      (Double(segment.liveBytes) / Double(max(1, segment.size)), number)
    }
    return candidates.min { order($0.key, $0.value) < order($1.key, $1.value) }?.key
  }
}
