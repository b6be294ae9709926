import Witan
import WitanCampaigns
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanSystem
import WitanText

/// `witan campaign shrink`
struct ShrinkCommand: Sendable {
  var file: String?
  var out: String?
  var kind: Violation.Kind?
  var budget = 5_000
  var processorTime = TrialPool.defaultLimit

  static func command(in laboratory: Laboratory) -> Command {
    Command(
      "shrink", .study, "reduce a failing scenario to its smallest form",
      discussion: [
        "Removes statements, replicas and faults, and rounds numbers, while the run still has a "
          + "violation of the same kind: the one that the file's first comment names, as in saved "
          + "scenarios, or else the first that occurs."
      ],
      options: Self(),
      parameters: [
        .operand(\.file, .text("SCENARIO", .files), isRequired: true, "a scenario that fails"),
        .option("out", \.out, .file, "file for the smallest scenario, which is also printed"),
        .option(
          "kind", \.kind, .oneOf(placeholder: "KIND"),
          "kind of violation to keep, like fork or liveness"),
        .option(
          "runs", \.budget, .integer(1...10_000_000), "maximum number of runs spent on shrinking"),
        .processorTime(\.processorTime),
      ],
      examples: [
        Example(
          "witan campaign shrink fork.scenario --out small.scenario",
          "writes the smallest scenario"),
        Example(
          "witan campaign shrink fork.scenario --json | jq -r .scenario",
          "prints only the scenario"),
      ]
    ) { options, output in
      guard let file = options.file else { return .usage }
      let scenario = try ScenarioRequest.read(file, in: laboratory)
      do { _ = try Run(scenario) } catch {
        throw WitanError("the cluster can't start", remedy: "\(error)", in: file)
      }
      let pool = TrialPool(executable: output.executable, limit: options.processorTime)
      var trial = try pool.run(scenario, seeking: options.kind ?? scenario.namedViolation)
      if trial.verdict == nil, trial.hasIgnoredDeviation { trial = try pool.run(scenario) }
      guard let verdict = trial.verdict else {
        let isLate = trial.decided < scenario.blocks
        throw WitanError(
          isLate
            ? "it only decides \(trial.decided) of \(scenario.blocks) blocks in time, but its faults or its limit explain that"
            : "it doesn't fail",
          remedy: "give a scenario that violates safety, or stalls despite a quorum", in: file)
      }
      let kind = options.kind ?? scenario.namedViolation ?? verdict.kind
      let kinds = trial.violations.map(\.kind)
      let found = Violation.Kind.allCases.filter { kinds.contains($0) }
      guard found.contains(kind) else {
        throw WitanError(
          "it has no violation of the kind \(kind.rawValue)",
          remedy: "give --kind \(found.map(\.rawValue).listed(by: "or"))", in: file)
      }
      let progress = output.progress("runs")
      let (shrinker, violation) = try pool.shrink(scenario, kind: kind, budget: options.budget) {
        progress.update($0, detail: "\($1.statements) statements")
      }
      progress.finish()
      guard let violation else {
        throw WitanError(
          "it is slow, but its simpler forms end", remedy: "give a longer --processor-time",
          in: file)
      }
      try options.report(shrinker, violation, of: scenario, output)
      return .success
    }
  }

  private func report(
    _ shrinker: ScenarioShrinker, _ violation: Violation, of scenario: Scenario, _ output: Output
  ) throws {
    var best = shrinker.best
    let detail = violation.description
    best.story = [detail.split(separator: "\n").joined(separator: " ")]
    for line in best.description.split(separator: "\n") { output.line("\(line)") }
    output.line()
    output.tell(violation.story)
    output.line(
      "reduced from \(scenario.statements) to \(best.statements) statements in "
        + "\(Human.count(shrinker.attempts)) runs"
        + (shrinker.isFinished ? "" : ", the maximum; more may be possible with a larger --runs"))
    output.record([
      "kind": .string(shrinker.kind.rawValue), "detail": .string(detail),
      "story": .optional(violation.story, \.json),
      "scenario": .string(best.description), "statements": .count(best.statements),
      "before": .count(scenario.statements), "runs": .count(shrinker.attempts),
      "finished": .bool(shrinker.isFinished),
    ])
    if let path = out { try TextFile.write(best.description, to: path) }
  }
}
