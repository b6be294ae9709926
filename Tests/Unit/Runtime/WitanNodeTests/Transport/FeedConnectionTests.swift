import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan
@testable import WitanNode
@testable import WitanSystem

@Suite("Connections of followers", .patience(seconds: 100))
struct FeedConnectionTests {
  private let network: NodeFixture
  private let source: TransportPeer

  init() throws {
    network = try NodeFixture(1)
    let address = try #require(network.addresses[0])
    source = try TransportPeer(
      TCPTransport(
        genesis: network.genesis, identity: 0, key: network.keys[0], listening: address, peers: [:])
    )
  }

  private func startFollower(_ id: ReplicaID, key: Ed25519.SecretKey) throws -> TCPTransport {
    let transport = try TCPTransport(
      genesis: network.genesis, identity: id, key: key,
      listening: Address(host: "127.0.0.1", port: 0), peers: [:], sources: network.addresses)
    _ = try transport.start { _ in }
    return transport
  }

  private func question(_ number: Int) -> OutgoingFrame {
    let bytes = [1, StatementKind.feed.rawValue] + Array(repeating: 0, count: 300)
    var frame = OutgoingFrame(bytes + UInt64(number).encoded, to: .replica(0))
    frame.feed = .toSource
    return frame
  }

  @Test func `a follower beyond the limit gets the place of a removed one`() async throws {
    var transports = [source.transport]
    defer { for transport in transports { transport.stop() } }
    let limit = FeedConnections.followerLimit
    let keys = try (0...limit).map { _ in try #require(Ed25519.SecretKey.random()) }
    let followers = zip(UInt32(1)..., keys).map { Member(id: ReplicaID($0), key: $1.publicKey) }
    source.transport.admit(followers: followers)

    /// Repeats a question of the latest follower, and returns whether it has arrived.
    func ask(attempts: Int = .max) async throws -> Bool {
      let frame = question(transports.count)
      for _ in 0..<attempts {
        transports.last?.send([frame])
        try await Task.sleep(for: .milliseconds(10))
        if source.has(frame.bytes) { return true }
      }
      return false
    }

    for index in 0...limit {
      transports.append(try startFollower(followers[index].id, key: keys[index]))
      if index < limit { _ = try await ask() }
    }
    #expect(try await !ask(attempts: 50))
    source.transport.admit(followers: Array(followers.dropFirst()))
    #expect(try await ask())
  }

  @Test func `a source reads only 512 questions of a follower each second`() async throws {
    defer { source.transport.stop() }
    let key = try #require(Ed25519.SecretKey.random())
    source.transport.admit(followers: [Member(id: 1, key: key.publicKey)])
    let follower = try startFollower(1, key: key)
    defer { follower.stop() }

    let began = SystemClock.uptime
    var sent = 0
    // The first 512 are allowed at once, and the follower may owe as many again.
    while source.frames.withLock(\.count) < 3 * 512 {
      follower.send((sent..<sent + 100).map(question))
      sent += 100
      try await Task.sleep(for: .milliseconds(10))
    }
    #expect(SystemClock.uptime - began >= .seconds(1))
  }
}
