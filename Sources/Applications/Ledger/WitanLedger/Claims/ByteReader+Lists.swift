import Witan

extension ByteReader {
  /// Reads an array of at most `limit` fixed-size values: their count, and then the bytes of each.
  public mutating func readFixedArray<Value: FixedBytes & Canonical>(
    _ name: StaticName, limit: Int
  ) throws(FormatError) -> [Value] {
    try readArray(name, limit: limit, minimumSize: Value.byteCount)
  }
}
