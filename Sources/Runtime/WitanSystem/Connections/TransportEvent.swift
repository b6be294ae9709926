import Witan

/// An event of a node's or client's connections.
public enum TransportEvent: Sendable {
  /// A frame, with the replica or connection that was authenticated as its source.
  case frame([UInt8], from: FrameSource)
  /// A client has connected from the address with this number. All clients of an address share its
  /// account.
  case clientJoined(UInt64, address: UInt64)
  /// The node's operator has listed this client, so the node forwards its calls. Connections with
  /// the same `sender` share their turns.
  case clientListed(UInt64, sender: UInt64)
  /// The connection of a client has ended.
  case clientLeft(UInt64)
  /// A client's connection is being closed to make room for others. ``clientLeft(_:)`` follows.
  case clientEvicted
  case connected(ReplicaID)
  /// Forwarded calls can reach this replica again. Those in flight are then sent once more.
  case acceptsCalls(ReplicaID)
  case disconnected(ReplicaID, reason: String)
  /// Several attempts to connect have failed. Further failures aren't reported until one succeeds.
  case unreachable(ReplicaID, at: Address, reason: String)
  /// A queue was full, and its oldest frames were dropped.
  case dropped(ReplicaID, frames: Int)
}
