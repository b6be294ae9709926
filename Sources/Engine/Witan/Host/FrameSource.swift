/// The sender of a frame, as authenticated by its connection.
public enum FrameSource: Hashable, Sendable {
  case replica(ReplicaID)
  /// A client, by a number that the node assigns to its connection.
  case client(UInt64)
}
