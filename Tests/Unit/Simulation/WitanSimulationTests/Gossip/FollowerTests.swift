import Testing
import Witan
import WitanCrypto
import WitanDraw

@testable import WitanSimulation

/// Nodes that follow decisions over gossip.
struct FollowerTests {
  private func cluster(
    _ replicas: Int, followers: Int, seed: UInt64 = 1,
    _ change: (inout Cluster.Configuration) -> Void = { _ in }
  ) throws -> Cluster {
    var configuration = Cluster.Configuration(replicas: replicas, seed: seed)
    configuration.gossip = .init()
    configuration.followers = followers
    configuration.conditions.quality.latency = .exponential(mean: 100_000)
    change(&configuration)
    return try Cluster(configuration)
  }

  /// A few decisions, and a follower that knows the genesis.
  private func story(_ blocks: Int) throws -> (follower: Follower, sent: [DecisionMessage]) {
    var cluster = try Cluster(.init(replicas: 4, seed: 1))
    for block in 0..<blocks {
      cluster.submit(.put(key: [UInt8(block)], value: [1]))
      cluster.run(for: .milliseconds(200))
    }
    let decisions = (1...blocks).compactMap { height in
      cluster.machines[0].host.decision(at: SequenceNumber(UInt64(height)))
    }
    try #require(decisions.count == blocks)
    let follower = Follower(
      genesis: cluster.genesis, scheme: .simulated(SimulatedAuthority(seed: 1)),
      timeout: .seconds(6))
    return (follower, decisions.map { DecisionMessage(decision: $0, lineage: []) })
  }

  @Test func `a follower orders decisions that arrive out of order`() throws {
    var (follower, sent) = try story(4)
    for (index, height) in [(1, 0), (3, 0), (0, 2), (2, 4)] {
      let verdict = follower.receive(sent[index], at: .seconds(1))
      #expect(verdict == .accept)
      #expect(follower.height == SequenceNumber(UInt64(height)))
    }
    #expect(follower.skipped == 0)
    let again = follower.receive(sent[2], at: .seconds(1))
    #expect(again == .ignore)
  }

  @Test func `a missing decision is skipped after a while`() throws {
    var (follower, sent) = try story(5)
    _ = follower.receive(sent[1], at: .seconds(1))
    _ = follower.receive(sent[2], at: .seconds(7))
    #expect(follower.height == 0)
    _ = follower.receive(sent[3], at: .seconds(8))
    #expect(follower.height == 4)
    #expect(follower.skipped == 1)
  }

  @Test func `a follower that was offline continues with the next decision`() throws {
    var (follower, sent) = try story(6)
    _ = follower.receive(sent[0], at: .seconds(1))
    follower.returnOnline()
    _ = follower.receive(sent[3], at: .seconds(2))
    #expect(follower.height == 4)
    #expect(follower.skipped == 2)
    _ = follower.receive(sent[5], at: .seconds(2))
    #expect(follower.height == 4)
    _ = follower.receive(sent[4], at: .seconds(2))
    #expect(follower.height == 6)
    #expect(follower.skipped == 2)
  }

  @Test func `an invalid decision is rejected`() throws {
    var (follower, sent) = try story(2)
    let (first, second) = (sent[0].decision, sent[1].decision)
    let swapped = Decision(certificate: second.certificate, block: first.block)
    let verdict = follower.receive(.init(decision: swapped, lineage: []), at: 1)
    #expect(verdict == .reject)
    // With another authority, all signatures are invalid.
    var stranger = Follower(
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

  @Test func `P24 all followers know a committee's decision within 30 s`() throws {
    var cluster = try cluster(10, followers: 150)
    load(&cluster, 5)
    let decided = cluster.executedByAll
    #expect(decided > 0)
    let limit = cluster.now + .seconds(30)
    while cluster.followedByAll ?? 0 < decided, cluster.now < limit {
      cluster.run(for: .milliseconds(100))
    }
    #expect(cluster.followedByAll == decided)
    let heads = cluster.followers.filter { $0.height == decided }.map(\.head?.digest)
    let block = try #require(cluster.machines[0].host.decision(at: decided)?.block)
    #expect(!heads.isEmpty)
    #expect(heads.allSatisfy { $0 == block.header.digest })
    #expect(cluster.followers.allSatisfy { $0.skipped == 0 })
  }

  @Test func `a follower catches up after a partition`() throws {
    var cluster = try cluster(4, followers: 30)
    let (machines, loner) = (4, 4 + 7)
    load(&cluster, 2)
    cluster.run(for: .seconds(3))
    let before = cluster.followers[machines + 7].height
    #expect(before > 0)
    cluster.cut(from: NodeSet(0..<34), to: [loner])
    load(&cluster, 2)
    cluster.run(for: .seconds(1))
    #expect(cluster.followers[machines + 7].height == before)
    #expect(cluster.neighbours(of: loner).isEmpty)
    cluster.heal()
    load(&cluster, 2)
    cluster.run(for: .seconds(10))
    #expect(cluster.followedByAll == cluster.executedByAll)
  }

  @Test func `followers learn about a new epoch with its first block`() throws {
    var cluster = try cluster(5, followers: 20) {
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
    #expect(cluster.followers.allSatisfy { $0.client.epoch > 0 })
    #expect(cluster.followers.allSatisfy { $0.height > 4 })
  }

  @Test func `if the first member doesn't announce a decision, the next one does`() throws {
    var cluster = try cluster(4, followers: 20) {
      // The silent member never leads, so nothing waits for it.
      $0.adversaryRoles = [AdversaryRole("silent", machines: [1])]
    }
    load(&cluster, 8)
    cluster.run(for: .seconds(10))
    #expect(cluster.executedByAll >= 4 || cluster.replica(at: 0).executed >= 4)
    let height = cluster.replica(at: 0).executed
    #expect(cluster.followers.dropFirst(4).allSatisfy { $0.height == height })
  }
}
