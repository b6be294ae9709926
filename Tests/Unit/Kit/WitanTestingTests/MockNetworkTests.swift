import Foundation
import Testing
import WitanTestSupport
import WitanText

@testable import WitanTesting

struct MockNetworkTests {
  private final class Log {
    var messages: [MockMessage] = []
  }

  @Test func `E-N4 one call creates ten nodes, and seven agree despite three Byzantine ones`()
    throws
  {
    let network = try createTestNetwork(nodes: 10, byzantine: 3)
    #expect(network.count == 10)
    #expect(network.map(\.isByzantine) == (0..<10).map { $0 >= 7 })
    try network.start()
    #expect(network.allSatisfy { $0.isRunning })
    try network.submit(.put(key: [1], value: [2]))
    let isDone = network.run(for: .seconds(60)) {
      network.honest.allSatisfy { $0.blocks.count == 1 }
    }
    #expect(isDone)
    let roots = network.honest.map { network.cluster.machines.stateRoots[$0.index] }
    #expect(Set(roots).count == 1)
    network.run(for: .seconds(10))
    #expect(network.cluster.machines[7].misbehaviour.fabricated > 0)
  }

  @Test func `E-N1 a stopped node neither sends nor receives`() throws {
    let network = try createTestNetwork(nodes: 4)
    network.crash(3)
    for node in network { node.subscribe(to: "news") }
    network.run(for: .seconds(6))
    #expect(throws: WitanError.self) { try network[3].broadcast([1], on: "news") }
    try network[0].broadcast([1], on: "news")
    network.run(for: .seconds(2))
    #expect(network.map { $0.takeMessages().count } == [0, 1, 1, 0])
    network.run(for: .seconds(10))
    // A node that starts later doesn't get earlier messages.
    try network.start()
    network.run(for: .seconds(6))
    #expect(network[3].takeMessages().isEmpty)
    try network[1].broadcast([2], on: "news")
    network.run(for: .seconds(2))
    #expect(network[3].takeMessages().map(\.content) == [[2]])
  }

  @Test func `E-N1 a broadcast reaches exactly the subscribers of its topic, once`()
    throws
  {
    let network = try createTestNetwork(nodes: 25)
    for node in network where node.index.isMultiple(of: 2) { node.subscribe(to: "even") }
    network[3].subscribe(to: "odd")
    network.run(for: .seconds(3))
    // One author has subscribed, the other hasn't.
    try network[0].broadcast([7], on: "even")
    try network[1].broadcast([8], on: "even")
    network.run(for: .seconds(3))
    for node in network {
      let heard = node.takeMessages()
      let contents = Set(heard.map(\.content))
      let isIn = node.index.isMultiple(of: 2)
      let expected: Set<[UInt8]> = !isIn ? [] : node.index == 0 ? [[8]] : [[7], [8]]
      #expect(contents == expected, "node \(node.index)")
      #expect(heard.count == expected.count, "node \(node.index)")
      #expect(heard.allSatisfy { $0.topic == "even" && $0.sender == Int($0.content[0]) - 7 })
    }
    network[4].unsubscribe(from: "even")
    try network[0].broadcast([9], on: "even")
    network.run(for: .seconds(3))
    #expect(network[4].takeMessages().isEmpty)
    #expect(network[2].takeMessages().map(\.content) == [[9]])
  }

  @Test func `E-N1 a direct message reaches only its receiver, whose handler may answer`() throws {
    let network = try createTestNetwork(nodes: 4)
    let log = Log()
    network[2].onMessage { message in
      log.messages.append(message)
      try? network[2].send(message.content + [0], to: message.sender)
    }
    try network[0].send([5], to: 2)
    network.run(for: .seconds(1))
    #expect(log.messages.map(\.content) == [[5]])
    #expect(log.messages.map(\.sender) == [0])
    #expect(network[0].takeMessages().map(\.content) == [[5, 0]])
    #expect(network[1].takeMessages().isEmpty)
    #expect(network[3].takeMessages().isEmpty)
  }

  @Test func `E-N2 nodes discover each other from two bootstrap nodes`() throws {
    let network = try createTestNetwork(nodes: 20)
    try network.start()
    #expect(network.allSatisfy { $0.peers.isEmpty })
    network[19].discoverPeers()
    network.run(for: .milliseconds(200))
    #expect(!network[19].peers.isEmpty)
    network.run(for: .seconds(3))
    for node in network {
      let others = network.indices.filter { $0 != node.index }
      #expect(node.peers.map { Int($0.address.rawValue) } == others)
    }
  }

