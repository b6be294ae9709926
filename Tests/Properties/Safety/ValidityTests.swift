import Testing
import Witan
import WitanPropertyKit
import WitanSimulation

/// Invalid blocks are rejected and valid ones accepted, despite false votes.
struct ValidityTests {
  /// Requirement P7.
  @Test(.cases(100)) func `conflicting verifications are settled by a quorum`() {
    property { draw in
      let scenario = try draw("scenario", .falseVoters(weighing: 0.1...0.33))
      let trial = try Trial(ofNarrow: scenario)
      draw.cover(
        atLeast: 0.2, "something was found invalid", when: trial.reached.contains(.blockRefused))
      #expect(trial.violations.map(\.description) == [])
      #expect(trial.decided >= SequenceNumber(scenario.blocks))
    }
  }

  /// Requirement P28.
  @Test(.cases(100))
  func `with up to half of the members malicious no invalid verification is accepted`() {
    property { draw in
      var scenario = try draw("scenario", .falseVoters(weighing: 0.34...0.51))
      // The first view and the beginning of the second. Without a quorum, only probes follow.
      (scenario.viewTimeout, scenario.limit) = (.milliseconds(200), .milliseconds(350))
      let (trial, history) = try History.trial(of: scenario)
      draw.cover(
        atLeast: 0.2, "an attacker voted for what others found invalid",
        when: !history.refused.isDisjoint(with: history.approvedByFaulty))
      #expect(!trial.violations.contains { [.invalid, .unvouched].contains($0.kind) })
    }
  }
}
