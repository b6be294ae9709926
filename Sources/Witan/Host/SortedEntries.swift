/// Reads the entries in a snapshot of a `KeyValueStore` by index.
///
/// The number of entries and the offset at which each one ends have fixed positions in the
/// snapshot, so that an entry's index determines its bytes. (If an entry's own bytes determined its
/// end, a value could contain a forged entry.) The entries are sorted by key and certified by a
/// quorum: a key that lies between two adjacent entries is absent.
struct SortedEntries {
  /// Reads a range of the snapshot.
  typealias Source = (Range<Int>) throws(Unproved) -> [UInt8]

  private static let countOffset = 32 + 8
  private static let endsOffset = countOffset + 4

  private let source: Source
  let count: Int

  init(_ source: @escaping Source) throws(Unproved) {
    self.source = source
    let count: UInt32 = try Self.decode(source(Self.countOffset..<Self.endsOffset))
    self.count = Int(count)
  }

  func entry(at index: Int) throws(Unproved) -> KeyValueStore.Entry {
    let start = index == 0 ? 0 : try end(at: index - 1)
    let end = try end(at: index)
    let base = Self.endsOffset + 8 * count
    guard start < end else { throw .malformed(.invalid("end of an entry")) }
    return try Self.decode(source(base + start..<base + end))
  }

  private func end(at index: Int) throws(Unproved) -> Int {
    let offset = Self.endsOffset + 8 * index
    let end: UInt64 = try Self.decode(source(offset..<offset + 8))
    // No snapshot is longer. This also rules out overflows below.
    guard end < UInt64(Bounds.chunks) * UInt64(ChunkTree.chunkSize) else {
      throw .malformed(.invalid("end of an entry"))
    }
    return Int(end)
  }

  /// The number of entries with a smaller key: the index at which the key is or would be.
  func index(of key: [UInt8]) throws(Unproved) -> Int {
    var low = 0
    var high = count
    while low < high {
      let middle = (low + high) / 2
      if try entry(at: middle).key.lexicographicallyPrecedes(key) {
        low = middle + 1
      } else {
        high = middle
      }
    }
    return low
  }

  /// The value of a key, given the index at which it is or would be.
  func finding(of key: [UInt8], at index: Int) throws(Unproved) -> KeyValueStore.Finding {
    guard (0...count).contains(index) else { throw .irrelevant("the place") }
    if index < count {
      let entry = try entry(at: index)
      if entry.key == key { return .value(entry.value) }
      guard key.lexicographicallyPrecedes(entry.key) else { throw .irrelevant("the entry") }
    }
    if index > 0 {
      let before = try entry(at: index - 1)
      guard before.key.lexicographicallyPrecedes(key) else { throw .irrelevant("the entry before") }
    }
    return .absent
  }

  private static func decode<Value: Canonical>(_ bytes: [UInt8]) throws(Unproved) -> Value {
    do { return try Value(decoding: bytes) } catch { throw .malformed(error) }
  }
}
