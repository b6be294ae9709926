import Witan

/// A validator's key and presence.
struct ValidatorRecord: Sendable {
  var key = Fingerprint()
  var joinedAt: Micros
  var isOnline = true
  var wasOnline = true
}

/// The last blocks of L1 and L2 that a node knows.
public struct SyncPoint: Hashable, Sendable {
  public internal(set) var l1Block: UInt64?
  /// The last block of the pending chain; 0 before the first one.
  public internal(set) var l2Block: UInt64 = 0
  /// Unknown if the log has no block hashes.
  public internal(set) var l2BlockHash = Fingerprint()
}
