import Synchronization
import Witan

/// The way in which clients reach the members.
package enum ClientRoute: Sendable {
  /// Over a connection to each member. These addresses lead to the others.
  case direct([ReplicaID: Address])
  /// Through one of these members at a time, which must list the signer's key or this address.
  case through([ReplicaID: Address], as: Signer, Tunnel.Lane = .organisation)
  /// Through a member's node in this process.
  case local(LocalConnection)

  var addresses: [ReplicaID: Address] {
    switch self {
    case .direct(let addresses), .through(let addresses, _, _): addresses
    case .local: [:]
    }
  }
}

/// Connects clients to a node in the same process, which forwards their calls.
package final class LocalConnection: Sendable {
  package typealias Forward =
    @Sendable ([UInt8], _ receivers: [ReplicaID], _ sender: UInt64) -> Void

  let node: ReplicaID
  let forward: Forward
  private let link = Mutex<(link: Weak, waitingBytes: [ReplicaID: Int])>((Weak(), [:]))

  private struct Weak { weak var value: ClientLink? }

  package init(to node: ReplicaID, forward: @escaping Forward) {
    self.node = node
    self.forward = forward
  }

  func attach(_ client: ClientLink) { link.withLock { $0.link.value = client } }

  /// Passes a member's response to the clients' thread, unless too many of that member wait there.
  package func deliver(_ frame: [UInt8], from member: ReplicaID) {
    let size = frame.count + AdmissionLimits.frameOverhead
    let client = link.withLock { state -> ClientLink? in
      guard state.waitingBytes[member, default: 0] + size <= 4 * Bounds.queryBytes else {
        return nil
      }
      state.waitingBytes[member, default: 0] += size
      return state.link.value
    }
    client?.loop.submit { [weak self, weak client] in
      self?.link.withLock { $0.waitingBytes[member]? -= size }
      client?.onFrame(frame, from: member)
    }
  }
}
