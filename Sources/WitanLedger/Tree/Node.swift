import Witan

/// A node of a tree: an entry, a fork, or a stub for a part that isn't loaded.
enum Node: Sendable {
  case leaf(Leaf)
  case fork(Fork)
  case stub(Stub)

  var digest: Digest {
    switch self {
    case .leaf(let leaf): leaf.digest
    case .fork(let fork): fork.digest
    case .stub(let stub): stub.digest
    }
  }

  /// The total size of the entries below in bytes.
  var weight: UInt64 {
    switch self {
    case .leaf(let leaf): leaf.weight
    case .fork(let fork): fork.weight
    case .stub(let stub): stub.weight
    }
  }
}

/// An entry. Its value is tail-allocated behind the header, which saves an allocation and a pointer
/// per entry.
struct Leaf: @unchecked Sendable {
  // Unchecked, because the buffer is never written after initialisation.

  struct Header {
    let digest: Digest
    let key: Digest
    let count: UInt32
  }

  private let buffer: ManagedBuffer<Header, UInt8>

  /// The size of an entry without its value: the key and a length.
  static let overhead = 36
  static let tag: UInt8 = 0x10

  init(key: Digest, value: [UInt8]) {
    let digest = Self.digest(key: key, value: value)
    buffer = ManagedBuffer.create(minimumCapacity: value.count) { _ in
      Header(digest: digest, key: key, count: UInt32(truncatingIfNeeded: value.count))
    }
    buffer.withUnsafeMutablePointerToElements { target in
      value.withUnsafeBufferPointer { source in
        if let base = source.baseAddress { target.initialize(from: base, count: source.count) }
      }
    }
  }

  var digest: Digest { buffer.header.digest }
  var key: Digest { buffer.header.key }
  var weight: UInt64 { UInt64(Self.overhead) + UInt64(buffer.header.count) }

  var value: [UInt8] {
    buffer.withUnsafeMutablePointers { header, bytes in
      [UInt8](UnsafeBufferPointer(start: bytes, count: Int(header.pointee.count)))
    }
  }

  func hasValue(_ other: [UInt8]) -> Bool {
    buffer.withUnsafeMutablePointers { header, bytes in
      UnsafeBufferPointer(start: bytes, count: Int(header.pointee.count)).elementsEqual(other)
    }
  }

  static func digest(key: Digest, value: [UInt8]) -> Digest {
    withUnsafeTemporaryAllocation(byteCount: 33 + value.count, alignment: 8) { buffer in
      buffer[0] = tag
      buffer.storeBytes(of: key, toByteOffset: 1, as: Digest.self)
      UnsafeMutableRawBufferPointer(rebasing: buffer[33...]).copyBytes(from: value)
      return SHA256.hash(UnsafeRawBufferPointer(buffer))
    }
  }
}

/// A branch: all keys below share the bits before `depth`, and keys on the left have a 0 there.
final class Fork: Sendable {
  let digest: Digest
  let left: Node
  let right: Node
  /// The weight in the upper 56 bits and the depth in the lower 8, to save memory.
  private let packed: UInt64

  var depth: Int { Int(packed & 0xff) }
  var weight: UInt64 { packed >> 8 }

  init(depth: Int, left: Node, right: Node) {
    let weights = (left.weight, right.weight)
    digest = Self.digest(
      depth: UInt8(truncatingIfNeeded: depth), weights: weights,
      digests: (left.digest, right.digest))
    packed = (weights.0 &+ weights.1) << 8 | UInt64(UInt8(truncatingIfNeeded: depth))
    self.left = left
    self.right = right
  }

  static let tag: UInt8 = 0x11

  /// The digest covers the weights, so the root determines the byte offset of each entry.
  static func digest(
    depth: UInt8, weights: (UInt64, UInt64), digests: (Digest, Digest)
  ) -> Digest {
    withUnsafeTemporaryAllocation(byteCount: 82, alignment: 8) { buffer in
      buffer[0] = tag
      buffer[1] = depth
      buffer.storeBytes(of: weights.0.littleEndian, toByteOffset: 2, as: UInt64.self)
      buffer.storeBytes(of: weights.1.littleEndian, toByteOffset: 10, as: UInt64.self)
      buffer.storeBytes(of: digests.0, toByteOffset: 18, as: Digest.self)
      buffer.storeBytes(of: digests.1, toByteOffset: 50, as: Digest.self)
      return SHA256.hash(UnsafeRawBufferPointer(buffer))
    }
  }
}

/// A node that isn't loaded, or that a proof hides.
final class Stub: Sendable {
  let digest: Digest
  let weight: UInt64

  init(digest: Digest, weight: UInt64) {
    self.digest = digest
    self.weight = weight
  }
}

extension Digest {
  /// The bit at a position, starting with the most significant bit of the first byte.
  @inline(__always)
  func bit(_ index: Int) -> Bool {
    withBytes { $0[index >> 3] >> UInt8(7 - index & 7) & 1 == 1 }
  }

  /// The first bit at which two keys differ; 256 if they are equal.
  @inline(__always)
  func parting(from other: Digest) -> Int {
    withBytes { mine in
      other.withBytes { theirs in
        for word in 0..<4 {
          let difference =
            mine.loadUnaligned(fromByteOffset: 8 * word, as: UInt64.self)
            ^ theirs.loadUnaligned(fromByteOffset: 8 * word, as: UInt64.self)
          if difference != 0 { return 64 * word + difference.bigEndian.leadingZeroBitCount }
        }
        return 256
      }
    }
  }
}
