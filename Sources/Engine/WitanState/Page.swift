import WitanCrypto

/// The unit in which a state is hashed, stored, transferred and proved.
///
/// ```
/// page   height:1 entry+        a leaf has height 0
///        0xFF value             a value that is too long for a leaf
/// entry  shared:1 rest:1 size:2 key payload
/// ```
///
/// A key repeats `shared` bytes of the previous one, followed by `rest` more. The payload is a
/// value of `size` bytes, or a link to another page if `size` is 0xFFFF. With a `size` of up to 128
/// less, as many bytes of a Bloom filter follow the link.
public final class Page: Equatable, Sendable {
  /// A reference to a page, with all that is needed to place it without reading it.
  struct Link {
    let digest: Digest
    let height: Int
    let weight: Int
    /// Whether the page has links of its own.
    let hasLinks: Bool

    static let size = 36
    static let weightBytes = 33...34

    init(_ bytes: UnsafeRawBufferPointer) {
      digest = bytes.loadUnaligned(as: Digest.self)
      height = Int(bytes[32])
      weight = Int(bytes[33]) | Int(bytes[34]) << 8
      hasLinks = bytes[35] != 0
    }
  }

  /// The parts of an entry, as ranges of its page's bytes.
  private struct Entry {
    let shared: Int
    let rest: Range<Int>
    let end: Int
    let isLink: Bool

    /// Needs four bytes.
    @inline(__always)
    init(at start: Int, in bytes: UnsafeRawBufferPointer) {
      let header = Int(bytes.loadUnaligned(fromByteOffset: start, as: UInt32.self).littleEndian)
      shared = header & 0xFF
      isLink = header >> 16 >= linkMark - KeyFilter.byteLimit
      rest = Range(uncheckedBounds: (start + 4, start + 4 + (header >> 8 & 0xFF)))
      end = rest.upperBound + (isLink ? Link.size + linkMark - header >> 16 : header >> 16)
    }

    var keyLength: Int { shared + rest.upperBound - rest.lowerBound }
    var payload: Range<Int> { rest.upperBound..<end }
  }

  /// The maximum weight of a page. A leaf then fits into one page of the operating system.
  static let capacity = 4_032
  /// The weight of each entry above the leaves, so that a page has at most 84 children.
  static let childWeight = 48
  /// The longest value that is stored in its leaf.
  static let inlineLimit = 1_024
  static let valueHeight = 0xFF
  /// The heights of the pages above the trees of a state with deltas: see `Stack`.
  static let halvesHeight = 0xFE
  static let stackHeight = 0xFD
  static let linkMark = 0xFFFF
  /// The maximum size of any page.
  public static let byteLimit = StateMap.valueLimit + 1

  public let bytes: [UInt8]
  /// The SHA-256 of the bytes.
  public let digest: Digest
  let height: Int
  let weight: Int
  let hasLinks: Bool
  /// The offset of each entry. The weight limits a page with entries to 36 KB.
  private let starts: [UInt16]
  /// Empty in a leaf, which is searched in place: most are read only once.
  private let heads: KeyHeads

  /// Returns nil if the bytes aren't a page.
  public convenience init?(_ bytes: [UInt8]) { self.init(bytes, knownAs: nil) }

  /// With a digest, the caller must have made sure that these bytes were stored under it.
  package init?(_ bytes: [UInt8], knownAs known: Digest?) {
    guard bytes.count > 1, bytes.count <= Self.byteLimit else { return nil }
    height = Int(bytes[0])
    guard let layout = bytes.withUnsafeBytes(Self.parse) else { return nil }
    self.bytes = bytes
    (starts, weight, hasLinks) = layout
    heads = height > 0 ? Self.heads(at: layout.starts, in: bytes) : KeyHeads()
    digest = known ?? SHA256.hash(bytes)
  }

