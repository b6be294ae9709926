import WitanProgram
import WitanRollupSimulation
import WitanText

/// The options of `witan rollup`: a cluster, and changes to its settings.
struct RollupOptions: Sendable {
  var cluster = RollupCluster.devnet
  var changes: [SettingChange<RollupScenario>] = []
  var events: String?

  /// Throws if the settings contradict each other.
  func scenario() throws(WitanError) -> RollupScenario {
    var scenario = cluster.scenario
    for change in changes { try change.apply(to: &scenario) }
    // The default committee is no larger than the number of validators.
    if !changes.contains(where: { $0.name == "committee" }) {
      scenario.committee = min(scenario.committee, scenario.validators)
    }
    // By default, all validators that aren't lazy or Byzantine are honest.
    let rest = 1 - scenario.shares.lazy - scenario.shares.byzantine
    if !changes.contains(where: { $0.name == "honest" }) { scenario.shares.honest = max(0, rest) }
    if let flaw = scenario.flaw {
      let given = changes.filter { flaw.subject.contains($0.name) }.map(\.spelling)
      let subject = given.isEmpty ? "--preset \(cluster.rawValue)" : given.joined(separator: " ")
      throw WitanError("\(subject): \(flaw.problem)", remedy: flaw.remedy)
    }
    return scenario
  }

  /// The command that repeats the run.
  var command: String {
    let base = cluster == .devnet ? [] : ["--preset \(cluster.rawValue)"]
    return (["witan rollup"] + base + changes.map(\.call)).joined(separator: " ")
  }

  static let parameters: [Parameter<RollupOptions>] =
    [
      .option("preset", \.cluster, .oneOf(), "preset to start from; other options change it"),
      .option("events", \.events, .file, "record all events in this .sqlite, .jsonl or .csv"),
    ] + RollupScenario.settings.map { .setting($0, of: RollupCluster.devnet.scenario, \.changes) }
}
