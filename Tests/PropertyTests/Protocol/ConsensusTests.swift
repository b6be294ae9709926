import PropertyKit
import Testing
import Witan
import WitanSimulation

/// The promises of consensus for random clusters, faults and adversaries within the fault bound.
/// The properties of the suite share their cases.
@Suite(.serialized, .seed(20), .cases(100)) struct ConsensusTests {
  @Test func `P6 P8 P9 P36 consensus is safe, live and accountable despite Byzantine members`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      let result = try ScenarioResult.of(scenario)
      draw.cover(atLeast: 0.5, "a replica is Byzantine", when: !result.culprits.isEmpty)
      draw.cover(atLeast: 0.04, "the view changed", when: result.entered.contains { $0.view > 0 })
      draw.cover(atLeast: 0.04, "a replica is convicted", when: !result.proofs.isEmpty)
      #expect(result.violations.map(\.description) == [])
      // P8: there are never two states at one sequence.
      let ends = Dictionary(grouping: result.ends, by: \.executed)
      #expect(ends.values.allSatisfy { Set($0.map(\.root)).count == 1 })
      // P9: all requests are executed.
      #expect(result.isLive && result.noProgressReason == nil)
      #expect(result.decided >= SequenceNumber(scenario.blocks))
      // P36: evidence names no correct replica.
      #expect(Set(result.proofs.map(\.culprit)).isSubset(of: result.culprits.map(\.name)))
    }
  }

  @Test func `P13 correct members converge`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      // Former members stay behind, and a flooding replica's requests create blocks for ever.
      try assume(scenario.epoch == 0 && !scenario.cast.contains("flooding-peer"))
      let result = try ScenarioResult.of(scenario)
      #expect(Set(result.ends.map(\.executed)).count == 1)
      #expect(Set(result.ends.map(\.root)).count == 1)
    }
  }

  @Test func `P32 each round reports its duration, who took part, and what it decided`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      let changesMembers = scenario.faults.contains { fault in
        if case .reconfigure = fault.effect { true } else { false }
      }
      try assume(scenario.weights.isEmpty && scenario.reserve == 0 && !changesMembers)
      let result = try ScenarioResult.of(scenario)
      let quorum = Quorum(total: VotingPower(UInt64(scenario.replicas)))
      var last: SequenceNumber = 0
      for block in result.blocks {
        #expect(block.sequence > last)
        #expect(block.finality > 0 && block.finality <= block.time)
        #expect(Set(block.voters).count == block.voters.count)
        // Blocks covered by a state transfer have no voters.
        let power = VotingPower(UInt64(block.voters.count))
        #expect(quorum.isReached(by: power) || block.voters.isEmpty)
        last = block.sequence
      }
      draw.cover(
        atLeast: 0.9, "every round has its voters",
        when: result.blocks.allSatisfy { !$0.voters.isEmpty })
      draw.cover(
        atLeast: 0.7, "there are as many rounds as blocks",
        when: last >= SequenceNumber(scenario.blocks))
    }
  }

}
