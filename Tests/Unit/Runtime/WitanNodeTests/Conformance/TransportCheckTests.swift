import Synchronization
import Testing
import Witan
import WitanNode
import WitanPropertyKit
import WitanSystem
import WitanTestSupport

/// Calls the receiver directly.
private struct DirectTransport: Transport {
  enum Mistake: String, CaseIterable {
    case changed = "changed frame"
    case misaddressed = "wrong address"
    case lost = "lost frame"
    case late = "late frame"
    case impostor
  }

  final class Receivers: Sendable {
    let all = Mutex<[ReplicaID: @Sendable ([TransportEvent]) -> Void]>([:])
  }

  let setup: TransportSetup
  let receivers: Receivers
  let mistake: Mistake

  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) -> Address {
    receivers.all.withLock { $0[setup.identity] = deliver }
    return setup.address
  }

  func send(_ frames: [OutgoingFrame]) {
    let isMember = setup.genesis.members.members.contains { $0.key == setup.key.publicKey }
    for frame in frames where isMember || mistake == .impostor {
      guard case .replica(let id) = frame.receiver, mistake != .lost || !frame.isBulk else {
        continue
      }
      let bytes = mistake == .changed ? Array(frame.bytes.prefix(65_535)) : frame.bytes
      let sender = mistake == .misaddressed ? id : setup.identity
      receivers.all.withLock { $0[id] }?([.frame(bytes, from: .replica(sender))])
    }
  }

  func admit(_ members: [Member]) {}

  func dismissFormerMembers() {}

  func stop() { if mistake != .late { receivers.all.withLock { $0[setup.identity] = nil } } }
}

@Suite(.property { $0.isSaving = false }) struct TransportCheckTests {
  @Test(.cases(6)) func `TCP conforms`() async {
    await checkTransport {
      try TCPTransport(
        genesis: $0.genesis, identity: $0.identity, key: $0.key, listening: $0.address,
        peers: $0.peers)
    }
  }

  @Test(
    .cases(10), .property { $0.shrinkingTime = .zero }, arguments: DirectTransport.Mistake.allCases)
  private func `a mistake is named`(_ mistake: DirectTransport.Mistake) async {
    let receivers = DirectTransport.Receivers()
    let text = await issues {
      await checkTransport(timeLimit: .seconds(mistake == .lost ? 2 : 20)) {
        DirectTransport(setup: $0, receivers: receivers, mistake: mistake)
      }
    }
    #expect(text.contains("  \(mistake.rawValue): "))
  }
}
