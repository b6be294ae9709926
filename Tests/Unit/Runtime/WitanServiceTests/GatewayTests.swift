import Testing
import Witan
import WitanNode
import WitanTestSupport
import WitanTesting

@testable import WitanService
@testable import WitanSystem

@Suite(.patience(seconds: 120)) struct GatewayTests {
  @Test func `calls for a block that never comes leave room for others`() async throws {
    try await withLocalNetwork(KeyValueStore()) { network in
      // With this rate, one address may do what would otherwise take a hundred.
      let gateway = Gateway(
        to: network.nodes[0], at: Address(host: "127.0.0.1", port: 0), rate: 1_000_000)
      let serving = Task { try await gateway.run() }
      defer { serving.cancel() }
      while gateway.address == nil { try await Task.sleep(for: .milliseconds(10)) }
      let address = try #require(gateway.address)

      let early = RawConnection.request("POST /rows?since=999999999", body: "x")
      let connections = try (0..<700).map { _ in
        let connection = try RawConnection(to: address)
        connection.send(early)
        return connection
      }
      for _ in 0..<5 {
        try await Task.sleep(for: .milliseconds(100))
        let schema = try RawConnection.exchange(RawConnection.request("GET /schema"), with: address)
        #expect(schema.status == 200)
      }
      withExtendedLifetime(connections) {}
    }
  }
}
