import Synchronization
import Witan

/// Lets the clients of ``Node/client(_:)`` use a transport that connects only replicas.
///
/// Their calls and the responses travel between replicas, behind a byte with which no other frame
/// begins. The receiving node sees the clients of each member as one more client's connection.
final class ClientTunnel: Transport {
  private static let call: UInt8 = 0xC0
  private static let response: UInt8 = 0xC1
  /// The number of such a connection is this plus the member's ID.
  private static let firstConnection: UInt64 = 0xFFFF_FFFF << 32

  private struct State {
    var deliver: (@Sendable ([TransportEvent]) -> Void)?
    var joined: Set<ReplicaID> = []
    weak var clients: SharedLink?
  }

  private let base: any Transport
  private let identity: ReplicaID
  private let state = Mutex(State())

  init(over base: any Transport, of identity: ReplicaID) {
    self.base = base
    self.identity = identity
  }

  var carrier: FrameCarrier {
    FrameCarrier(of: identity) { [self] frame, replica in
      if state.withLock({ $0.deliver != nil }) { send([Self.call] + frame, to: replica) }
    }
  }

  func deliverResponses(to clients: SharedLink) { state.withLock { $0.clients = clients } }

  private func send(_ frame: [UInt8], to replica: ReplicaID) {
    guard replica != identity else { return receive([.frame(frame, from: .replica(identity))]) }
    base.send([OutgoingFrame(frame, to: .replica(replica), isBulk: true)])
  }

  private func receive(_ events: [TransportEvent]) {
    let forNode = events.flatMap { event -> [TransportEvent] in
      switch event {
      case .frame(let frame, .replica(let sender)) where frame.first == Self.call:
        let connection = Self.firstConnection + UInt64(sender.rawValue)
        let isNew = state.withLock { $0.joined.insert(sender).inserted }
        return (isNew ? [.clientJoined(connection, address: connection)] : [])
          + [.frame(Array(frame.dropFirst()), from: .client(connection))]
      case .frame(let frame, .replica(let sender)) where frame.first == Self.response:
        state.withLock { $0.clients }?.receive(Array(frame.dropFirst()), from: sender)
        return []
      default: return [event]
      }
    }
    if !forNode.isEmpty { state.withLock { $0.deliver }?(forNode) }
  }

  // MARK: Transport

  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) throws -> Address {
    state.withLock { $0.deliver = deliver }
    return try base.start { [weak self] in self?.receive($0) }
  }

  func send(_ frames: [OutgoingFrame]) {
    var others: [OutgoingFrame] = []
    for frame in frames {
      if case .client(let connection) = frame.receiver, connection >= Self.firstConnection {
        send(
          [Self.response] + frame.bytes, to: ReplicaID(UInt32(connection - Self.firstConnection)))
      } else {
        others.append(frame)
      }
    }
    if !others.isEmpty { base.send(others) }
  }

  func stop() {
    state.withLock { $0.deliver = nil }
    base.stop()
  }

  func admit(_ members: [Member]) { base.admit(members) }
  func admit(followers: [Member]) { base.admit(followers: followers) }
  func dismissFormerMembers() { base.dismissFormerMembers() }
  func limitFrames(to limits: FrameLimits) { base.limitFrames(to: limits) }
}
