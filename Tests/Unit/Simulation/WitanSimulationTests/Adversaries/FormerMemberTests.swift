import Testing
import Witan
import WitanLedgerSimulation

@testable import WitanSimulation

/// Former members and their old keys.
struct FormerMemberTests {
  /// Three of four members are replaced. Two of them, less than a quorum, attack afterwards.
  @Test func `former members count as faulty after they left, and can't certify anything`() throws {
    let scenario = try Scenario(
      parsing: """
        reserve 3
        blocks 30
        checkpoint 4
        window 8
        epoch 8
        50ms reconfigure 3 4 5 6
        adversary former-member on 0-1
        """)
    #expect(scenario.isWithinFaultBound)
    var run = try Run(scenario)
    run.pass(until: .milliseconds(100))
    #expect(run.cluster.faulty.isEmpty)
    #expect(run.cluster.machines[0].misbehaviour.isEmpty)
    let outcome = run.complete(scenario)
    #expect(outcome.isComplete && run.violations == [])
    #expect((2...6).allSatisfy { run.cluster.replica(at: $0).epoch == 2 })
    #expect(run.cluster.faulty == [0, 1])
    #expect(run.oracle.context.faulty == [0, 1])
    #expect(run.cluster.machines[0].misbehaviour.fabricated > 0)
    // They aren't members any more, so progress is still demanded.
    #expect(run.noProgressReason == nil)
  }
}
