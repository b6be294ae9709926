import WitanCrypto

/// The unit in which a state is hashed, stored, transferred and proved.
///
/// ```
/// page   height:1 entry+        a leaf has height 0
///        0xFF value             a value that is too long for a leaf
/// entry  shared:1 rest:1 size:2 key payload
/// ```
///
/// A key repeats `shared` bytes of the previous one, followed by `rest` more. The payload is a value
/// of `size` bytes, or a link to another page if `size` is 0xFFFF.
public final class Page: Equatable, Sendable {
  /// A reference to a page, with all that is needed to place it without reading it.
  struct Link {
    let digest: Digest
    let height: Int
    let weight: Int
    /// Whether the page has links of its own.
    let hasLinks: Bool

    static let size = 36

    init(_ bytes: ArraySlice<UInt8>) {
      (digest, height, weight, hasLinks) = bytes.withUnsafeBytes {
        (
          $0.loadUnaligned(as: Digest.self), Int($0[32]), Int($0[33]) | Int($0[34]) << 8,
          $0[35] != 0
        )
      }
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
      isLink = header >> 16 == linkMark
      rest = Range(uncheckedBounds: (start + 4, start + 4 + (header >> 8 & 0xFF)))
      end = rest.upperBound + (isLink ? Link.size : header >> 16)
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
  static let linkMark = 0xFFFF
  /// The maximum size of any page.
  public static let byteLimit = StateMap.valueLimit + 1

  public let bytes: [UInt8]
  /// The SHA-256 of the bytes.
  public let digest: Digest
  let height: Int
  private let weight: Int
  private let hasLinks: Bool
  /// The offset of each entry. The weight limits a page with entries to 25 KB.
  private let starts: [UInt16]

  /// Returns nil if the bytes aren't a page.
  public init?(_ bytes: [UInt8]) {
    guard bytes.count > 1, bytes.count <= Self.byteLimit else { return nil }
    height = Int(bytes[0])
    guard let layout = bytes.withUnsafeBytes(Self.parse) else { return nil }
    (self.bytes, (starts, weight, hasLinks)) = (bytes, layout)
    digest = SHA256.hash(bytes)
  }

  /// A leaf with other values of the same sizes, which is much faster to make than a new one. Nil if
  /// the changes do more than that.
  init?(_ leaf: Page, overwriting changes: ArraySlice<StateMap.Change>) {
    var bytes = leaf.bytes
    for change in changes {
      guard case (let index, true) = leaf.find(change.key[...]), case let entry = leaf.entry(index),
        !entry.isLink, let value = change.value, value.count == entry.payload.count
      else { return nil }
      bytes.replaceSubrange(entry.payload, with: value)
    }
    self.bytes = bytes
    height = 0
    weight = leaf.weight
    starts = leaf.starts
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
        let (shared, rest) = (entry.shared, entry.rest)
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

  public static func == (a: Page, b: Page) -> Bool { a.digest == b.digest }

  /// The weight of an entry in a leaf.
  static func weight(key: Int, payload: Int) -> Int { 4 + key + payload }

  /// The approximate memory of the page.
  public var footprint: Int { 256 + bytes.count + 2 * starts.capacity }

  var count: Int { starts.count }

  /// The encoded link to this page.
  var link: [UInt8] {
    digest.bytes + [UInt8(height), UInt8(weight & 0xFF), UInt8(weight >> 8), hasLinks ? 1 : 0]
  }

  private func entry(_ index: Int) -> Entry {
    bytes.withUnsafeBytes { Entry(at: Int(starts[index]), in: $0) }
  }

  /// In a leaf, the keys of the entries. Above, as much of each child's first key as distinguishes the
  /// child from its neighbours. They aren't stored, since they may need more memory than the page.
  func keys() -> [Key] {
    let entries = bytes.withUnsafeBytes { bytes in starts.map { Entry(at: Int($0), in: bytes) } }
    let size = entries.reduce(0) { $0 + $1.keyLength }
    let all = [UInt8](unsafeUninitializedCapacity: size) { all, count in
      bytes.withUnsafeBufferPointer { bytes in
        guard let base = all.baseAddress, let source = bytes.baseAddress else { return }
        var previous = 0
        for entry in entries {
          (base + count).initialize(from: base + previous, count: entry.shared)
          (base + count + entry.shared).initialize(
            from: source + entry.rest.lowerBound, count: entry.rest.count)
          previous = count
          count = count + entry.keyLength
        }
      }
    }
    var end = 0
    return entries.map { entry in
      end += entry.keyLength
      return all[end - entry.keyLength..<end]
    }
  }

  /// One of ``keys()``. Earlier entries supply its shared bytes.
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

  var firstKey: Key { bytes[entry(0).rest] }

  func payload(at index: Int) -> ArraySlice<UInt8> { bytes[entry(index).payload] }

  func isLink(at index: Int) -> Bool { entry(index).isLink }

  /// Nil if the entry contains its value.
  func link(at index: Int) -> Link? { isLink(at: index) ? Link(payload(at: index)) : nil }

  var links: [Link] { hasLinks ? (0..<count).compactMap(link(at:)) : [] }

  /// The index of the last key that isn't after `key`, or -1, and whether it is that key.
  ///
  /// `key` has `matched` bytes in common with the previous entry. An entry that shares more with that one
  /// is before `key`, too, and one that shares less is after it.
  func find(_ key: Key) -> (index: Int, isEqual: Bool) {
    key.withUnsafeBytes { key in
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
  }
}
