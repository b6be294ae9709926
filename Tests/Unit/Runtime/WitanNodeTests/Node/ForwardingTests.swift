import Synchronization
import Testing
import WitanCrypto
import WitanText

@testable import Witan
@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// Clients that reach only one node.
@Suite(.patience(seconds: 200)) struct ForwardingTests {
  private let network: NodeFixture
  private let key: Ed25519.SecretKey

  init() throws {
    network = try NodeFixture(4)
    key = try .generate()
  }

  private func client(through nodes: [ReplicaID], key: Ed25519.SecretKey? = nil) throws
    -> ApplicationClient<Guestbook>
  {
    try ApplicationClient(
      genesis: network.genesis, through: network.addresses.filter { nodes.contains($0.key) },
      key: key ?? self.key, timeout: .minutes(10))
  }

  /// The connections that clients have to each node.
  private func connections(of nodes: [Node<Guestbook>]) async throws -> [Int] {
    var counts: [Int] = []
    for node in nodes { counts.append(try await node.withHost { $0.clientConnections }) }
    return counts
  }

  @Test func `a listed client and a member's own do everything through one node`() async throws {
    let listed = [ListedClient(key.publicKey)]
    try await network.run(besides: [3], adjusting: { $0.listedClients = listed }) { _, nodes in
      let clients = try await [client(through: [1]), nodes[2].client(.generate())]
      for client in clients {
        let text = try await client.submit([1]).reply
        #expect(try await client.read(Guestbook.text) == text)
        let proof = try await client.merkleProof(of: Guestbook.text)
        #expect(try proof.value(of: Guestbook.text, in: network.genesis).content == text)
        while await Set(client.statuses(within: .seconds(1)).keys) != [0, 1, 2] {}
      }
      #expect(try await connections(of: Array(nodes[..<3])) == [0, 1, 0])
      withExtendedLifetime(clients) {}
    }
  }

  @Test func `a node forwards only for the keys and addresses that it lists`() async throws {
    let lists = try [
      [ListedClient(key.publicKey), ListedClient("10.0.0.0/8")], [ListedClient("127.0.0.0/30")], [],
      [],
    ]
    var index = 0
    let adjust = { (configuration: inout NodeConfiguration) in
      configuration.listedClients = lists[exchange(&index, with: index + 1)]
    }
    try await network.run(adjusting: adjust) { _, _ in
      let other = try Ed25519.SecretKey.generate()
      let impostor = Signer(publicKey: key.publicKey) { message in
        message.withUnsafeBytes { Signer(other).sign($0) }
      }
      let refused = [
        try client(through: [0, 2], key: other),
        try ApplicationClient(
          genesis: network.genesis, from: nil,
          over: .through(network.addresses.filter { $0.key == 0 }, as: impostor), key: other,
          timeout: .minutes(10), settings: ClientSettings(), log: { _, _ in }),
      ]
      for client in refused {
        await #expect(throws: ClientError.notSent(.notListed)) { try await client.submit([9]) }
      }
      #expect(try await client(through: [0, 1], key: other).submit([1]).reply == [1])
      #expect(try await client(through: [2], key: network.keys[2]).submit([2]).reply == [1, 2])
    }
  }

  @Test func `a client moves on from a node that withholds or forges the responses`() async throws {
    let forged = ConditionLock(0)
    var configuration = try network.configuration(of: 0)
    configuration.listedClients = [ListedClient(key.publicKey)]
    var transport = Tampering(inner: try configuration.makeTransport())
    transport.sent = { frame in
      guard case .forwarded(var bytes, let member)? = try? TunnelFrame(decoding: frame.bytes) else {
        return [frame]
      }
      forged.enter { $0 += 1 }
      // The signature, so that the reply still decodes.
      bytes[SignedStatement.encodedSize - 1] ^= 1
      return [OutgoingFrame(TunnelFrame.forwarded(bytes, from: member).encoded, to: frame.receiver)]
    }
    let adjust = { (other: inout NodeConfiguration) in
      other.listedClients = configuration.listedClients
      if other.address == configuration.address { other.transport = transport }
    }
    try await network.run(adjusting: adjust) { _, _ in
      // A client that can't reach the first node in time stays with the other, so try new clients.
      while forged.enter(\.self) == 0 {
        let client = try client(through: [0, 1])
        #expect(try await client.submit([]).reply.isEmpty)
      }
    }
  }

  @Test func `a follower's clients call through the member that lists it`() async throws {
    var configuration = try network.configuration(of: 0)
    configuration.key = key
    configuration.identity = 9
    configuration.address = Address(host: "127.0.0.1", port: 0)
    configuration.callsThrough = network.addresses.filter { $0.key == 2 }
    #expect(throws: WitanError.self) { try Node(Guestbook(), configuration) }
    configuration.sources = exchange(&configuration.peers, with: [:])
    configuration.storage = DataFolder("\(network.folder)/follower")
    let follower = try Node(Guestbook(), configuration)
    let listed = [ListedClient(key.publicKey)]
    try await network.run(adjusting: { $0.listedClients = listed }) { _, nodes in
      let running = Task { try await follower.run() }
      let client = try await follower.client(.generate())
      #expect(try await client.submit([1]).reply == [1])
      #expect(try await connections(of: nodes) == [0, 0, 1, 0])
      withExtendedLifetime(client) { running.cancel() }
      try await running.value
    }
  }

  @Test(arguments: [
    ("10.1.2.3", "10.1.2.3", true), ("10.1.2.3", "10.1.2.2", false),
    ("10.1.2.0/23", "10.1.3.9", true), ("10.1.2.0/23", "10.1.4.9", false),
    ("10.1.2.3", "::ffff:10.1.2.3", true), ("0.0.0.0/0", "::1", false),
    ("2001:db8::/64", "2001:db8::7", true), ("2001:db8::/64", "32.1.13.184", false),
    ("2001:db8::1", "2001:db8::2", false),
  ])
  func `a listed network includes exactly its addresses`(list: String, host: String, isListed: Bool)
    throws
  {
    #expect(try ListedClient(list).includes(Address(host: host, port: 1).resolved()) == isListed)
  }

  @Test(arguments: ["127.0.0.1:7000", "[::1]:7000", "node.example:0"])
  func `an address is shown as it was given`(text: String) throws {
    #expect(try Address(text).description == text)
  }

  @Test(arguments: ["", "10", "10.1", "localhost", "10.0.0.0/33", "10.0.0.0/", "::/129", "abcd"])
  func `a list refuses what is neither a key nor an address`(text: String) {
    #expect(throws: WitanError.self) { try ListedClient(text) }
  }
}