  /// A leaf with other values of the same sizes, which is much faster to make than a new one. Nil
  /// if the changes do more than that.
  init?(_ leaf: Page, overwriting range: Range<Int>, of edits: borrowing EditList) {
    var bytes = leaf.bytes
    for index in range {
      let fits = edits.withEdit(at: index) { kind, key, value in
        guard case .value = kind, case (let index, true) = leaf.find(key),
          case let entry = leaf.entry(index),
          !entry.isLink, value.count == entry.payload.count
        else { return false }
        bytes.withUnsafeMutableBytes {
          UnsafeMutableRawBufferPointer(rebasing: $0[entry.payload]).copyMemory(from: value)
        }
        return true
      }
      guard fits else { return nil }
    }
    self.bytes = bytes
    height = 0
    weight = leaf.weight
    starts = leaf.starts
    heads = leaf.heads
    hasLinks = leaf.hasLinks
    digest = SHA256.hash(bytes)
  }

  /// Nil if the entries aren't valid.
  private static func parse(
    _ bytes: UnsafeRawBufferPointer
  ) -> (starts: [UInt16], weight: Int, hasLinks: Bool)? {
    let height = Int(bytes[0])
    guard height != valueHeight else { return ([], 0, false) }
    var starts = [UInt16]()
    var weight = 0
    var hasLinks = false
    var offset = 1
    var length = 0
    starts.reserveCapacity(min(96, bytes.count / 32))
    return withUnsafeTemporaryAllocation(byteCount: StateMap.keyLimit, alignment: 1) { key in
      while offset < bytes.count {
        guard offset + 4 <= bytes.count else { return nil }
        let entry = Entry(at: offset, in: bytes)
        let shared = entry.shared
        let rest = entry.rest
        weight += height == 0 ? shared + entry.end - offset : childWeight
        guard entry.end <= bytes.count, weight <= capacity, shared <= length,
          entry.keyLength <= StateMap.keyLimit
        else { return nil }
        // Heights decrease along every path, and only leaves have values.
        let below = entry.isLink ? Int(bytes[rest.upperBound + 32]) : valueHeight
        guard height == 0 ? below == valueHeight : below < height else { return nil }
        // The first new byte decides the order.
        let ascends = !rest.isEmpty && (shared == length || key[shared] < bytes[rest.lowerBound])
        guard offset == 1 || ascends, let base = key.baseAddress, let source = bytes.baseAddress
        else { return nil }
        (base + shared).copyMemory(
          from: source + rest.lowerBound, byteCount: entry.keyLength - shared)
        starts.append(UInt16(offset))
        offset = entry.end
        length = entry.keyLength
        hasLinks = hasLinks || entry.isLink
      }
      return (starts, weight, hasLinks)
    }
  }

  private static func heads(at starts: [UInt16], in bytes: [UInt8]) -> KeyHeads {
    let shared = starts.dropFirst().lazy.map { Int(bytes[Int($0)]) }.min()
    var heads = KeyHeads(prefixLength: shared ?? 0, count: starts.count)
    forEachEntry(at: starts, in: bytes) { _, key, _, _ in heads.append(key) }
    return heads
  }

  public static func == (a: Page, b: Page) -> Bool { a.digest == b.digest }

  /// The weight of an entry in a leaf.
  static func weight(key: Int, payload: Int) -> Int { 4 + key + payload }

  /// The approximate memory of the page.
  public var footprint: Int { 256 + bytes.count + 2 * starts.capacity + heads.footprint }

  var count: Int { starts.count }

  /// The encoded link to this page.
  var link: [UInt8] {
    digest.bytes + [UInt8(height), UInt8(weight & 0xFF), UInt8(weight >> 8), hasLinks ? 1 : 0]
  }

  /// The first four bytes of an entry.
  static func header(shared: Int, rest: Int, payload: Int, isLink: Bool) -> UInt32 {
    let size = isLink ? linkMark - (payload - Link.size) : payload
    return UInt32(truncatingIfNeeded: shared | rest << 8 | size << 16).littleEndian
  }

  private func entry(_ index: Int) -> Entry {
    bytes.withUnsafeBytes { Entry(at: Int(starts[index]), in: $0) }
  }

  /// The pointers are valid only during the call.
  typealias Visitor = (
    _ index: Int, _ key: UnsafeRawBufferPointer, _ payload: UnsafeRawBufferPointer, _ isLink: Bool
  ) throws -> Void

  /// Visits the entries in order.
  @inline(__always)
  func forEachEntry(_ body: Visitor) rethrows { try Self.forEachEntry(at: starts, in: bytes, body) }

