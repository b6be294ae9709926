import Testing

@testable import Witan
@testable import WitanSimulation

struct TrafficRulesTests {
  private var rules = TrafficRules()

  @Test mutating func `an endorsement goes to all once for each offer`() {
    for _ in 0..<2 {
      rules.recordOffer(of: .zero, at: 0)
      #expect(rules.problem(ofAnnouncing: .zero) == nil)
    }
    #expect(rules.problem(ofAnnouncing: .zero) != nil)
  }

  @Test mutating func `each copy earns one answer`() {
    for _ in 0..<6 { rules.recordCopy(of: .zero, from: 1) }
    let allowed = (0..<20).count { _ in rules.problem(ofEndorsing: .zero, to: 1, among: 4) == nil }
    #expect(allowed == 6 + 4)
  }

  /// r0 is the leader.
  @Test(
    arguments: [(0, 100, false), (1, 100, true), (1, 150, false)] as [(ReplicaID, UInt64, Bool)])
  mutating func `copies at a steady rate may go only to the leader`(
    receiver: ReplicaID, growthPercent: UInt64, isStorm: Bool
  ) throws {
    let replica = try Cluster(Cluster.Configuration(replicas: 4, seed: 1)).replica(at: 2)
    var now: Micros = 0
    var pause = Micros.milliseconds(100)
    var problem: String?
    while now < .minutes(1), problem == nil {
      now = now + pause
      pause = pause * growthPercent / 100
      problem = rules.problem(ofCopying: .zero, to: receiver, by: replica, at: now)
    }
    #expect((problem != nil) == isStorm)
  }
}
