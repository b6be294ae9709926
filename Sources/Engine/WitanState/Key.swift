import CWitanCrypto

/// Keys are compared byte by byte, and a key comes before all that extend it.
typealias Key = ArraySlice<UInt8>

/// Negative if `a` comes before `b`, zero if they are equal.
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
func forkDepth(_ a: Key, _ b: Key) -> Int {
  a.withUnsafeBytes { a in
    b.withUnsafeBytes { b in
      let count = a.count < b.count ? a.count : b.count
      var index = 0
      while index < count, a[index] == b[index] { index += 1 }
      return 9 * index + (index < count ? 1 + (a[index] ^ b[index]).leadingZeroBitCount : 0)
    }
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