  @inline(__always)
  private static func forEachEntry(at starts: [UInt16], in bytes: [UInt8], _ body: Visitor) rethrows
  {
    try withUnsafeTemporaryAllocation(byteCount: StateMap.keyLimit, alignment: 1) { key in
      try bytes.withUnsafeBytes { bytes in
        for index in starts.indices {
          let entry = Entry(at: Int(starts[index]), in: bytes)
          UnsafeMutableRawBufferPointer(rebasing: key[entry.shared...]).copyMemory(
            from: bytes.part(entry.rest))
          try body(
            index, .init(rebasing: key[..<entry.keyLength]), bytes.part(entry.payload), entry.isLink
          )
        }
      }
    }
  }

  /// Turns the key of the previous entry into that of this one.
  func advance(_ key: inout [UInt8], to index: Int) {
    let entry = entry(index)
    key.removeLast(key.count - entry.shared)
    bytes.withUnsafeBytes { key.append(contentsOf: $0.part(entry.rest)) }
  }

  /// In a leaf, the key of an entry. Above, as much of a child's first key as distinguishes the
  /// child from its neighbours. Earlier entries supply the shared bytes.
  func key(at index: Int) -> [UInt8] {
    bytes.withUnsafeBytes { bytes in
      let length = Entry(at: Int(starts[index]), in: bytes).keyLength
      return [UInt8](unsafeUninitializedCapacity: length) { key, count in
        guard let base = key.baseAddress, let source = bytes.baseAddress else { return }
        var missing = length
        var index = index
        // The first entry shares nothing.
        while missing > 0 {
          let entry = Entry(at: Int(starts[index]), in: bytes)
          if entry.shared < missing {
            UnsafeMutableRawPointer(base + entry.shared).copyMemory(
              from: source + entry.rest.lowerBound, byteCount: missing - entry.shared)
            missing = entry.shared
          }
          index -= 1
        }
        count = length
      }
    }
  }

  var firstKey: ArraySlice<UInt8> { bytes[entry(0).rest] }

  @inline(__always)
  func withPayload<Result>(at index: Int, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    bytes.withUnsafeBytes { body($0.part(Entry(at: Int(starts[index]), in: $0).payload)) }
  }

  func isLink(at index: Int) -> Bool { entry(index).isLink }

  /// Nil if the entry contains its value.
  func link(at index: Int) -> Link? { isLink(at: index) ? withPayload(at: index, Link.init) : nil }

  var links: [Link] { hasLinks ? (0..<count).compactMap(link(at:)) : [] }

  /// The index of the last key that isn't after `key`, or -1, and whether it is that key.
  func find(_ key: UnsafeRawBufferPointer) -> (index: Int, isEqual: Bool) {
    guard height > 0, hasCommonPrefix(key), let index = heads.lastIndex(before: key) else {
      return scan(for: key)
    }
    return (index, false)
  }

  /// The first key follows the height and its entry's header.
  @inline(__always)
  private func hasCommonPrefix(_ key: UnsafeRawBufferPointer) -> Bool {
    let length = heads.prefixLength
    guard length > 0, length <= key.count else { return length == 0 }
    return bytes.withUnsafeBytes { compare($0.part(5..<5 + length), key.part(0..<length)) == 0 }
  }

  /// `key` has `matched` bytes in common with the previous entry. An entry that shares more with
  /// that one is before `key`, too, and one that shares less is after it.
  private func scan(for key: UnsafeRawBufferPointer) -> (index: Int, isEqual: Bool) {
    bytes.withUnsafeBytes { bytes in
      var index = -1
      var matched = 0
      while index + 1 < starts.count {
        let entry = Entry(at: Int(starts[index + 1]), in: bytes)
        if entry.shared < matched { break }
        if entry.shared == matched {
          let base = entry.rest.lowerBound - matched
          let end = min(key.count, entry.keyLength)
          while matched < end, bytes[base + matched] == key[matched] { matched += 1 }
          if matched == key.count {
            return matched == entry.keyLength ? (index + 1, true) : (index, false)
          }
          if matched < end, bytes[base + matched] > key[matched] { break }
        }
        index += 1
      }
      return (index, false)
    }
  }

  func find(_ key: [UInt8]) -> (index: Int, isEqual: Bool) { key.withUnsafeBytes { find($0) } }
}
