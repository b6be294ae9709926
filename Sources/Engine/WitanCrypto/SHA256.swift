import CWitanCrypto

/// Incremental SHA-256 (FIPS 180-4) on libcrypto's low-level API: no provider look-up, no heap
/// allocation, and hardware instructions where available.
///
/// It is a value type, so a common prefix needs to be hashed only once.
public struct SHA256: Sendable {
  @usableFromInline var context = SHA256_CTX()

  @inlinable
  public init() { SHA256_Init(&context) }

  @inlinable
  public mutating func update(_ bytes: UnsafeRawBufferPointer) {
    SHA256_Update(&context, bytes.baseAddress, bytes.count)
  }

  @inlinable
  public mutating func update(_ value: some FixedBytes) {
    value.withBytes { update($0) }
  }

  @inlinable
  public consuming func finish() -> Digest {
    var digest = Digest()
    withUnsafeMutableBytes(of: &digest) {
      _ = SHA256_Final($0.baseAddress?.assumingMemoryBound(to: UInt8.self), &context)
    }
    return digest
  }

  @inlinable
  public static func hash(_ bytes: UnsafeRawBufferPointer) -> Digest {
    var hash = SHA256()
    hash.update(bytes)
    return hash.finish()
  }

  @inlinable
  public static func hash(_ bytes: [UInt8]) -> Digest {
    bytes.withUnsafeBytes { hash($0) }
  }
}
