/// A value whose signatures and certificates were all checked. Only a `Verifier` creates it.
@_documentation(visibility: internal)
public struct Verified<Value: Sendable>: Sendable {
  public let value: Value
  /// The signer's seat (its index among the members of its epoch), or nil for a client's message or
  /// a feed message between a follower and its source. A request for help from an earlier epoch has
  /// the signer's seat in the latest one, and a manifest from an unknown sender may have seat 0.
  public let seat: Seat?
  /// The replica whose connection delivered a message, if the verifier was told.
  package internal(set) var sender: ReplicaID?
  /// Whether a replica other than the signer delivered the message. If a relayed message is
  /// refused, that doesn't count against its signer's rate limit.
  package internal(set) var isRelayed = false

  init(checked value: Value, seat: Seat?, by _: borrowing Verifier.Authority) {
    self.value = value
    self.seat = seat
  }
}
