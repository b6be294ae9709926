import Witan

extension ByteReader {
  /// Reads a count and the raw bytes of each value.
  public mutating func readFixedArray<Value: FixedBytes & Canonical>(
    _ name: StaticName, limit: Int
  ) throws(Malformed) -> [Value] {
    try readArray(name, limit: limit, minimumSize: Value.byteCount)
  }
}
