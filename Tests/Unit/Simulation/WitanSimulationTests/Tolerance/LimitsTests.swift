import Testing
import Witan
import WitanTestSupport

@testable import WitanSimulation

/// One more than the tolerated number of faults breaks safety or liveness, with evidence or a
/// diagnosis.
struct LimitsTests {
  @Test(arguments: [4, 7, 10], ["twins", "equivocating-leader"])
  func `one more than the tolerated number of Byzantine replicas forks the chain and is convicted`(
    replicas: Int, adversary: String
  ) throws {
    var scenario = Scenario()
    scenario.replicas = replicas
    scenario.clients = 4
    scenario.blocks = 3
    scenario.limit = .seconds(2)
    scenario.quality.latency = .uniform(low: 5_000, high: 30_000)
    let bound = (replicas - 1) / 3
    scenario.adversaries = [AdversaryRole(adversary, machines: NodeSet(0...bound))]
    let story = try StoryRun(scenario)
    #expect(story.run.violations.first?.kind == .fork)
    let verdict = try #require(story.run.oracle.accountability.verdict)
    #expect(verdict.culprits.count >= bound + 1)
    let attackers = Set((0...bound).map { ReplicaID(UInt32($0)) })
    #expect(attackers.isSuperset(of: verdict.culprits))
    // The evidence can be verified with the genesis alone.
    #expect(Set(story.run.evidence.map(\.culprit)).isSuperset(of: verdict.culprits))
    for proof in story.run.evidence {
      #expect(throws: Never.self) {
        try proof.verify(story.run.cluster.genesis, scheme: story.run.cluster.scheme)
      }
    }
  }

  @Test(arguments: [4, 5, 6, 7, 10].sweep(every: 2))
  func `one more than the tolerated number of crashes stops progress with a diagnosis`(
    replicas: Int
  ) throws {
    let threshold = Int(Quorum(total: VotingPower(UInt64(replicas))).threshold.rawValue)
    let dead = NodeSet(0..<replicas - threshold)
    func scenario(_ dead: NodeSet, limit: Micros) -> Scenario {
      var scenario = Scenario()
      scenario.replicas = replicas
      scenario.blocks = 2
      scenario.viewTimeout = .milliseconds(500)
      scenario.limit = limit
      scenario.faults = [Fault(.crash(dead), from: 0)]
      return scenario
    }
    // Within the bound, the others continue.
    var story = try StoryRun(scenario(dead, limit: .seconds(120)))
    #expect(story.flaws(in: [.safe, .live]).isEmpty)
    // Beyond the bound.
    story = try StoryRun(scenario(NodeSet(0...dead.count), limit: .seconds(5)))
    #expect(
      story.outcome.noProgressReason
        == .noQuorum(
          connected: VotingPower(UInt64(threshold - 1)), needed: VotingPower(UInt64(threshold))))
    let flaws = story.flaws(in: [
      .safe, .stuck("no quorum: \(threshold - 1) of the \(threshold) needed"), .recovers,
    ])
    #expect(flaws.isEmpty)
  }

  @Test(arguments: [
    ("replicas 4", "0,1 | 2,3"), ("replicas 6", "0-2 | 3-5"), ("replicas 7", "0-2 | 3-6"),
    ("replicas 5\nweights 2,2,1,1,1", "0,2 | 1,3,4"), ("replicas 10", "0-2 | 3-5 | 6-9"),
  ])
  func `a partition without a quorum halts, and continues without losses after healing`(
    network: String, groups: String
  ) throws {
    let story = try Story(
      name: network,
      text: """
        # expect: safe
        # expect: halts 400ms..3s
        # expect: decides 0us..300ms
        # expect: live
        \(network)
        blocks 5
        300ms..3s partition \(groups)
        """)
    var run = try StoryRun(story.scenario)
    let flaws = run.flaws(in: story.expectations)
    #expect(flaws.isEmpty)
    let roots = Set(run.run.cluster.machines.stateRoots)
    #expect(roots.count == 1)
  }
}
