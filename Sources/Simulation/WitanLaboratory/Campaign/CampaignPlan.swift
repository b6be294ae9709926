import WitanCampaigns
import WitanSimulation
import WitanText

/// The scenarios of a campaign. Their seeds are consecutive, so that any one can be run alone, and
/// shard i of n runs every nth.
struct CampaignPlan: Hashable, Sendable {
  /// The seed of the first scenario.
  var seed: UInt64 = 1
  var space = ScenarioSpace(profile: .default)
  var profile: Profile { space.profile }
  var shard = Shard()
  /// Whether work takes no time in any scenario.
  var isFree = false
  /// The kind of violation to look for, despite deviations. By default the first one ends a run.
  var kind: Violation.Kind?

  /// The seed of the scenario with this index in the shard.
  func seed(at index: UInt64) -> UInt64 { seed &+ (shard.index - 1) &+ index &* shard.count }

  /// The number of scenarios of this shard, out of `count`.
  func share(of count: UInt64) -> UInt64 { (count + shard.count - shard.index) / shard.count }

  func scenario(_ seed: UInt64, in catalogue: Catalogue) -> Scenario {
    var scenario = space.scenario(seed: seed, in: catalogue)
    if isFree { scenario.removeCosts() }
    return scenario
  }

  /// The constraints and the kind, by the names of their options.
  var constraints: [(name: String, value: String)] {
    [
      ("replicas", space.replicas?.description), ("faulty", space.faulty?.description),
      ("loss", space.loss.map(ValueKind.probabilities.format)), ("kind", kind?.rawValue),
    ].compactMap { name, value in value.map { (name, $0) } }
  }

  /// The violations that no number of faulty replicas excuses.
  var inexcusable: [Violation.Kind] {
    [.falseEvidence, .conformance, .contradiction, .memory, .invariant, .liveness, .trap, .hang]
      + (profile == .forks ? [.unaccountable] : [])
  }

  /// The violation by which a trial is counted. A fork causes many others, which must not hide an
  /// inexcusable one.
  func verdict(of trial: TrialResult) -> Violation? {
    guard profile == .forks else { return trial.verdict }
    return trial.violations.first { inexcusable.contains($0.kind) }
      ?? trial.violations.first { $0.kind == .fork } ?? trial.verdict
  }
}
