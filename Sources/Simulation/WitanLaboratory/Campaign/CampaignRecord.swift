import Witan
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
  let isBounded: Bool
  let hasIgnoredDeviation: Bool
  let longestWait: Micros
  let failure: CampaignFailure?

  /// Runs a scenario.
  init(running seed: UInt64, of plan: CampaignPlan, in catalogue: Catalogue, by pool: TrialPool)
    throws
  {
    let scenario = plan.scenario(seed, in: catalogue)
    self.seed = seed
    replicas = scenario.replicas
    drawn = scenario.features.map(\.rawValue) + scenario.cast
    let result = try pool.run(scenario, seeking: plan.kind)
    reached = result.reached
    decided = result.decided
    events = result.events
    isSafe = result.violations.keep(.safety)
    isLive = result.violations.keep(.liveness)
    isBounded = result.violations.keep(.resources)
    hasIgnoredDeviation = result.hasIgnoredDeviation
    longestWait = result.longestWait
    failure = plan.verdict(of: result).map {
      CampaignFailure(seed: seed, kind: $0.kind, detail: "\($0)", scenario: scenario.description)
    }
  }
}

extension CampaignRecord {
  /// The record as a line of a journal.
  var json: JSON {
    let record: JSON = [
      "seed": .unsigned(seed), "replicas": .count(replicas), "drawn": .strings(drawn),
      "reached": .strings(reached), "decided": .unsigned(decided), "events": .unsigned(events),
      "safe": .bool(isSafe), "live": .bool(isLive), "bounded": .bool(isBounded),
      "deviated": .bool(hasIgnoredDeviation), "wait": .unsigned(longestWait.rawValue),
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
    isBounded = json["bounded"]?.bool ?? true
    hasIgnoredDeviation = json["deviated"]?.bool ?? false
    longestWait = Micros(json["wait"]?.unsigned ?? 0)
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
