import Synchronization
import Witan

@testable import WitanNode
@testable import WitanSystem

/// A transport, and the frames that it has received.
final class TransportPeer: Sendable {
  let transport: TCPTransport
  let frames = Mutex<Set<[UInt8]>>([])
  /// The number of connections that have ended, or have failed to open.
  let losses = Atomic(0)

  init(_ transport: TCPTransport) throws {
    self.transport = transport
    _ = try transport.start { [weak self] events in
      for event in events {
        switch event {
        case .frame(let frame, _): _ = self?.frames.withLock { $0.insert(frame) }
        case .disconnected, .unreachable: self?.losses.add(1, ordering: .relaxed)
        default: break
        }
      }
    }
  }

  func has(_ frame: [UInt8]) -> Bool { frames.withLock { $0.contains(frame) } }

  /// Repeats frames, in order, until the last one has arrived.
  func send(_ frames: [UInt8]..., to id: ReplicaID, at peer: TransportPeer) async throws {
    while !peer.has(frames[frames.count - 1]) {
      transport.send(frames.map { OutgoingFrame($0, to: .replica(id)) })
      try await Task.sleep(for: .milliseconds(20))
    }
  }
}
