import Testing
import WitanCrypto
import WitanSystem

@testable import Witan
@testable import WitanClient

@Suite(.patience(seconds: 120))
struct ClientLinkTests {
  @Test func `a relay waits for the last member as long as its caller wants`() async throws {
    let network = try NodeFixture(4)
    try await network.run(besides: [3]) { client, _ in
      _ = try await client.submit([1])
      let relay = try RequestRelay(
        genesis: network.genesis, from: nil, over: .direct(network.addresses))
      let probe = Request(
        number: 0, expiry: 0, operations: [[0]], signer: Signer(network.administrator),
        chain: network.genesis.digest)
      let began = SystemClock.uptime
      let result = relay.relay(probe, within: .seconds(60), grace: .seconds(1))
      #expect(SystemClock.uptime - began >= .seconds(1))
      let replies: [Reply] = if case .replies(let replies, _) = result { replies } else { [] }
      #expect(replies.count == 3)
    }
  }

  @Test func `a relay follows a change of members, and serves two callers of one request`()
    async throws
  {
    let network = try NodeFixture(2)
    try await network.run { client, nodes in
      let relay = try RequestRelay(
        genesis: network.genesis, from: nil, over: .direct(network.addresses))
      let administrator = try ApplicationClient(key: network.administrator, sharing: client)
      #expect(try await administrator.approve(.remove(1)) == .adopted)
      while nodes[0].status.epoch == 0 { try await Task.sleep(for: .milliseconds(20)) }
      let probe = try Request(
        number: 0, expiry: 0, operations: [[0]], signer: Signer(.generate()),
        chain: network.genesis.digest)
      let results = ConditionLock<[RequestRelay.Result]>([])
      let callers = try (0..<2).map { _ in
        try SystemThread {
          let result = relay.relay(probe, within: .seconds(60))
          results.enter { $0.append(result) }
        }
      }
      for caller in callers { caller.join() }
      let epochs = results.enter(\.self).map { result -> [Epoch] in
        guard case .replies(let replies, let lineage) = result, !lineage.isEmpty else { return [] }
        return replies.map(\.statement.epoch)
      }
      #expect(epochs == [[1], [1]])
    }
  }

  @Test(arguments: [13, 15] as [UInt64])
  func `an idle link takes its node's trust only once its own has expired`(days: UInt64) throws {
    var parameters = Parameters()
    parameters.epochLength = 1_024
    let genesis = try NodeFixture(1, parameters: parameters).genesis
    let first = LightClient(genesis: genesis, timeOfDay: genesis.timestamp)
    let link = try ClientLink(from: first, among: genesis.members, over: .direct([:])) { _, _ in }
    var recent = LightClient(
      genesis: genesis, timeOfDay: genesis.timestamp + .seconds(days * 86_400))
    recent.confirm(at: recent.timeOfDay)
    link.renewTrust(with: recent)
    #expect(link.share(first).trustedAt == (days < 14 ? first : recent).trustedAt)
  }
}
