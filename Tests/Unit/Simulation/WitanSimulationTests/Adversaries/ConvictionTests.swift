import Testing
import Witan
import WitanCrypto
import WitanLedgerSimulation
import WitanTestSupport

@testable import WitanSimulation

/// Equivocating replicas are convicted. Stories and ``LimitsTests`` cover coalitions beyond the bound.
struct ConvictionTests {
  @Test(arguments: [1, 2, 3].sweep(every: 3))
  func `a double voter is convicted`(seed: Int) throws {
    let scenario = try Scenario(parsing: "blocks 5\nseed \(seed)\nadversary double-voter on 1")
    var story = try StoryRun(scenario)
    #expect(story.flaws(in: [.safe, .live, .convicts([1])]) == [])
  }

  @Test func `an equivocating leader sends each replica one of two proposals`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.adversaryRoles = [
      AdversaryRole("equivocating-leader", machines: [0], victims: [3])
    ]
    configuration.watch = [.messages]
    var cluster = try Cluster(configuration)
    cluster.submit(.put(key: [1], value: [1]))
    cluster.run(for: .milliseconds(200))
    var proposed: [ReplicaID: Set<Digest>] = [:]
    for observation in cluster.takeObservations() where observation.node == 0 {
      guard case .sent(.prePrepare(let proposal), let receiver) = observation.event,
        proposal.statement.sequence == 1
      else { continue }
      for name in receiver.map({ [$0] }) ?? [1, 2, 3] as [ReplicaID] {
        proposed[name, default: []].insert(proposal.body.digest)
      }
    }
    #expect(proposed.values.allSatisfy { $0.count == 1 })
    #expect(proposed[1] != nil && proposed[1] == proposed[2])
    #expect(proposed[3] != nil && proposed[3] != proposed[1])
  }

  @Test func `two coalitions that don't cooperate can't fork the chain`() throws {
    let story = try StoryRun(
      Scenario(
        parsing: """
          limit 5s
          adversary equivocating-leader on 0
          adversary withheld-votes on 1 in coalition 1
          """))
    #expect(!story.run.violations.contains { $0.kind == .fork })
  }
}
