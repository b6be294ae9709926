import Witan

/// Watches a node's replica, and sends requests with the node's own key, for example to report
/// offences.
///
/// It is used on the replica's thread only, and must return quickly.
public protocol NodeAgent: Sendable {
  /// Reports the replica's work at a time of day.
  mutating func observe(_ activity: NodeActivity, on host: inout Host, at now: Timestamp)

  /// The operations of the next request, or none. Called four times a second. A request may be
  /// lost, or replaced by the next one.
  mutating func nextRequest(on host: Host, at now: Timestamp) -> [[UInt8]]
}

/// The work of a replica that a ``NodeAgent`` can act on.
public enum NodeActivity {
  /// Another replica's statement, with a valid signature.
  case received(SignedStatement)
  case found(Evidence)
  case foundFalseEndorsement(FalseEndorsement)
  /// The application has refused a proposed block.
  case refused(Block)
  /// The host's application is in the state after this block.
  case executed(Execution)
}
