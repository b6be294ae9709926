import Testing
import Witan
import WitanLedgerSimulation
import WitanPropertyKit
import WitanSimulation

/// The replicated ledger under faults and attacks.
struct SpreadingTests {
  /// Requirement P11.
  @Test(.cases(100)) func `every correct node gets each finalised update of the state`() {
    property { draw in
      var scenario = Scenario()
      scenario.application = .ledger
      scenario.blocks = draw.integer(in: 3...8)
      scenario.operations = 1
      scenario.checkpoint = draw.integer(in: 1...4)
      scenario.window = 2 * scenario.checkpoint
      scenario.viewTimeout = .milliseconds(300)
      scenario.quality.loss = Double(draw.integer(in: 0...10)) / 100
      let away = draw.integer(in: 0...3)
      let from = Micros.milliseconds(draw.integer(in: 0...200))
      let until = from + .milliseconds(draw.integer(in: 100...3_000))
      if draw.chance(0.5) {
        scenario.faults = [Fault(.crash([away]), from: from, until: until)]
      } else if let role = draw.pick(["liar", "liar", "liar", "silent"]) {
        scenario.adversaries = [AdversaryRole(role, machines: [away])]
      }
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      draw.record(scenario.description)
      let trial = try Trial(ofNarrow: scenario)
      #expect(trial.violations.map(\.description) == [])
      #expect(trial.run.decided >= SequenceNumber(scenario.blocks))
      // The checkers have compared the states at each height. Here all replicas have reached the last.
      #expect(trial.reached.contains(.settled))
    }
  }
}
