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

  /// The place of an entry, in few bytes: small entries would otherwise fill the cache with these.
  private struct Slot {
    private let bounds: (UInt16, UInt16, UInt16, UInt16)
    let isLink: Bool

    /// The weight limits a page with entries to 25 KB.
    init(key: Range<Int>, payload: Range<Int>, isLink: Bool) {
      bounds = (
        UInt16(key.startIndex), UInt16(key.endIndex), UInt16(payload.startIndex),
        UInt16(payload.endIndex)
      )
      self.isLink = isLink
    }

    var key: Range<Int> { Int(bounds.0)..<Int(bounds.1) }
    var payload: Range<Int> { Int(bounds.2)..<Int(bounds.3) }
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
  private let slots: [Slot]
  /// All keys in full, one after the other.
  private let keys: [UInt8]

  /// Returns nil if the bytes aren't a page.
  public init?(_ bytes: [UInt8]) {
    guard bytes.count > 1, bytes.count <= Self.byteLimit else { return nil }
    height = Int(bytes[0])
    var (slots, weight): ([Slot], Int) = ([], 0)
    let keys = bytes.withUnsafeBytes { Self.parse($0, into: &slots, &weight) }
    guard let keys else { return nil }
    (self.bytes, self.slots, self.keys, self.weight) = (bytes, slots, keys, weight)
    digest = SHA256.hash(bytes)
  }

  /// A leaf with other values of the same sizes, which is much faster to make than a new one. Nil if
  /// the changes do more than that.
  init?(_ leaf: Page, overwriting changes: ArraySlice<StateMap.Change>) {
    var bytes = leaf.bytes
    for change in changes {
      let index = leaf.index(atOrBefore: change.key[...])
      guard index >= 0, !leaf.isLink(at: index), compare(leaf.key(at: index), change.key[...]) == 0,
        let value = change.value, value.count == leaf.slots[index].payload.count
      else { return nil }
      bytes.replaceSubrange(leaf.slots[index].payload, with: value)
    }
    (self.bytes, height, weight, slots, keys) = (bytes, 0, leaf.weight, leaf.slots, leaf.keys)
    digest = SHA256.hash(bytes)
  }

  /// Returns the keys, or nil if the entries aren't valid.
  private static func parse(
    _ bytes: UnsafeRawBufferPointer, into slots: inout [Slot], _ weight: inout Int
  ) -> [UInt8]? {
    let height = Int(bytes[0])
    var (offset, previous) = (height == valueHeight ? bytes.count : 1, 0..<0)
    slots.reserveCapacity(height == valueHeight ? 0 : min(96, bytes.count / 32))
    // Room for the keys of a full page of any height.
    return withUnsafeTemporaryAllocation(byteCount: 96 * StateMap.keyLimit, alignment: 1) { keys in
      while offset < bytes.count {
        guard offset + 4 <= bytes.count else { return nil }
        let (shared, rest) = (Int(bytes[offset]), Int(bytes[offset + 1]))
        let size = Int(bytes[offset + 2]) | Int(bytes[offset + 3]) << 8
        let (isLink, start) = (size == linkMark, offset + 4 + rest)
        let end = start + (isLink ? Link.size : size)
        weight += height == 0 ? Self.weight(key: shared + rest, payload: end - start) : childWeight
        guard end <= bytes.count, weight <= capacity, shared <= previous.count,
          shared + rest <= StateMap.keyLimit
        else { return nil }
        // Heights decrease along every path, and only leaves have values.
        let below = isLink ? Int(bytes[start + 32]) : valueHeight
        guard height == 0 ? below == valueHeight : below < height else { return nil }
        // The first new byte decides the order.
        let ascends =
          rest > 0
          && (shared == previous.count || keys[previous.lowerBound + shared] < bytes[offset + 4])
        guard slots.isEmpty || ascends, let base = keys.baseAddress, let source = bytes.baseAddress
        else { return nil }
        let first = previous.upperBound
        (base + first).copyMemory(from: base + previous.lowerBound, byteCount: shared)
        (base + first + shared).copyMemory(from: source + offset + 4, byteCount: rest)
        (previous, offset) = (first..<first + shared + rest, end)
        slots.append(Slot(key: previous, payload: start..<end, isLink: isLink))
      }
      return [UInt8](UnsafeRawBufferPointer(rebasing: keys[..<previous.upperBound]))
    }
  }

  public static func == (a: Page, b: Page) -> Bool { a.digest == b.digest }

  /// The weight of an entry in a leaf.
  static func weight(key: Int, payload: Int) -> Int { 4 + key + payload }

  /// The approximate memory of the page.
  public var footprint: Int { 256 + bytes.count + keys.capacity + 10 * slots.capacity }

  var count: Int { slots.count }

  /// The encoded link to this page.
  var link: [UInt8] {
    let hasLinks: UInt8 = slots.contains { $0.isLink } ? 1 : 0
    return digest.bytes + [UInt8(height), UInt8(weight & 0xFF), UInt8(weight >> 8), hasLinks]
  }

  /// In a leaf, the key of an entry. Above, as much of the child's first key as distinguishes the
  /// child from its neighbours.
  func key(at index: Int) -> Key { keys[slots[index].key] }

  func payload(at index: Int) -> ArraySlice<UInt8> { bytes[slots[index].payload] }

  func isLink(at index: Int) -> Bool { slots[index].isLink }

  /// Nil if the entry contains its value.
  func link(at index: Int) -> Link? { slots[index].isLink ? Link(payload(at: index)) : nil }

  var links: [Link] { (0..<count).compactMap(link(at:)) }

  /// The index of the last key that isn't after `key`, or -1.
  func index(atOrBefore key: Key) -> Int {
    key.withUnsafeBytes { key in
      keys.withUnsafeBytes { keys in
        bisect(0..<slots.count) { compare(.init(rebasing: keys[slots[$0].key]), key) > 0 } - 1
      }
    }
  }
}
