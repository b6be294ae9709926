/// A value that is `Codable` through its own binary encoding: as a byte string in ``CBOR``, and as
/// hexadecimal text in JSON and other formats. To get a more readable form in those other formats,
/// implement `Codable`'s two methods yourself; CBOR doesn't call them.
public protocol CodableAsBytes: Canonical, Codable {}

extension CodableAsBytes {
  public func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(Hex.encode(encoded))
  }

  public init(from decoder: any Decoder) throws {
    guard let bytes = Hex.decode(try String(from: decoder)) else {
      throw FormatError.invalid("hexadecimal text")
    }
    try self.init(decoding: bytes)
  }

  /// Appends a value as a CBOR byte string. Its type `Value` must be `Self`, because the cast is
  /// unchecked.
  @inline(__always)
  static func append<Value>(_ value: Value, to bytes: inout [UInt8]) {
    var writer = ByteWriter()
    writer.write(unsafeBitCast(value, to: Self.self))
    if bytes.isEmpty { bytes.reserveCapacity(writer.count + 5) }
    bytes.append(.bytes, UInt64(writer.count))
    writer.withBytes { bytes.append(contentsOf: $0) }
  }

  @inline(__always)
  static func read<Value>(from decoder: CBORDecoder) throws -> Value {
    let value = try decoder.string(of: .bytes).withUnsafeBytes { try Self(decoding: $0) }
    return unsafeBitCast(value, to: Value.self)
  }
}

extension BlockHeader: CodableAsBytes {}
extension CheckpointCertificate: CodableAsBytes {}
extension Digest: CodableAsBytes {}
extension Evidence: CodableAsBytes {}
extension Genesis: CodableAsBytes {}
extension Member: CodableAsBytes {}
extension Membership: CodableAsBytes {}
extension Parameters: CodableAsBytes {}
extension PublicKey: CodableAsBytes {}
extension Receipt: CodableAsBytes {}
extension Signature: CodableAsBytes {}
extension TrustedCheckpoint: CodableAsBytes {}

/// A `Codable` value whose ``CBOR`` is its only encoding, so that it can be hashed and signed.
/// Encoding it must not throw.
public protocol CanonicalAsCBOR: Canonical, Codable {}

extension CanonicalAsCBOR {
  public func encode(to writer: inout ByteWriter) {
    try? CBOR.encode(self).withUnsafeBytes { writer.write(raw: $0) }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let input = CBORInput([UInt8](UnsafeRawBufferPointer(rebasing: reader.bytes[reader.offset...])))
    let end: Int
    do {
      end = try input.end(ofItemAt: 0)
      self = try CBORDecoder(input: input, offset: 0, depth: 0).decode(Self.self)
    } catch { throw error as? FormatError ?? .invalid("value") }
    guard compare(encoded[...], input.bytes[..<end]) == 0 else { throw .notCanonical("value") }
    reader.offset += end
  }
}
