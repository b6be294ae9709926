import WitanCampaigns
import WitanSimulation
import WitanText

/// A scenario that violated safety or liveness.
struct CampaignFailure: Hashable, Sendable {
  let seed: UInt64
  /// The most severe violation.
  let kind: Violation.Kind
  let detail: String
  /// The text of the scenario.
  let scenario: String
}

/// The result of one scenario of a campaign.
struct CampaignRecord: Hashable, Sendable {
  let seed: UInt64
  let replicas: Int
  /// The names of the scenario's features and adversaries.
  let drawn: [String]
  /// The names of the states that were reached.
  let reached: [String]
  let decided: UInt64
  let events: UInt64
  let isSafe: Bool
  let isLive: Bool
  let failure: CampaignFailure?

  /// Runs a scenario.
  init(running seed: UInt64, of plan: CampaignPlan, in catalogue: Catalogue) {
    let scenario = plan.scenario(seed, in: catalogue)
    func failure(_ kind: Violation.Kind, _ detail: String) -> CampaignFailure {
      CampaignFailure(seed: seed, kind: kind, detail: detail, scenario: scenario.description)
    }
    self.seed = seed
    replicas = scenario.replicas
    drawn = scenario.features.map(\.rawValue) + scenario.cast
    do {
      let trial = try Trial(of: scenario, endsIfUnsafe: scenario.isWithinFaultBound)
      reached = trial.reached.all.map(\.rawValue)
      decided = trial.decided.rawValue
      events = trial.events
      isSafe = !trial.violations.contains { $0.kind.isSafety }
      isLive = !trial.violations.contains { !$0.kind.isSafety }
      self.failure = plan.verdict(of: trial).map { failure($0.kind, "\($0)") }
    } catch {
      // Every drawn scenario must be valid.
      reached = []
      decided = 0
      events = 0
      isSafe = false
      isLive = true
      self.failure = failure(.invariant, "\(error)")
    }
  }
}

extension CampaignRecord {
  /// The record as a line of a journal.
  var json: JSON {
    let record: JSON = [
      "seed": .unsigned(seed), "replicas": .count(replicas), "drawn": .strings(drawn),
      "reached": .strings(reached), "decided": .unsigned(decided), "events": .unsigned(events),
      "safe": .bool(isSafe), "live": .bool(isLive),
    ]
    guard let failure else { return record }
    let reason: JSON = [
      "kind": .string(failure.kind.rawValue), "detail": .string(failure.detail),
      "scenario": .string(failure.scenario),
    ]
    return .object(record.members + reason.members)
  }

  init?(_ json: JSON) {
    guard let seed = json["seed"]?.unsigned,
      let replicas = json["replicas"]?.unsigned.flatMap(Int.init(exactly:)),
      let drawn = json["drawn"]?.array, let reached = json["reached"]?.array,
      let decided = json["decided"]?.unsigned, let events = json["events"]?.unsigned,
      let isSafe = json["safe"]?.bool, let isLive = json["live"]?.bool
    else { return nil }
    self.seed = seed
    self.replicas = replicas
    self.decided = decided
    self.events = events
    self.isSafe = isSafe
    self.isLive = isLive
    self.drawn = drawn.compactMap(\.string)
    self.reached = reached.compactMap(\.string)
    guard let name = json["kind"]?.string else {
      failure = nil
      return
    }
    guard let kind = Violation.Kind(rawValue: name), let detail = json["detail"]?.string,
      let scenario = json["scenario"]?.string
    else { return nil }
    failure = CampaignFailure(seed: seed, kind: kind, detail: detail, scenario: scenario)
  }
}
