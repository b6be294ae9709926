import Testing
import Witan
import WitanPropertyKit
import WitanSimulation

/// Voting power depends on stake, not on the number of members.
struct StakeTests {
  /// Requirement P27.
  @Test(.cases(100)) func `many members with one purse have one purse's influence`() {
    property { draw in
      var scenario = Scenario()
      let honest: Int = draw.integer(in: 2...3)
      let purses: Int = draw.integer(in: 3...5)
      // The many are within the fault bound together, and each of the few is heavier than any of
      // them.
      let stake: UInt64 = draw.integer(in: 1...5)
      let weight = UInt64(purses) * stake * draw.integer(in: 2...4)
      scenario.replicas = honest + purses
      scenario.weights =
        Array(repeating: weight, count: honest) + Array(repeating: stake, count: purses)
      let total = VotingPower(scenario.weights.reduce(0, +))
      try assume(UInt64(purses) * stake <= Quorum(total: total).faultBound.rawValue)
      scenario.blocks = draw.integer(in: 2...4)
      scenario.operations = 1
      scenario.viewTimeout = .milliseconds(300)
      let role = try draw(.elements(of: Adversaries.all.map(\.name)))
      scenario.adversaries = [
        AdversaryRole(role, machines: NodeSet(honest..<scenario.replicas), coalition: 0)
      ]
      // An endless flood from several members would take too long.
      if role == "flooding-peer" {
        scenario.adversaries[0].trigger = Trigger(until: .milliseconds(300), chance: 0.25)
      }
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      draw.record(scenario.description)
      draw.cover(atLeast: 0.5, "most members lie", when: purses > honest)
      let trial = try Trial(ofNarrow: scenario)
      #expect(trial.violations.map(\.description) == [])
      #expect(trial.decided >= SequenceNumber(scenario.blocks))
    }
  }
}
