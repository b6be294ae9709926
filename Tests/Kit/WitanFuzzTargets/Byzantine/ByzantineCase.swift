import Witan
import WitanDraw
import WitanLedgerSimulation
import WitanSimulation

extension FuzzTarget {
  static let byzantine = FuzzTarget(
    "Byzantine", "Clusters with random faults and Byzantine replicas, observed by all checkers.",
    drawing: ByzantineCase.self)
}

/// A scenario with its configuration, faults, Byzantine replicas and schedule.
struct ByzantineCase: DrawnCase {
  private let scenario: Scenario

  /// Beyond the fault bound violations are expected.
  private static let profiles = Profile.allCases.filter { !$0.exceedsFaultBound }

  init?(drawing draw: inout Draw) {
    let profile = draw.pick(Self.profiles) ?? .default
    var scenario = Scenario(drawing: &draw, profile: profile)
    // Small clusters show the same errors in a fraction of the time.
    guard scenario.replicas + scenario.reserve <= 7 else { return nil }
    scenario.clients = min(scenario.clients, 3)
    scenario.blocks = draw.integer(in: 2...6)
    scenario.operations = min(scenario.operations, 2)
    scenario.entries = min(scenario.entries, 300)
    // Real signatures, and load for many turns, are left to campaigns.
    scenario.signatures = .simulated
    scenario.sustain = 0
    self.scenario = scenario
  }

  /// The scenario in the format of `witan replay`.
  var description: String { scenario.description }

  func check(_ trace: inout StateTrace) throws(Finding) {
    let trial: Trial
    do {
      guard try Scenario(parsing: scenario.description) == scenario else {
        throw Finding("text", "the scenario's text parses to another scenario")
      }
      trial = try Trial(of: scenario, watchesPostures: true) { [Impact($0)] }
    } catch let error as Finding {
      throw error
    } catch {
      throw Finding("scenario", "\(error)")
    }
    for posture in trial.postures { trace.record(posture) }
    // These include the longest wait, so that inputs that delay progress more are kept, too.
    for situation in Impact(in: trial)?.situations ?? [] { trace.record(situation) }
    if let violation = trial.verdict {
      throw Finding(violation.kind.rawValue, violation.description)
    }
  }
}
