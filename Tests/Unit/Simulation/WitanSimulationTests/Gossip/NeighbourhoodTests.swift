import Testing
import Witan
import WitanDraw
import WitanGossip
import WitanLedgerSimulation
import WitanSimulation
import WitanTestSupport

/// Peer discovery, false neighbours and churn.
struct NeighbourhoodTests {
  private func configuration(
    _ replicas: Int, listeners: Int = 0, seed: UInt64 = 1,
    _ change: (inout Cluster.Gossip) -> Void = { _ in }
  ) -> Cluster.Configuration {
    var gossip = Cluster.Gossip()
    gossip.bootstrap = 3
    change(&gossip)
    var configuration = Cluster.Configuration(replicas: replicas, seed: seed)
    configuration.gossip = gossip
    configuration.listeners = listeners
    configuration.conditions.quality.latency = .uniform(low: 10_000, high: 40_000)
    return configuration
  }

  @Test(arguments: [13, 4, 30].sweep(every: 3))
  func `replicas decide after discovery without violations`(_ replicas: Int)
    throws
  {
    var run = try Run(configuration(replicas), blocks: 5)
    run.run(until: .seconds(60))
    #expect(run.isDone)
    #expect(run.violations == [])
  }

  @Test(.sweep) func `members find each other among many listeners`() throws {
    var cluster = try Cluster(configuration(7, listeners: 120))
    cluster.run(for: .seconds(30))
    for member in 0..<7 {
      let others = cluster.neighbours(of: member).count { $0 < 7 }
      let known = cluster.peers(of: member).count { $0.address.offset < 7 }
      #expect(others >= 4, "member \(member) knows \(known) members")
    }
    cluster.submit(.put(key: [1], value: [2]))
    cluster.run(for: .seconds(10))
    #expect(cluster.executedByAll == 1)
    #expect(cluster.heardByAll == 1)
  }

  @Test(.sweep) func `a bootstrap node has a limited number of neighbours`() throws {
    var cluster = try Cluster(
      configuration(4, listeners: 120) {
        $0.bootstrap = 1
        ($0.parameters.degreeLow, $0.parameters.degree, $0.parameters.degreeHigh) = (2, 2, 4)
        $0.parameters.degreeOut = 1
      })
    for _ in 0..<20 {
      cluster.run(for: .seconds(1))
      let degrees = cluster.listenerNodes.map { cluster.neighbours(of: $0).count }
      // Six times D, and its own dials.
      #expect((degrees.max() ?? 0) <= 12 + 2)
    }
  }

  @Test func `nodes behind a NAT are found, and find others`() throws {
    var cluster = try Cluster(
      configuration(4, listeners: 40) {
        $0.nat = 0.5
        $0.symmetric = 0.5
      })
    cluster.run(for: .seconds(20))
    cluster.submit(.put(key: [1], value: [2]))
    cluster.run(for: .seconds(10))
    #expect(cluster.heardByAll == 1)
  }

  @Test(.sweep) func `false neighbours within the fault bound are tolerated`() throws {
    var configuration = configuration(10, listeners: 20)
    configuration.adversaryRoles = [AdversaryRole("false-neighbour", machines: [7, 8, 9])]
    var run = try Run(configuration, blocks: 60)
    run.run(until: .seconds(120))
    #expect(run.isDone)
    #expect(run.violations == [])
    run.cluster.run(for: .seconds(10))
    #expect(run.cluster.heardByAll ?? 0 >= 60)
    for machine in 7...9 { #expect(run.cluster.misbehaviour(of: machine).fabricated > 0) }
    // Nodes disconnect from neighbours that change messages.
    let degrees = (0..<10).map { run.cluster.neighbours(of: $0).count }
    #expect(degrees[7...].max() ?? 0 < degrees[..<7].min() ?? 0)
  }

  @Test func `a false neighbour respects its trigger`() throws {
    var configuration = configuration(4)
    configuration.adversaryRoles = [
      AdversaryRole("false-neighbour", machines: [3], trigger: Trigger(from: .seconds(1_000)))
    ]
    var run = try Run(configuration, blocks: 5)
    run.run(until: .seconds(60))
    #expect(run.isDone)
    #expect(run.cluster.misbehaviour(of: 3).isEmpty)
    #expect(run.cluster.neighbours(of: 0).contains(3))
  }

  @Test(.sweep) func `online listeners know the decisions despite churn`() throws {
    var cluster = try Cluster(
      configuration(4, listeners: 60) {
        $0.stay = .exponential(mean: 20_000_000)
        $0.absence = .exponential(mean: 10_000_000)
      })
    var (least, most) = (Int.max, 0)
    for request in 0..<60 {
      cluster.submit(.put(key: [UInt8(request)], value: [1]))
      cluster.run(for: .seconds(1))
      let present = cluster.listenerNodes.count { cluster.isUp($0) }
      (least, most) = (min(least, present), max(most, present))
    }
    #expect(least >= 20)
    #expect(most > least, "no node came or went")
    let decided = cluster.executedByAll
    #expect(decided >= 50)
    // Returning listeners continue with the next block.
    cluster.submit(.put(key: [77], value: [1]))
    cluster.run(for: .seconds(3))
    let heights = cluster.listenerNodes.filter { cluster.isUp($0) }.map {
      cluster.listeners[$0].height
    }
    #expect(heights.count { $0 > decided } >= heights.count * 9 / 10)
    #expect(cluster.listeners.contains { $0.skipped > 0 })
  }

  @Test func `a scenario configures gossip completely`() throws {
    let scenario = try Scenario(
      parsing: """
        replicas 7
        blocks 4
        nat 0.3
        listeners 20
        bootstrap 2
        mesh 4,3,6,3
        heartbeat 700ms
        stay exponential:30s
        absence exponential:5s
        adversary false-neighbour on 6
        """)
    var run = try Run(scenario.configuration, blocks: scenario.blocks)
    run.run(until: scenario.limit)
    #expect(run.isDone)
    #expect(run.violations == [])
    #expect(run.settle(.healed).isSettled)
  }
}
