import Witan
import WitanCampaigns
import WitanDraw
import WitanLedgerSimulation
import WitanLedgerTesting
import WitanPropertyKit
import WitanSimulation
import WitanTestSupport

extension Generator where Value == Scenario {

  /// Adversaries with this share of the members: the first proposes invalid blocks, and the others
  /// vote for them. A single one does either.
  static func falseVoters(weighing share: ClosedRange<Double>) -> Generator {
    Generator { draw in
      var scenario = Scenario()
      scenario.replicas = draw.integer(in: 4...7)
      scenario.blocks = draw.integer(in: 2...3)
      scenario.operations = 1
      scenario.viewTimeout = .milliseconds(300)
      let most = Int(Double(scenario.replicas) * share.upperBound)
      let least = Int((Double(scenario.replicas) * share.lowerBound).rounded(.up))
      let count = draw.integer(in: least...max(least, most))
      // Only leaders can propose invalid blocks, so the adversaries are usually the first leaders.
      let all = Array(0..<scenario.replicas)
      let attackers = (draw.chance(0.2) ? draw.shuffled(all) : all).prefix(count).sorted()
      var roles = ["invalid-blocks", "wrong-verdicts"]
      if count == 1, draw.chance(0.5) { roles.reverse() }
      scenario.adversaries = [AdversaryRole(roles[0], machines: NodeSet(attackers.prefix(1)))]
      if count > 1 {
        scenario.adversaries.append(
          AdversaryRole(roles[1], machines: NodeSet(attackers.dropFirst())))
      }
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      return scenario
    }
  }
}

extension Draw {
  /// Fails the property if too few of its cases exercise the hard parts of the protocol.
  func coverFaults(of trial: Trial) {
    let features = trial.scenario.features
    cover(
      atLeast: 0.1, "messages were lost",
      when: features.contains(.loss) || features.contains(.episodes))
    cover(atLeast: 0.04, "the network was partitioned", when: features.contains(.partition))
    cover(atLeast: 0.4, "the view changed", when: trial.reached.contains(.viewOpened))
    cover(atLeast: 0.05, "a state was transferred", when: trial.reached.contains(.stateTransfer))
    cover(atLeast: 0.04, "the epoch changed", when: trial.reached.contains(.epoch))
    cover(atLeast: 0.25, "a Byzantine replica acted", when: trial.reached.contains(.byzantineAct))
  }
}

extension Trial {
  /// For a property whose scenarios vary only one thing. The final phase's checks of latencies and
  /// timeouts would take most of its time, and the broad properties have them, so they run only in a sweep.
  init(ofNarrow scenario: Scenario, checkers: (CheckerContext) -> [any Checker] = { _ in [] })
    throws
  {
    try self.init(of: scenario, checksTiming: isSweeping, checkers: checkers)
  }
}
