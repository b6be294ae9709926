import Testing
import Witan
import WitanLedgerSimulation

@testable import WitanSimulation

/// Each adversary misbehaves as its description says, without harm to the others. ``ToleranceTests``
/// covers them in larger networks and in pairs.
struct AdversaryTests {
  /// Former members need a change of members: see ``FormerMemberTests``.
  private static let names = Adversaries.all.map(\.name).filter { $0 != "former-member" }

  /// A paused leader causes view changes, and a cut-off replica needs a state transfer.
  private static func scenario(_ name: String) throws -> Scenario {
    // Replica 1 leads the second view, which some adversaries need.
    let needsViewChange = ["false-new-views", "hidden-view-changes", "rival-proposals"]
      .contains(name)
    var scenario = try Scenario(
      parsing: """
        blocks 80
        clients 2
        checkpoint 4
        window 8
        batch 2
        view-timeout 500ms
        adversary \(name) on \(needsViewChange ? 1 : 0)
        3s..6s partition 0-2 | 3
        """)
    if needsViewChange { scenario.faults.append(Fault(.pause([0]), from: 0, until: .seconds(2))) }
    if ["claim-ambush", "endless-claims", "always-endorses"].contains(name) {
      scenario.solver = .simulated
    }
    if name == "flooding-peer" { scenario.adversaries[0].trigger = Trigger(chance: 0.25) }
    return scenario
  }

  private static func isAsDescribed(_ name: String, _ counts: MisbehaviourCounts) -> Bool {
    switch name {
    case "silent", "withheld-votes", "withheld-answers", "withheld-blocks", "hidden-view-changes",
      "selective-sends", "hoarder", "twins":
      counts.withheld > 0
    case "crash-repeat": counts.crashes > 0
    case "slow-leader", "rival-proposals": counts.delayed > 0
    case "censoring-leader", "epoch-churn", "wrong-verdicts", "always-endorses":
      counts.wrongVerdicts > 0
    // Name a new adversary above, unless it makes messages up.
    default: counts.fabricated > 0
    }
  }

  @Test(arguments: names)
  func `an adversary misbehaves as described, and does no harm`(
    name: String
  ) throws {
    var story = try StoryRun(Self.scenario(name))
    #expect(story.flaws(in: [.safe, .live]) == [])
    for machine in story.run.cluster.corrupted {
      let counts = story.run.cluster.machines[machine].misbehaviour
      #expect(Self.isAsDescribed(name, counts), "\(counts)")
    }
  }

  @Test func `adversaries are found by their unique names`() {
    #expect(Set(Adversaries.all.map(\.name)).count == Adversaries.all.count)
    #expect(Adversaries.all.allSatisfy { Adversaries.named($0.name)?.sentence == $0.sentence })
    #expect(Adversaries.named("unknown") == nil)
  }
}
