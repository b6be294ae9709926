import Testing
import Witan
import WitanPropertyKit
import WitanSimulation

/// What must never happen, for random clusters, faults and adversaries within the fault bound.
///
/// `Trial` runs a scenario under all checkers, as campaigns do. They report two blocks or states at one
/// height, a history that isn't linearisable, and a stall while a quorum is connected. A label
/// like P6 names a line of Tests/Requirements.md.
@Suite(.cases(100)) struct SafetyTests {
  @Test func `P6 P8 P36 correct members agree despite Byzantine ones, and are never convicted`() {
    property { draw in
      let trial = try Trial(of: draw("scenario", .scenarios(.byzantine)))
      let (evidence, byzantine) = (trial.run.proofs, trial.run.culprits)
      draw.cover(atLeast: 0.5, "a replica is Byzantine", when: !byzantine.isEmpty)
      draw.cover(atLeast: 0.04, "the view changed", when: trial.reached.contains(.viewOpened))
      draw.cover(atLeast: 0.04, "a replica is convicted", when: !evidence.isEmpty)
      #expect(trial.violations.map(\.description) == [])
      #expect(Set(evidence.map(\.culprit)).isSubset(of: byzantine.map(\.name)))
    }
  }

  @Test func `P32 each round reports its duration, what it decided, and a quorum of voters`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      var run = try Run(scenario, isChecked: false, keepsLog: false)
      var blocks: [Run.DecidedBlock] = []
      run.run(until: scenario.limit, onDecision: { blocks.append($0) })
      // Later epochs may have other members.
      try assume(run.cluster.replicas.allSatisfy { $0.epoch == 0 })
      let members = run.cluster.genesis.members
      var last: SequenceNumber = 0
      for block in blocks {
        #expect(block.sequence > last)
        // A member that is a quorum by itself waits for no message.
        #expect((block.finality > 0 || block.voters.count == 1) && block.finality <= block.time)
        #expect(Set(block.voters).count == block.voters.count)
        // Blocks covered by a state transfer have no voters.
        let voters = members.members.filter { block.voters.contains($0.id) }
        #expect(members.quorum.isReached(by: voters.reduce(0) { $0 + $1.power }) || voters.isEmpty)
        last = block.sequence
      }
      draw.cover(
        atLeast: 0.9, "every round has its voters", when: blocks.allSatisfy { !$0.voters.isEmpty })
      draw.cover(
        atLeast: 0.7, "there are as many rounds as blocks",
        when: last >= SequenceNumber(scenario.blocks))
    }
  }
}
