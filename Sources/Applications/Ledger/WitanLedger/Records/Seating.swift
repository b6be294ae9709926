import Witan

/// The progress of choosing members, and of the roll calls that find absent ones.
public struct Seating: Equatable, Sendable, CanonicalAsCBOR {
  /// Whether a stake has changed since the last choice.
  public internal(set) var isOutdated = false
  /// The earliest time of the next choice.
  public internal(set) var nextChoice: Timestamp = 0
  /// The number of the open roll call.
  public internal(set) var rollCall: UInt64 = 0
  /// The members that have answered it.
  var present: [ReplicaID] = []
}
