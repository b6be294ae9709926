/// The keys of a page above the leaves, as numbers that can be bisected. Every read passes many
/// such pages, and in the page itself each key continues the previous one.
///
/// A key's *head* is its first sixteen bytes after the prefix that all keys of the page share.
struct KeyHeads: Sendable {
  private(set) var prefixLength = 0
  private var heads: [UInt128] = []

  init() {}

  init(prefixLength: Int, count: Int) {
    self.prefixLength = prefixLength
    heads.reserveCapacity(count)
  }

  var footprint: Int { 16 * heads.capacity }

  mutating func append(_ key: UnsafeRawBufferPointer) { heads.append(head(of: key)) }

  /// The index of the last key before `key`, which must have the prefix. Nil if that depends on
  /// more than the heads.
  @inline(__always)
  func lastIndex(before key: UnsafeRawBufferPointer) -> Int? {
    let sought = head(of: key)
    return heads.withUnsafeBufferPointer { heads in
      let next = bisect(0..<heads.count) { heads[$0] >= sought }
      return next < heads.count && heads[next] == sought ? nil : next - 1
    }
  }

  @inline(__always)
  private func head(of key: UnsafeRawBufferPointer) -> UInt128 {
    var head: UInt128 = 0
    let rest = key.part(prefixLength..<min(key.count, prefixLength + 16))
    withUnsafeMutableBytes(of: &head) { $0.copyMemory(from: rest) }
    return head.bigEndian
  }
}
