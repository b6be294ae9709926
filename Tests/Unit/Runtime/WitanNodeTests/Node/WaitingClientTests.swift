import Testing
import Witan
import WitanClient
import WitanTestSupport

/// What a client tells a caller whose calls get no result.
@Suite(.patience(seconds: 100)) struct WaitingClientTests {
  @Test func `a client with the genesis of another network is told so`() async throws {
    let (earlier, network) = (try NodeFixture(4), try NodeFixture(4))
    try await network.run { _, _ in
      let client = try ApplicationClient<Guestbook>(
        genesis: earlier.genesis, peers: network.addresses, key: earlier.administrator,
        timeout: .minutes(10))
      await #expect(throws: ClientError.notSent(.otherNetwork)) { try await client.submit([1]) }
      await #expect(throws: ClientError.notSent(.otherNetwork)) {
        try await client.read(Guestbook.text)
      }
    }
  }

  @Test func `one member with another genesis can't end a client's calls`() async throws {
    let (network, other) = (try NodeFixture(4), try NodeFixture(1))
    var peers = network.addresses
    peers[0] = other.addresses[0]
    try await other.run { [peers] _, _ in
      let client = try ApplicationClient<Guestbook>(
        genesis: network.genesis, peers: peers, key: network.administrator, timeout: .seconds(2))
      await #expect(throws: ClientError.notSent(.abandoned)) { try await client.submit([1]) }
    }
  }

  @Test func `a client reports the calls that wait, until they end`() async throws {
    let client = try NodeFixture(1).client()
    let calls = (0..<3).map { _ in Task { try await client.submit([1]) } }
    while client.backlog.calls < 3 { try await Task.sleep(for: .milliseconds(10)) }
    try await Task.sleep(for: .milliseconds(200))
    #expect(client.backlog.calls == 3 && client.backlog.longestWait >= .milliseconds(200))
    for call in calls { call.cancel() }
    for call in calls { _ = await call.result }
    #expect(client.backlog == (0, .zero))
  }
}
