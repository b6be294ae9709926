import CWitanCrypto

/// Negative if `a` comes before `b`, zero if they are equal. Keys are compared byte by byte, and a
/// key comes before all that extend it.
@inline(__always)
package func compare(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Int {
  guard let left = a.baseAddress, let right = b.baseAddress else { return a.count - b.count }
  let order = memcmp(left, right, a.count < b.count ? a.count : b.count)
  return order == 0 ? a.count - b.count : Int(order)
}

package func compare(_ a: ArraySlice<UInt8>, _ b: ArraySlice<UInt8>) -> Int {
  a.withUnsafeBytes { a in b.withUnsafeBytes { compare(a, $0) } }
}

/// The position at which two keys part in the trie.
///
/// Each byte takes nine positions: the first says whether the key continues, the others are its
/// bits. Divided by nine, the result is the length of the common prefix.
func forkDepth(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Int {
  let count = a.count < b.count ? a.count : b.count
  var index = 0
  while index < count, a[index] == b[index] { index += 1 }
  return 9 * index + (index < count ? 1 + (a[index] ^ b[index]).leadingZeroBitCount : 0)
}

func compare(_ a: [UInt8], _ b: [UInt8]) -> Int {
  a.withUnsafeBytes { a in b.withUnsafeBytes { compare(a, $0) } }
}

extension UnsafeRawBufferPointer {
  @inline(__always)
  func part(_ range: Range<Int>) -> Self { Self(rebasing: self[range]) }

  /// A fast sum of the bytes, which is the same on every platform. Collisions are easy to find.
  func mixed(into seed: UInt64) -> UInt64 {
    var sum = seed &+ UInt64(count)
    var index = 0
    while index < count {
      let isWord = index + 8 <= count
      sum ^=
        isWord
        ? loadUnaligned(fromByteOffset: index, as: UInt64.self).littleEndian : UInt64(self[index])
      sum = (sum ^ sum &>> 29) &* 0x9E37_79B9_7F4A_7C15
      index += isWord ? 8 : 1
    }
    return sum
  }
}

/// The first index in a range at which `isAfter` is true. It must be true for all later ones.
@inlinable @inline(__always)
package func bisect(_ range: Range<Int>, isAfter: (Int) -> Bool) -> Int {
  var low = range.lowerBound
  var high = range.upperBound
  while low < high {
    let middle = (low + high) / 2
    if isAfter(middle) { high = middle } else { low = middle + 1 }
  }
  return low
}
