import Testing
import Witan
import WitanGossip

/// Grafts and prunes.
struct GossipMeshTests {
  private let topic = LoneRouter.topic

  @Test func `subscribing grafts D subscribers and informs all neighbours`() throws {
    var lone = try LoneRouter(neighbours: 20, joined: false)
    lone.give(.subscribe(topic))
    #expect(lone.mesh.count == 8)
    #expect(
      lone.controls.count { $0.control.subscriptions == [.init(topic, isSubscribed: true)] } == 20)
    #expect(Set(lone.controls.filter { $0.control.graft == [topic] }.map(\.peer)) == Set(lone.mesh))
    lone.clear()
    lone.give(.subscribe(topic))
    #expect(lone.effects.isEmpty)
  }

  @Test func `unsubscribing prunes the mesh and informs all neighbours`() throws {
    var lone = try LoneRouter(neighbours: 20)
    let mesh = lone.mesh
    lone.give(.unsubscribe(topic))
    let pruned = lone.controls.filter { $0.control.prune.first?.backoff == .seconds(10) }
    #expect(pruned.map(\.peer).sorted() == mesh)
    #expect(
      lone.controls.count { $0.control.subscriptions == [.init(topic, isSubscribed: false)] } == 20)
    #expect(lone.mesh.isEmpty)
  }

  @Test func `a newcomer to the topic is grafted only while the mesh is below D_low`() throws {
    for (neighbours, isGrafted) in [(5, true), (6, false)] {
      var lone = try LoneRouter(neighbours: neighbours)
      lone.connect(50)
      lone.heartbeats(1)
      #expect(lone.mesh.contains(50) == isGrafted)
    }
  }

  @Test func `a full mesh accepts grafts only from outbound neighbours`() throws {
    var lone = try LoneRouter(neighbours: 8)
    for number in 11...14 { lone.connect(NodeIndex(number)) }
    lone.connect(15)
    lone.connect(16, isOutbound: true)
    for number in 11...14 { lone.control(from: NodeIndex(number)) { $0.graft = [topic] } }
    #expect(lone.mesh.count == 12)
    lone.clear()
    lone.control(from: 15) { $0.graft = [topic] }
    #expect(!lone.mesh.contains(15))
    #expect(lone.controls.first?.control.prune.first?.backoff == .seconds(60))
    lone.control(from: 16) { $0.graft = [topic] }
    #expect(lone.mesh.contains(16))
  }

  @Test func `a mesh above D_high shrinks to D and keeps outbound neighbours`() throws {
    var shed = 0
    for seed in 1...20 as ClosedRange<UInt64> {
      var lone = try LoneRouter(neighbours: 20, outbound: 2, joined: false, seed: seed)
      lone.give(.subscribe(topic))
      for number in 3...14 where !lone.mesh.contains(NodeIndex(number)) && lone.mesh.count < 12 {
        lone.control(from: NodeIndex(number)) { $0.graft = [topic] }
      }
      for number in 1...2 { lone.control(from: NodeIndex(number)) { $0.graft = [topic] } }
      guard lone.mesh.count > 12 else { continue }
      lone.heartbeats(1)
      #expect(lone.mesh.count == 8)
      #expect(lone.mesh.contains(1) && lone.mesh.contains(2))
      shed += 1
    }
    #expect(shed > 10)
  }

  @Test func `a mesh without outbound neighbours adds them`() throws {
    var lone = try LoneRouter(neighbours: 8)
    for number in 30...33 { lone.connect(NodeIndex(number), isOutbound: true) }
    lone.heartbeats(1)
    #expect(lone.mesh.count { $0.rawValue >= 30 } == 2)
    #expect(lone.controls.filter { $0.control.graft == [topic] }.count == 2)
  }

  @Test func `a graft during the backoff is refused`() throws {
    var lone = try LoneRouter(neighbours: 3)
    lone.control(from: 1) { $0.prune = [.init(topic, backoff: .seconds(30))] }
    lone.clear()
    lone.control(from: 1) { $0.graft = [topic] }
    #expect(lone.mesh == [2, 3])
    #expect(lone.controls.first?.control.prune.first?.backoff == .seconds(60))
  }

  @Test(arguments: [false, true])
  func `a pruned node waits for the backoff, also after a reconnection`(reconnects: Bool) throws {
    var lone = try LoneRouter(neighbours: 3)
    lone.control(from: 1) { $0.prune = [.init(topic, backoff: .seconds(30))] }
    if reconnects {
      lone.give(.disconnected(1))
      lone.connect(1)
    }
    lone.heartbeats(29)
    #expect(lone.mesh == [2, 3])
    lone.heartbeats(2)
    #expect(lone.mesh == [1, 2, 3])
  }

  @Test func `a neighbour can't ask for a backoff without end`() throws {
    var lone = try LoneRouter(neighbours: 1)
    lone.control(from: 1) { $0.prune = [.init(topic, backoff: Micros(.max))] }
    lone.now = lone.now + .seconds(3_601)
    lone.heartbeats(1)
    #expect(lone.mesh == [1])
  }

  @Test func `a graft without subscription isn't answered`() throws {
    var lone = try LoneRouter(neighbours: 1)
    lone.control(from: 1) { $0.graft = [8] }
    #expect(lone.effects.isEmpty)
    #expect(lone.router.mesh(of: 8).isEmpty)
  }

  @Test func `the number of foreign topics is limited`() throws {
    var lone = try LoneRouter(neighbours: 1)
    lone.control(from: 1) {
      $0.subscriptions = (100..<10_000).map { .init(Topic($0), isSubscribed: true) }
    }
    #expect(lone.router.subscribers(of: 163) == [1])
    #expect(lone.router.subscribers(of: 164) == [])
    lone.give(.disconnected(1))
    lone.heartbeats(1)
    #expect(lone.router.subscribers(of: 163) == [])
  }

  @Test func `contradictory parameters are refused`() {
    func fault(_ adjust: (inout GossipParameters) -> Void) -> String {
      do {
        _ = try LoneRouter(neighbours: 0, adjust)
        return "fine"
      } catch { return "\(error)" }
    }
    #expect(fault { _ in } == "fine")
    #expect(fault { $0.degreeLow = 9 } == "D_low ≤ D ≤ D_high must hold")
    #expect(fault { $0.degreeHigh = 7 } == "D_low ≤ D ≤ D_high must hold")
    #expect(fault { $0.degreeOut = 5 } == "D_out must be below D_low and at most half of D")
    #expect(fault { $0.degreeLazy = -1 } == "degrees must be 0 to 10000")
    #expect(fault { $0.gossipFactor = .nan } == "the gossip factor must be 0 to 1")
    #expect(
      fault { $0.historyGossip = 6 }
        == "gossip can't announce more heartbeats than the history keeps")
    #expect(fault { $0.heartbeat = 0 } == "the heartbeat must be between 1ms and an hour")
  }
}
