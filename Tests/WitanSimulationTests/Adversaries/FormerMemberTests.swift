import Testing
import Witan
import WitanLedgerSimulation

@testable import WitanSimulation

/// Former members and their old keys.
@Suite("Former members") struct FormerMemberTests {
  /// Three of four members are replaced. Those up to `last` attack afterwards.
  private static func scenario(last: Int) throws -> Scenario {
    try Scenario(
      parsing: """
        reserve 3
        blocks 30
        checkpoint 4
        window 8
        epoch 8
        50ms reconfigure 3 4 5 6
        adversary former-member on 0-\(last)
        """)
  }

  @Test func `former members count as faulty after they left`() throws {
    var run = try Run(Self.scenario(last: 1))
    run.pass(until: .milliseconds(100))
    #expect(run.cluster.faulty.isEmpty)
    #expect(run.cluster.misbehaviour(of: 0).isEmpty)
    run.run(until: .seconds(20))
    #expect(run.cluster.replica(at: 3).epoch == 1)
    #expect(run.cluster.faulty == [0, 1])
    #expect(run.oracle.context.faulty == [0, 1])
    #expect(run.cluster.misbehaviour(of: 0).fabricated > 0)
    // They aren't members any more, so progress is still demanded.
    #expect(run.noProgressReason == nil)
  }

  @Test func `less than a quorum of former members can't certify anything`() throws {
    let scenario = try Self.scenario(last: 1)
    #expect(scenario.isWithinFaultBound)
    var story = try StoryRun(scenario)
    let flaws = story.flaws(in: [.safe, .live, .epoch(1)])
    #expect(flaws.isEmpty)
  }
}
