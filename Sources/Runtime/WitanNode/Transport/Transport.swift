import Witan

/// Carries frames between a node, other replicas and clients. Frames may be lost, repeated and
/// reordered. ``TCPTransport`` is the usual one. Its methods may be called on any thread.
public protocol Transport: Sendable {
  /// Begins to deliver events, on any thread. Returns the address for other nodes and clients.
  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) throws -> Address

  /// Sends frames, and never waits for the network.
  func send(_ frames: [OutgoingFrame])

  /// Changes the replicas from which connections are accepted: the members of an epoch. Those that
  /// it has removed stay connected for now, because they may be the only ones with the state.
  func admit(_ members: [Member])

  /// Changes the followers that may connect. Does nothing by default, so that the node feeds none.
  func admit(followers: [Member])

  /// Closes the connections of the removed members, and refuses their keys from now on.
  func dismissFormerMembers()

  /// Reports the limits at the start, and when they change. The node's memory is bounded only if
  /// the transport keeps to them. Does nothing by default.
  func limitFrames(to limits: FrameLimits)

  /// Closes all connections.
  func stop()
}

extension Transport {
  public func admit(followers: [Member]) {}
  public func limitFrames(to limits: FrameLimits) {}
}

/// A frame with its receiver.
public struct OutgoingFrame: Sendable {
  public enum Receiver: Hashable, Sendable {
    case replica(ReplicaID)
    /// The connection of a client. Its number must be below 2⁶².
    case client(UInt64)
  }

  public let bytes: [UInt8]
  public let receiver: Receiver
  /// Whether the frame may take long, and must not delay votes.
  public let isBulk: Bool
  /// Whether the frame is a call that a member forwards for its client, or a response to one. Give
  /// these a queue of their own, so that clients can't displace blocks or pages.
  public var isForwarded: Bool { TunnelFrame.handles(bytes) }
  /// Nil unless the frame goes from a follower to its source, or back.
  var feed: Feed.Direction?

  public init(_ bytes: [UInt8], to receiver: Receiver, isBulk: Bool = false) {
    self.bytes = bytes
    self.receiver = receiver
    self.isBulk = isBulk
  }
}
