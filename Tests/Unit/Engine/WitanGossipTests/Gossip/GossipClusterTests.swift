import Testing
import Witan
import WitanGossip
import WitanTestSupport

/// Gossip among many routers.
struct GossipClusterTests {
  private let topic = GossipCluster.topic

  @Test(arguments: (UInt64(1)...3).sweep(every: 3))
  func `meshes settle between D_low and D_high and are mutual`(_ seed: UInt64) throws {
    var cluster = try GossipCluster(60, seed: seed)
    cluster.run(seconds: 6)
    for router in cluster.routers {
      let mesh = router.mesh(of: topic)
      #expect((6...12).contains(mesh.count))
      #expect(mesh.allSatisfy { cluster.routers[$0.offset].mesh(of: topic).contains(router.node) })
    }
  }

  @Test func `a message reaches every node once, with about D copies per node`() throws {
    var cluster = try GossipCluster(60)
    cluster.run(seconds: 4)
    cluster.publish(1, by: 0)
    cluster.run(seconds: 2)
    #expect(cluster.delivered[1] == 59)
    #expect(cluster.carried < 60 * 12)
  }

  @Test func `announcements recover lost messages`() throws {
    func reached(lazy: Int) throws -> [Int] {
      var parameters = GossipParameters()
      (parameters.degree, parameters.degreeLow, parameters.degreeHigh) = (3, 2, 4)
      parameters.degreeOut = 1
      (parameters.degreeLazy, parameters.floodPublish) = (lazy, false)
      if lazy == 0 { parameters.gossipFactor = 0 }
      var cluster = try GossipCluster(40, parameters: parameters)
      cluster.run(seconds: 4)
      cluster.loss = 0.5
      for id in 1...10 {
        cluster.publish(MessageID(UInt64(id)), by: NodeIndex(id))
        cluster.run(seconds: 1)
      }
      cluster.run(seconds: 8)
      return (1...10).map { cluster.delivered[MessageID(UInt64($0))] ?? 0 }
    }
    #expect(try reached(lazy: 6).allSatisfy { $0 == 39 })
    #expect(try reached(lazy: 0).contains { $0 < 39 })
  }

  @Test func `only a node that spreads invalid messages is isolated`() throws {
    var parameters = GossipParameters()
    parameters.awaitsValidation = true
    var cluster = try GossipCluster(40, parameters: parameters)
    cluster.run(seconds: 4)
    for id in 1...4 {
      cluster.publish(MessageID(UInt64(id)), by: 5, isValid: false)
      cluster.run(seconds: 1)
    }
    #expect(cluster.routers[5].neighbours.isEmpty)
    #expect(cluster.routers.allSatisfy { !$0.neighbours.contains(5) })
    cluster.publish(100, by: 6)
    cluster.run(seconds: 3)
    #expect(cluster.delivered[100] == 38)
  }

  @Test func `the seed determines a gossip run`() throws {
    func digest(_ seed: UInt64) throws -> UInt64 {
      var cluster = try GossipCluster(30, seed: seed)
      cluster.loss = 0.2
      for id in 1...5 {
        cluster.publish(MessageID(UInt64(id)), by: NodeIndex(id))
        cluster.run(seconds: 1)
      }
      return cluster.digest
    }
    let first = try digest(1)
    #expect(try digest(1) == first)
    #expect(try digest(2) != first)
  }

  @Test(.sweep) func `a message reaches a thousand routers`() throws {
    var cluster = try GossipCluster(1_000, dials: 6)
    cluster.run(seconds: 2)
    cluster.publish(1, by: 500)
    cluster.run(seconds: 1)
    #expect(cluster.delivered[1] == 999)
  }
}
