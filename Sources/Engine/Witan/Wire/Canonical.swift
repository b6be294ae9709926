/// A value with exactly one encoding: decoding and encoding are inverse to each other.
public protocol Canonical: Sendable {
  func encode(to writer: inout ByteWriter)

  init(from reader: inout ByteReader) throws(FormatError)
}

extension Canonical {
  public var encoded: [UInt8] {
    var writer = ByteWriter()
    encode(to: &writer)
    return writer.finish()
  }

  /// Decodes a value that must take up all of `bytes`. Throws if there are bytes left.
  public init(decoding bytes: [UInt8]) throws(FormatError) {
    self = try bytes.withUnsafeBufferPointer { (bytes) throws(FormatError) -> Self in
      try Self(decoding: UnsafeRawBufferPointer(bytes))
    }
  }

  /// Decodes a value that must take up all of `bytes`. Throws if there are bytes left.
  @inlinable
  public init(decoding bytes: UnsafeRawBufferPointer) throws(FormatError) {
    var reader = ByteReader(bytes)
    let value = try Self(from: &reader)
    try reader.finish()
    self = value
  }

  /// The digest of the encoded value.
  public var encodedDigest: Digest { encodedDigest(after: "") }

  /// The digest of `tag` followed by the encoded value. The tag provides domain separation, so that
  /// values of different kinds don't share a digest.
  func encodedDigest(after tag: StaticString) -> Digest {
    var writer = ByteWriter()
    writer.write(raw: tag)
    encode(to: &writer)
    return writer.withBytes { SHA256.hash($0) }
  }
}

extension FixedBytes where Self: Canonical {
  @inlinable
  public func encode(to writer: inout ByteWriter) { withBytes { writer.write(raw: $0) } }

  @inlinable
  public init(from reader: inout ByteReader) throws(FormatError) { self = try reader.readFixed() }
}

extension Digest: Canonical {}
extension PublicKey: Canonical {}
extension Signature: Canonical {}

extension UInt32: Canonical {
  @inlinable
  public func encode(to writer: inout ByteWriter) { writer.write(self) }

  @inlinable
  public init(from reader: inout ByteReader) throws(FormatError) { self = try reader.readUInt32() }
}

extension UInt64: Canonical {
  @inlinable
  public func encode(to writer: inout ByteWriter) { writer.write(self) }

  @inlinable
  public init(from reader: inout ByteReader) throws(FormatError) { self = try reader.readUInt64() }
}
