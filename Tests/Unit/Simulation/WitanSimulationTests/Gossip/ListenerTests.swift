import Testing
import Witan
import WitanCrypto
import WitanDraw

@testable import WitanSimulation

/// Nodes that follow decisions over gossip.
struct ListenerTests {
  private func cluster(
    _ replicas: Int, listeners: Int, seed: UInt64 = 1,
    _ change: (inout Cluster.Configuration) -> Void = { _ in }
  ) throws -> Cluster {
    var configuration = Cluster.Configuration(replicas: replicas, seed: seed)
    configuration.gossip = .init()
    configuration.listeners = listeners
    configuration.conditions.quality.latency = .exponential(mean: 100_000)
    change(&configuration)
    return try Cluster(configuration)
  }

  /// A few decisions, and a listener that knows the genesis.
  private func story(_ blocks: Int) throws -> (listener: Listener, sent: [DecisionMessage]) {
    var cluster = try Cluster(.init(replicas: 4, seed: 1))
    for block in 0..<blocks {
      cluster.submit(.put(key: [UInt8(block)], value: [1]))
      cluster.run(for: .milliseconds(200))
    }
    let decisions = (1...blocks).compactMap { height in
      cluster.machines[0].host.decision(at: SequenceNumber(UInt64(height)))
    }
    try #require(decisions.count == blocks)
    let listener = Listener(
      genesis: cluster.genesis, scheme: .simulated(SimulatedAuthority(seed: 1)),
      timeout: .seconds(6))
    return (listener, decisions.map { DecisionMessage(decision: $0, lineage: []) })
  }

  @Test func `a listener orders decisions that arrive out of order`() throws {
    var (listener, sent) = try story(4)
    for (index, height) in [(1, 0), (3, 0), (0, 2), (2, 4)] {
      let verdict = listener.receive(sent[index], at: .seconds(1))
      #expect(verdict == .accept)
      #expect(listener.height == SequenceNumber(UInt64(height)))
    }
    #expect(listener.skipped == 0)
    let again = listener.receive(sent[2], at: .seconds(1))
    #expect(again == .ignore)
  }

  @Test func `a missing decision is skipped after a while`() throws {
    var (listener, sent) = try story(5)
    _ = listener.receive(sent[1], at: .seconds(1))
    _ = listener.receive(sent[2], at: .seconds(7))
    #expect(listener.height == 0)
    _ = listener.receive(sent[3], at: .seconds(8))
    #expect(listener.height == 4)
    #expect(listener.skipped == 1)
  }

  @Test func `a listener that was offline continues with the next decision`() throws {
    var (listener, sent) = try story(6)
    _ = listener.receive(sent[0], at: .seconds(1))
    listener.returnOnline()
    _ = listener.receive(sent[3], at: .seconds(2))
    #expect(listener.height == 4)
    #expect(listener.skipped == 2)
    _ = listener.receive(sent[5], at: .seconds(2))
    #expect(listener.height == 4)
    _ = listener.receive(sent[4], at: .seconds(2))
    #expect(listener.height == 6)
    #expect(listener.skipped == 2)
  }

  @Test func `an invalid decision is rejected`() throws {
    var (listener, sent) = try story(2)
    let (first, second) = (sent[0].decision, sent[1].decision)
    let swapped = Decision(certificate: second.certificate, block: first.block)
    let verdict = listener.receive(.init(decision: swapped, lineage: []), at: 1)
    #expect(verdict == .reject)
    // With another authority, all signatures are invalid.
    var stranger = Listener(
      genesis: try Cluster(.init(replicas: 4, seed: 1)).genesis,
      scheme: .simulated(SimulatedAuthority(seed: 2)), timeout: 1)
    let strange = stranger.receive(sent[0], at: 1)
    #expect(strange == .reject)
    #expect(stranger.height == 0)
  }

  private func load(_ cluster: inout Cluster, _ requests: Int) {
    for request in 0..<requests {
      cluster.submit(.put(key: [UInt8(request)], value: [1]))
      cluster.run(for: .milliseconds(400))
    }
  }

  @Test func `all listeners know a committee's decision within 30 s`() throws {
    var cluster = try cluster(10, listeners: 150)
    load(&cluster, 5)
    let decided = cluster.executedByAll
    #expect(decided > 0)
    let limit = cluster.now + .seconds(30)
    while cluster.heardByAll ?? 0 < decided, cluster.now < limit {
      cluster.run(for: .milliseconds(100))
    }
    #expect(cluster.heardByAll == decided)
    let heads = cluster.listeners.filter { $0.height == decided }.map(\.head?.digest)
    let block = try #require(cluster.machines[0].host.decision(at: decided)?.block)
    #expect(!heads.isEmpty)
    #expect(heads.allSatisfy { $0 == block.header.digest })
    #expect(cluster.listeners.allSatisfy { $0.skipped == 0 })
  }

  @Test func `a listener catches up after a partition`() throws {
    var cluster = try cluster(4, listeners: 30)
    let (machines, loner) = (4, 4 + 7)
    load(&cluster, 2)
    cluster.run(for: .seconds(3))
    let before = cluster.listeners[machines + 7].height
    #expect(before > 0)
    cluster.cut(from: NodeSet(0..<34), to: [loner])
    load(&cluster, 2)
    cluster.run(for: .seconds(1))
    #expect(cluster.listeners[machines + 7].height == before)
    #expect(cluster.neighbours(of: loner).isEmpty)
    cluster.heal()
    load(&cluster, 2)
    cluster.run(for: .seconds(10))
    #expect(cluster.heardByAll == cluster.executedByAll)
  }

  @Test func `listeners learn about a new epoch with its first block`() throws {
    var cluster = try cluster(5, listeners: 20) {
      $0.parameters.checkpointInterval = 2
      $0.parameters.window = 4
      $0.parameters.epochLength = 4
    }
    let heirs = [0, 1, 2, 3].map {
      Member(id: ReplicaID($0), key: cluster.genesis.members.members[Int($0)].key, power: 1)
    }
    cluster.submit(.reconfigure(heirs))
    load(&cluster, 12)
    cluster.run(for: .seconds(10))
    #expect(cluster.listeners.allSatisfy { $0.client.epoch > 0 })
    #expect(cluster.listeners.allSatisfy { $0.height > 4 })
  }

  @Test func `if the first member doesn't announce a decision, the next one does`() throws {
    var cluster = try cluster(4, listeners: 20) {
      // The silent member never leads, so nothing waits for it.
      $0.adversaryRoles = [AdversaryRole("silent", machines: [1])]
    }
    load(&cluster, 8)
    cluster.run(for: .seconds(10))
    #expect(cluster.executedByAll >= 4 || cluster.replica(at: 0).executed >= 4)
    let height = cluster.replica(at: 0).executed
    #expect(cluster.listeners.dropFirst(4).allSatisfy { $0.height == height })
  }
}
