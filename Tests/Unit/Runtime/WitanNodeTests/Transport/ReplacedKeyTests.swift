import Synchronization
import Testing
import Witan
import WitanCrypto
import WitanTestSupport

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// Two members, whose keys are both replaced in the next epoch.
@Suite("Connections with replaced keys", .patience(seconds: 60))
struct ReplacedKeyTests {
  private let network: NodeFixture
  private let newKeys: [Ed25519.SecretKey]

  init() throws {
    network = try NodeFixture(2)
    newKeys = try (0..<2).map { _ in try #require(Ed25519.SecretKey.random()) }
  }

  /// A hidden peer listens at another address than the member's.
  private func start(
    _ id: ReplicaID, hasNewKey: Bool, knowsChange: Bool, isHidden: Bool = false
  ) throws -> TransportPeer {
    let transport = try TCPTransport(
      genesis: network.genesis, identity: id,
      key: (hasNewKey ? newKeys : network.keys)[Int(id.rawValue)],
      listening: isHidden ? Address(host: "127.0.0.1", port: 0) : #require(network.addresses[id]),
      peers: network.addresses)
    let members = newKeys.enumerated().map { Member(id: ReplicaID(UInt32($0)), key: $1.publicKey) }
    if knowsChange { transport.admit(members) }
    return try TransportPeer(transport)
  }

  private func frame(_ kind: StatementKind, _ mark: UInt8 = 0) -> [UInt8] {
    [1, kind.rawValue, mark]
  }

  @Test(
    "A node that is behind can ask for the change, whichever keys the two nodes use",
    arguments: [false, true], [false, true])
  func behind(hasNewKey: Bool, otherHasNewKey: Bool) async throws {
    let ahead = try start(0, hasNewKey: otherHasNewKey, knowsChange: true)
    let behind = try start(1, hasNewKey: hasNewKey, knowsChange: false)
    defer { for peer in [ahead, behind] { peer.transport.stop() } }
    try await behind.send(frame(.prePrepare), frame(.status), to: 0, at: ahead)
    try await ahead.send(frame(.prePrepare), frame(.manifest), to: 1, at: behind)
    guard otherHasNewKey else { return }
    #expect(!ahead.has(frame(.prePrepare)), "an unknown key receives only questions")
    #expect(!behind.has(frame(.prePrepare)), "an unknown key sends only manifests")
  }

  @Test("A stolen key gives way to its successor, and can't return")
  func stolen() async throws {
    let node = try start(0, hasNewKey: false, knowsChange: true)
    let thief = try start(1, hasNewKey: false, knowsChange: false, isHidden: true)
    defer { for peer in [node, thief] { peer.transport.stop() } }
    try await node.send(frame(.checkpoint), to: 1, at: thief)
    // If both dialled, the node might lose one connection before it has the other, and fall back meanwhile.
    let successor = try start(1, hasNewKey: true, knowsChange: true, isHidden: true)
    defer { successor.transport.stop() }
    try await node.send(frame(.checkpoint), to: 1, at: successor)
    // The thief dials again meanwhile.
    for mark: UInt8 in 1...50 {
      thief.transport.send([OutgoingFrame(frame(.checkpoint, mark), to: .replica(0))])
      try await node.send(frame(.checkpoint, mark), to: 1, at: successor)
    }
    #expect(
      !(1...50).contains { thief.has(frame(.checkpoint, $0)) || node.has(frame(.checkpoint, $0)) })
  }

  @Test("A removed member stays connected until it is dismissed, and can't return")
  func removed() async throws {
    let node = try start(0, hasNewKey: false, knowsChange: false)
    let former = try start(1, hasNewKey: false, knowsChange: false)
    defer { for peer in [node, former] { peer.transport.stop() } }
    node.transport.admit([network.genesis.members.members[0]])
    try await former.send(frame(.chunk), to: 0, at: node)
    let refusals = former.losses.load(ordering: .relaxed)

    node.transport.dismissFormerMembers()
    // The former member loses its connection, and dials again in vain.
    while former.losses.load(ordering: .relaxed) < refusals + 2 {
      try await Task.sleep(for: .milliseconds(20))
    }
    for _ in 0..<10 {
      former.transport.send([OutgoingFrame(frame(.fetchState), to: .replica(0))])
      try await Task.sleep(for: .milliseconds(20))
    }
    #expect(!node.has(frame(.fetchState)))
  }
}
