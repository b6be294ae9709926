import PropertyKit
import Testing
import Witan
import WitanSimulation

/// The promises of consensus for random clusters, faults and adversaries within the fault bound.
/// The properties of the suite share their cases.
@Suite(.serialized, .seed(20), .cases(100)) struct ConsensusTests {
  @Test func `P6 consensus is reached with as many Byzantine members as the quorum bears`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      let result = try ScenarioResult.of(scenario)
      draw.cover(atLeast: 0.5, "a replica is Byzantine", when: !result.culprits.isEmpty)
      draw.cover(atLeast: 0.04, "the view changed", when: result.entered.contains { $0.view > 0 })
      #expect(result.violations.map(\.description) == [])
      #expect(result.isLive)
    }
  }

  @Test func `P8 there are never two states at one sequence`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      let result = try ScenarioResult.of(scenario)
      #expect(result.violations([.fork, .order, .chain, .state, .sessions]) == [])
      let roots = Dictionary(grouping: result.ends, by: \.executed).mapValues {
        Set($0.map(\.root)).count
      }
      #expect(roots.values.allSatisfy { $0 == 1 })
    }
  }

  @Test func `P9 with enough correct and responsive members all that is asked is done`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      let result = try ScenarioResult.of(scenario)
      #expect(result.isLive && result.noProgressReason == nil)
      #expect(result.decided >= SequenceNumber(scenario.blocks))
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

  @Test func `P36 Byzantine behaviour is recorded with evidence, which names no other`() {
    property { draw in
      let scenario = try draw("scenario", .scenarios(.byzantine))
      let result = try ScenarioResult.of(scenario)
      let guilty = Set(result.culprits.map(\.name))
      draw.cover(atLeast: 0.04, "a replica is convicted", when: !result.proofs.isEmpty)
      #expect(result.violations([.falseEvidence, .unaccountable]) == [])
      for proof in result.proofs { #expect(guilty.contains(proof.culprit), "\(proof.culprit)") }
    }
  }

  @Test func `what replicas do is what the rules allow`() {
    property { draw in
      var scenario = try draw("scenario", .scenarios(.byzantine))
      // The rules are slow.
      try assume(scenario.replicas + scenario.reserve <= 5)
      scenario.blocks = min(scenario.blocks, 3)
      #expect(try ScenarioResult.breaches(in: scenario).map(\.description) == [])
    }
  }
}
