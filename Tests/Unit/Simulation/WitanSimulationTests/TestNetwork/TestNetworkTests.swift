import Testing
import Witan
import WitanDraw
import WitanSimulation
import WitanTestSupport
import WitanTesting

/// The test network and its handles.
struct TestNetworkTests {
  private final class Log {
    var messages: [TestMessage] = []
  }

  private static func started(
    _ nodes: Int, byzantine: Int = 0, seed: UInt64 = 1
  ) throws -> TestNetwork {
    let network = try createTestNetwork(nodes: nodes, byzantine: byzantine, seed: seed)
    try network.start()
    return network
  }

  @Test func `E-N4 one call creates ten nodes, and seven agree despite three Byzantine ones`()
    throws
  {
    let network = try createTestNetwork(nodes: 10, byzantine: 3)
    #expect(network.count == 10)
    #expect(network.map(\.isByzantine) == (0..<10).map { $0 >= 7 })
    #expect(network.allSatisfy { !$0.isRunning })
    try network.start()
    #expect(network.allSatisfy { $0.isRunning })
    network.submit(.put(key: [1], value: [2]))
    let isDone = network.run(for: .seconds(60)) {
      network.honest.allSatisfy { $0.replica.executed == 1 }
    }
    #expect(isDone)
    let roots = network.honest.map { network.cluster.stateRoots[$0.index] }
    #expect(Set(roots).count == 1)
    network.run(for: .seconds(10))
    #expect(network.cluster.misbehaviour(of: 7).fabricated > 0)
  }

  @Test func `E-N1 a stopped node neither sends nor receives`() throws {
    let network = try createTestNetwork(nodes: 4)
    for node in network.dropLast() { try node.start() }
    for node in network { node.subscribe(to: "news") }
    network.run(for: .seconds(6))
    #expect(throws: TestNetwork.MessageError.down(3)) { try network[3].broadcast([1], on: "news") }
    try network[0].broadcast([1], on: "news")
    network.run(for: .seconds(2))
    #expect(network.map { $0.takeMessages().count } == [0, 1, 1, 0])
    network.run(for: .seconds(10))
    // A node that starts later doesn't get earlier messages.
    try network[3].start()
    network.run(for: .seconds(6))
    #expect(network[3].takeMessages().isEmpty)
    try network[1].broadcast([2], on: "news")
    network.run(for: .seconds(2))
    #expect(network[3].takeMessages().map(\.content) == [[2]])
  }

  @Test func `E-N1 a broadcast reaches exactly the subscribers of its topic, once`()
    throws
  {
    let network = try Self.started(25)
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
    let network = try Self.started(4)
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
    #expect(throws: TestNetwork.MessageError.noSuchNode(4)) { try network[0].send([1], to: 4) }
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

  @Test func `E-N3 latency, loss and partitions can change at any time`() throws {
    let network = try Self.started(6)
    // Latency.
    network.conditions.quality.latency = .fixed(400_000)
    let sent = network.now
    try network[0].send([1], to: 1)
    network.run(for: .seconds(1))
    #expect(network[1].takeMessages().map(\.time) == [sent + .milliseconds(400)])
    network.conditions.quality.latency = .fixed(10_000)
    // Loss of one node's links, and of all.
    network[2].setConditions(LinkQuality(latency: .fixed(10_000), loss: 1))
    try network[0].send([2], to: 2)
    try network[0].send([2], to: 3)
    network.run(for: .seconds(1))
    #expect(network[2].takeMessages().isEmpty)
    #expect(network[3].takeMessages().count == 1)
    network[2].setConditions(nil)
    try network[0].send([3], to: 2)
    network.run(for: .seconds(1))
    #expect(network[2].takeMessages().map(\.content) == [[3]])
    // Groups.
    network.partition([[0, 1], [2, 3, 4, 5]])
    try network[0].send([4], to: 2)
    try network[0].send([4], to: 1)
    network.run(for: .seconds(1))
    #expect(network[2].takeMessages().isEmpty)
    #expect(network[1].takeMessages().count == 1)
    network.submit(.put(key: [1], value: [1]))
    network.run(for: .seconds(20))
    #expect(network.allSatisfy { $0.replica.executed == 0 }, "neither side has a quorum")
    network.heal()
    let isDone = network.run(for: .seconds(60)) {
      network.allSatisfy { $0.replica.executed == 1 }
    }
    #expect(isDone)
  }

  @Test func `a test network is deterministic`() throws {
    func story(_ seed: UInt64) throws -> [TestMessage] {
      let network = try Self.started(12, byzantine: 3, seed: seed)
      for node in network { node.subscribe(to: "news") }
      network.run(for: .seconds(2))
      try network[0].broadcast([1], on: "news")
      network.run(for: .seconds(3))
      return network.flatMap { $0.takeMessages() }
    }
    let first = try story(1)
    #expect(!first.isEmpty)
    #expect(try story(1) == first)
    #expect(try story(2) != first)
  }

  @Test func `invalid configurations are rejected`() {
    #expect(throws: TestNetwork.Impossible.nodes(0)) { try createTestNetwork(nodes: 0) }
    #expect(throws: TestNetwork.Impossible.byzantine(5, of: 4)) {
      try createTestNetwork(nodes: 4, byzantine: 5)
    }
    #expect(throws: TestNetwork.Impossible.adversary("nobody")) {
      var configuration = TestNetwork.Configuration(nodes: 4, byzantine: 1)
      configuration.adversaries = ["nobody"]
      _ = try TestNetwork(configuration)
    }
  }
}
