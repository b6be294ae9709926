import Witan

/// The sizes beyond which a node has no use for a frame. They follow from the members and the
/// parameters.
public struct FrameLimits: Hashable, Sendable {
  /// The longest valid frame of a client.
  public private(set) var clientFrameBytes: Int
  /// The longest frame of a correct replica.
  public private(set) var replicaFrameBytes: Int
  /// The bytes of large frames that may wait to be sent to one replica.
  public private(set) var queueBytes: Int

  package init(members: Int, parameters: Parameters) {
    let room = AdmissionLimits(members: members, parameters: parameters)
    clientFrameBytes = room.clientFrameBytes
    replicaFrameBytes = room.replicaFrameBytes
    queueBytes = parameters.queueBytes
  }

  /// Raises each limit to that of another epoch.
  package mutating func formUnion(_ other: FrameLimits) {
    clientFrameBytes = max(clientFrameBytes, other.clientFrameBytes)
    replicaFrameBytes = max(replicaFrameBytes, other.replicaFrameBytes)
    queueBytes = max(queueBytes, other.queueBytes)
  }

  /// The bytes that may wait to be sent over a member's connection.
  package func queueBytes(for purpose: ConnectionPurpose) -> Int {
    switch purpose {
    case .bulk: queueBytes
    // Room for the requests that both lanes may have in flight.
    case .calls: queueBytes / 2
    case .votes, .client, .feed: queueBytes / 4
    }
  }
}