  @Test func `E-D5 a peer is known by a signed record, which no other key can change`() throws {
    let network = try createTestNetwork(nodes: 4)
    try network.start()
    network.run(for: .seconds(3))
    let (scheme, chain) = (network.cluster.scheme, network.cluster.genesis.digest)
    #expect(network[0].peers.count == 3)
    for record in network[0].peers {
      let member = network.cluster.genesis.members.members.first { $0.id == record.address }
      #expect(record.subject == member?.key && record.isAuthentic(scheme, network: chain))
      let moved = PeerRecord(
        subject: record.subject, address: 0, sequence: record.sequence, signature: record.signature)
      #expect(!moved.isAuthentic(scheme, network: chain))
    }
  }

  @Test func `E-N3 latency, loss and partitions can change at any time`() throws {
    let network = try createTestNetwork(nodes: 6)
    // Latency.
    try network.setLinks(latency: .milliseconds(400))
    let sent = network.now
    try network[0].send([1], to: 1)
    network.run(for: .seconds(1))
    #expect(network[1].takeMessages().map(\.time) == [sent + .milliseconds(400)])
    try network.setLinks(latency: .milliseconds(10))
    // Loss of one node's links, and of all.
    try network.setLinks(of: 2, latency: .milliseconds(10), loss: 1)
    try network[0].send([2], to: 2)
    try network[0].send([2], to: 3)
    network.run(for: .seconds(1))
    #expect(network[2].takeMessages().isEmpty)
    #expect(network[3].takeMessages().count == 1)
    network.heal()
    try network[0].send([3], to: 2)
    network.run(for: .seconds(1))
    #expect(network[2].takeMessages().map(\.content) == [[3]])
    // Groups.
    network.partition([0, 1, 5], [2, 3, 4])
    try network[0].send([4], to: 2)
    try network[0].send([4], to: 1)
    network.run(for: .seconds(1))
    #expect(network[2].takeMessages().isEmpty)
    #expect(network[1].takeMessages().count == 1)
    let call = try network.send(.put(key: [1], value: [1]))
    let stall = #expect(throws: PropertyError.self) { try network.result(of: call) }
    #expect(stall?.message.contains("no quorum is connected") == true && network.blocks.isEmpty)
    network.heal()
    try network.result(of: call)
    #expect(try network.read(KeyValueStore.values.all).map(\.value) == [[1]])
  }

  @Test func `a test network is deterministic`() throws {
    func story(_ seed: UInt64) throws -> [[MockMessage]] {
      let network = try createTestNetwork(nodes: 12, byzantine: 3, seed: seed)
      try network.setLinks(latency: .milliseconds(10), loss: 0.5)
      for node in network { node.subscribe(to: "news") }
      try network[0].broadcast([1], on: "news")
      network.run(for: .seconds(3))
      return network.map { $0.takeMessages() }
    }
    let first = try story(1)
    #expect(try story(1) == first)
    #expect(try story(2) != first)
  }

  @Test func `a violation fails the test, and names its timeline`() async throws {
    struct Dice: ReplicatedApplication {
      static let settings = Settings(name: "dice")
      func apply(_ command: Done, in tx: inout Transaction) -> Int { .random(in: 0 ... .max) }
    }
    let report = await issues {
      let network = try MockNetwork(Dice())
      _ = try network.send(Done())
      network.run(for: .seconds(1))
    }
    let file = try #require(report.firstMatch(of: /witan dashboard (\S+csv)/)?.1)
    #expect(report.contains("wrong result"))
    try FileManager.default.removeItem(atPath: String(file))
  }

  @Test func `invalid arguments are refused`() throws {
    let network = try createTestNetwork(nodes: 4)
    let mistakes: [() throws -> Any] = [
      { try createTestNetwork(nodes: 0) }, { try createTestNetwork(nodes: 4, byzantine: 5) },
      { try MockNetwork(KeyValueStore(), adversaries: ["nobody"]) },
      { try MockNetwork(KeyValueStore(), adversaries: [4: "silent"]) },
      { try MockNetwork(KeyValueStore(), loss: 10) }, { try network.restart(0) },
      { try network.send(.put(key: [], value: nil), by: "stranger") },
      { try network.save(to: "run") },
    ]
    for mistake in mistakes { #expect(throws: WitanError.self, performing: mistake) }
  }
}
