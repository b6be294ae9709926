import Testing
import Witan
import WitanLedgerTesting
import WitanProofs

/// What must never happen, for random clusters, faults and adversaries within the fault bound.
///
/// `Trial` runs a scenario under all checkers, as campaigns do. They report two blocks or states at one
/// height, a history that isn't linearisable, an accepted forgery, and a stall while a quorum is connected. A label
/// like P6 names a line of Tests/Requirements.md.
@Suite("Safety", .cases(100)) struct SafetyTests {
  @Test func `P6 P8 P36 correct members agree despite Byzantine ones, and are never convicted`() {
    property { draw in
      let trial = try draw.trial(of: .scenarios(.byzantine, replicas: 4))
      let (evidence, byzantine) = (trial.run.proofs, trial.run.culprits)
      draw.coverFaults(of: trial)
      draw.cover(atLeast: 0.04, "a replica was convicted", when: !evidence.isEmpty)
      #expect(Set(evidence.map(\.culprit)).isSubset(of: byzantine.map(\.name)))
    }
  }

  @Test(.cases(12))
  func `P1 each replica proves the claims of a block with Z3 before the block is decided`() {
    property { draw in
      let block = try draw(.proofBlocks())
      let trial = try draw.trial(of: .scenarios(replicas: 4, in: .proving(block)))
      let decided = Set(trial.blocks.flatMap { ProofBlock($0.block, of: ClaimLog()).claims })
      draw.cover(atLeast: 0.5, "Z3 judged all claims", when: decided.isSuperset(of: block.claims))
      #expect(decided.allSatisfy { $0.judgeInThisProcess().isProved })
    }
  }

  @Test func `P32 each round reports its duration, what it decided, and a quorum of voters`() {
    property { draw in
      var scenario = try draw(.scenarios(.byzantine, replicas: 4))
      scenario.blocks = 3
      scenario.entries = 0
      var run = try Run(scenario, isChecked: false, keepsLog: false)
      var blocks: [DecidedBlock] = []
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
