extension Request {
  /// The memory that a request takes: its operations, 64 bytes for each of them, and 256 bytes.
  ///
  /// All limits count this instead of the encoded size, because tiny operations take ten times as
  /// much in memory. It is part of the protocol, and the same on every platform.
  public var footprint: Int { storage.content.footprint }

  /// The footprint of a request with these operations.
  public static func footprint(of operations: [[UInt8]]) -> Int {
    operations.reduce(256) { $0 + 64 + $1.count }
  }

  /// The footprint of the probe with which a client begins. No limit may be lower.
  static var probeFootprint: Int { footprint(of: [UInt64(0).encoded]) }
}
