import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan
@testable import WitanNode
@testable import WitanSystem

@Suite("Connections of followers", .patience(seconds: 100))
struct FeedConnectionTests {
  @Test func `a follower beyond the limit gets the place of a removed one`() async throws {
    let network = try NodeFixture(1)
    let source = try TransportPeer(
      TCPTransport(
        genesis: network.genesis, identity: 0, key: network.keys[0],
        listening: #require(network.addresses[0]), peers: [:]))
    var transports = [source.transport]
    defer { for transport in transports { transport.stop() } }
    let limit = FeedConnections.followerLimit
    let keys = try (0...limit).map { _ in try #require(Ed25519.SecretKey.random()) }
    let followers = zip(UInt32(1)..., keys).map { Member(id: ReplicaID($0), key: $1.publicKey) }
    source.transport.admit(followers: followers)

    /// Repeats a question of the latest follower, and returns whether it has arrived.
    func ask(attempts: Int = .max) async throws -> Bool {
      let header = [1, StatementKind.feed.rawValue, UInt8(transports.count)]
      var frame = OutgoingFrame(header + Array(repeating: 0, count: 300), to: .replica(0))
      frame.feed = .toSource
      for _ in 0..<attempts {
        transports.last?.send([frame])
        try await Task.sleep(for: .milliseconds(10))
        if source.has(frame.bytes) { return true }
      }
      return false
    }

    for index in 0...limit {
      let transport = try TCPTransport(
        genesis: network.genesis, identity: followers[index].id, key: keys[index],
        listening: Address(host: "127.0.0.1", port: 0), peers: [:], sources: network.addresses)
      _ = try transport.start { _ in }
      transports.append(transport)
      if index < limit { _ = try await ask() }
    }
    #expect(try await !ask(attempts: 50))
    source.transport.admit(followers: Array(followers.dropFirst()))
    #expect(try await ask())
  }
}
