import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan
@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// Records what passes between a node and its transport.
private final class WatchedTransport: Transport {
  struct Record {
    var limits: [FrameLimits] = []
    var addresses: [UInt64] = []
    var evictions = 0
    var sentFrames = 0
  }

  let record = ConditionLock(Record())
  private let base: any Transport

  init(_ base: any Transport) { self.base = base }

  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) throws -> Address {
    try base.start { [record] events in
      record.enter { record in
        for case .clientJoined(_, let address) in events { record.addresses.append(address) }
        for case .clientEvicted in events { record.evictions += 1 }
      }
      deliver(events)
    }
  }

  func send(_ frames: [OutgoingFrame]) {
    record.enter { $0.sentFrames += frames.count }
    base.send(frames)
  }

  func limitFrames(to limits: FrameLimits) {
    record.enter { $0.limits.append(limits) }
    base.limitFrames(to: limits)
  }

  func admit(_ members: [Member]) { base.admit(members) }
  func dismissFormerMembers() { base.dismissFormerMembers() }
  func stop() { base.stop() }
}

/// The limits of a transport and the queues of a host have their own tests. They work only if the
/// node connects the two.
@Suite(.patience(seconds: 180)) struct NodeTransportTests {
  @Test func `the limits for two epochs admit the frames of both`() {
    var parameters = Parameters()
    let small = FrameLimits(members: 4, parameters: parameters)
    parameters.blockByteLimit = 4 << 20
    parameters.requestByteLimit = 1 << 20
    let large = FrameLimits(members: 7, parameters: parameters)
    for (own, other) in [(small, large), (large, small)] {
      var limits = own
      limits.formUnion(other)
      #expect(limits == large)
    }
  }

  @Test func `a node limits its transport, and counts what the transport reports`() async throws {
    let network = try NodeFixture(1)
    let transport = WatchedTransport(
      try TCPTransport(
        genesis: network.genesis, identity: 0, key: network.keys[0],
        listening: #require(network.addresses[0]), peers: [:], clientLimit: 2))
    try await network.run(adjusting: { configuration in configuration.transport = transport }) {
      first, nodes in
      let others = try (0..<2).map { _ in
        try ApplicationClient<Guestbook>(
          genesis: network.genesis, peers: network.addresses, key: .generate())
      }
      for client in [first] + others { try await client.submit([1]) }
      func areCounted() -> Bool {
        let (metrics, record) = (nodes[0].status.metrics, transport.record.enter { $0 })
        return metrics.evictedConnections == record.evictions
          && metrics.sentFrames == record.sentFrames
      }
      while !areCounted() { try await Task.sleep(for: .milliseconds(20)) }

      let record = transport.record.enter { $0 }
      #expect(record.limits == [FrameLimits(members: 1, parameters: network.genesis.parameters)])
      #expect(record.addresses.count >= 3 && Set(record.addresses).count == 1)
      #expect(record.evictions > 0 && record.sentFrames > 0)
    }
  }
}
