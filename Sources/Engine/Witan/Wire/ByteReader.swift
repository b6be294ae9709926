/// Decodes canonical bytes. No input makes it trap, and nothing is allocated before enough bytes
/// are known to be there.
public struct ByteReader {
  @usableFromInline let bytes: UnsafeRawBufferPointer
  @usableFromInline var offset = 0

  /// The bytes must outlive the reader.
  @inlinable
  public init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  @inlinable
  public var remaining: Int { bytes.count - offset }

  @inlinable
  public mutating func readUInt8() throws(FormatError) -> UInt8 { try read(UInt8.self) }

  @inlinable
  public mutating func readUInt16() throws(FormatError) -> UInt16 {
    UInt16(littleEndian: try read(UInt16.self))
  }

  @inlinable
  public mutating func readUInt32() throws(FormatError) -> UInt32 {
    UInt32(littleEndian: try read(UInt32.self))
  }

  @inlinable
  public mutating func readUInt64() throws(FormatError) -> UInt64 {
    UInt64(littleEndian: try read(UInt64.self))
  }

  @inlinable
  public mutating func read<Value: Canonical>() throws(FormatError) -> Value {
    try Value(from: &self)
  }

  /// Reads the version of the wire format. Throws if that version isn't supported.
  mutating func readVersion() throws(FormatError) {
    let version = try readUInt8()
    guard version == ByteWriter.formatVersion else { throw .unknownVersion(version) }
  }

  /// Reads a flag. Throws if it is neither 0 nor 1.
  public mutating func readFlag(_ name: StaticName) throws(FormatError) -> Bool {
    switch try readUInt8() {
    case 0: return false
    case 1: return true
    default: throw .notCanonical(name)
    }
  }

  @inlinable
  public mutating func readFixed<Value: FixedBytes>(
    _ type: Value.Type = Value.self
  ) throws(FormatError) -> Value {
    guard remaining >= Value.byteCount,
      let value = Value(copying: UnsafeRawBufferPointer(rebasing: bytes[offset..<bytes.count]))
    else { throw .truncated }
    offset += Value.byteCount
    return value
  }

  /// Reads a count of elements that take at least `minimumSize` bytes each.
  ///
  /// Throws if the count exceeds `limit`, or if the remaining bytes can't hold that many elements,
  /// before anything is allocated.
  public mutating func readCount(
    _ name: StaticName, limit: Int, minimumSize: Int
  ) throws(FormatError) -> Int {
    let count = Int(try readUInt32())
    guard count <= limit else { throw .tooLong(name, count: count, limit: limit) }
    guard count <= remaining / max(1, minimumSize) else { throw .truncated }
    return count
  }

  /// Reads a length and that many bytes.
  public mutating func readBytes(_ name: StaticName, limit: Int) throws(FormatError) -> [UInt8] {
    let count = try readCount(name, limit: limit, minimumSize: 1)
    defer { offset += count }
    return [UInt8](UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count]))
  }

  /// Reads a count and that many values.
  public mutating func readArray<Value: Canonical>(
    _ name: StaticName, limit: Int, minimumSize: Int
  ) throws(FormatError) -> [Value] {
    let count = try readCount(name, limit: limit, minimumSize: minimumSize)
    var values: [Value] = []
    values.reserveCapacity(count)
    for _ in 0..<count { values.append(try Value(from: &self)) }
    return values
  }

  /// Reads a flag and, if it is set, a value.
  public mutating func readOptional<Value: Canonical>(
    _ name: StaticName
  ) throws(FormatError) -> Value? {
    try readFlag(name) ? try Value(from: &self) : nil
  }

  mutating func skip(_ count: Int) throws(FormatError) {
    guard count <= remaining else { throw .truncated }
    offset += count
  }

  /// Ends the decoding. Throws if there are unread bytes left.
  @inlinable
  public func finish() throws(FormatError) {
    guard remaining == 0 else { throw .trailingBytes(remaining) }
  }

  @inlinable
  mutating func read<Number: FixedWidthInteger>(_ type: Number.Type) throws(FormatError) -> Number {
    let size = MemoryLayout<Number>.size
    guard remaining >= size else { throw .truncated }
    defer { offset += size }
    return bytes.loadUnaligned(fromByteOffset: offset, as: Number.self)
  }
}
