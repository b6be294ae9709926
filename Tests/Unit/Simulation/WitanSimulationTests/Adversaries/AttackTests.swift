import Testing
import Witan
import WitanLedgerSimulation

@testable import WitanSimulation

/// Attacks that once halted or forked a network within the fault bound.
struct AttackTests {
  @Test(arguments: [
    // The faulty leaders have blocks prepared by a few replicas, which then give up the first block
    // for the second. No correct replica has the first any more, but new leaders must propose it.
    """
    # A certificate for a withheld block doesn't stop new leaders.
    replicas 7
    adversary withheld-blocks on 0,1
    """,
    // The block was valid when it was prepared. When it is proposed again, its client has withdrawn
    // its deposit.
    """
    # A prepared block is accepted later, even if it is no longer valid.
    blocks 40
    application deposits
    adversary withheld-blocks on 0
    """,
    // Replicas limit their answers to each member. Messages repeated by others mustn't count.
    """
    # Repeated messages don't use up their signer's allowance.
    checkpoint 4
    window 8
    adversary repeater on 0
    """,
    // A quorum of former members certifies a state far ahead.
    """
    # Former members can't certify a state after their term.
    reserve 3
    blocks 40
    checkpoint 4
    window 8
    epoch 8
    50ms reconfigure 3 4 5 6
    adversary former-member on 0-2
    """,
    // A replica waits for the certificate of the next epoch. Former members offer another block
    // meanwhile.
    """
    # A block is not executed if its voters' term is over.
    replicas 1
    reserve 1
    checkpoint 1
    epoch 1
    adversary former-member on 0
    0us..21ms partition 1
    0us reconfigure 1
    """,
  ])
  func `the network stays safe and live under an attack`(text: String) throws {
    let scenario = try Scenario(parsing: text)
    #expect(scenario.isWithinFaultBound)
    var story = try StoryRun(scenario)
    #expect(story.flaws(in: [.safe, .live]) == [])
  }

  /// A returning replica needs a state of two megabytes, while the others take 25 checkpoints per
  /// second. One of three sources only votes.
  @Test func `a state transfer succeeds although one member serves nothing`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 5)
    configuration.conditions.quality.latency = .fixed(2_000)
    configuration.parameters.checkpointInterval = 4
    configuration.parameters.window = 16
    configuration.adversaryRoles = [AdversaryRole("withheld-answers", machines: [2])]
    var cluster = try Cluster(configuration)
    for key in 0..<32 as Range<UInt8> {
      cluster.submit(.put(key: [key], value: [UInt8](repeating: 1, count: 60_000)))
      cluster.run(for: .milliseconds(20))
    }
    func goOn(until isDone: (Cluster) -> Bool) {
      for _ in 0..<500 where !isDone(cluster) {
        cluster.submit(.put(key: [1, 1], value: [1]))
        cluster.run(for: .milliseconds(10))
      }
    }
    cluster.crash(machine: 3)
    goOn { $0.replica(at: 0).executed >= 100 }
    #expect(cluster.restart(machine: 3) == nil)
    goOn { $0.replica(at: 3).executed.advanced(by: 8) >= $0.replica(at: 0).executed }
    let (newcomer, other) = (cluster.replica(at: 3).executed, cluster.replica(at: 0).executed)
    #expect(newcomer.advanced(by: 8) >= other, "it has executed \(newcomer) of \(other)")
  }

  /// Eighteen of 22 members are faulty, with 18 of 58 votes. Light members must lead rarely.
  @Test func `many faulty members with little voting power delay decisions only briefly`() throws {
    let scenario = try Scenario(
      parsing: """
        replicas 22
        weights 1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,10,10,10,10
        blocks 1
        limit 120s
        adversary silent on 0-17
        """)
    #expect(scenario.isWithinFaultBound)
    let story = try StoryRun(scenario)
    #expect(story.run.isSafe)
    #expect(story.outcome.decidedAt != nil, "nothing was decided in two minutes")
  }
}
