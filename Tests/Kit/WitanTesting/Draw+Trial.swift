import Foundation
import WitanEvents

extension Draw {
  /// Draws a scenario, and runs it under all checkers. A violation fails the property, whose report then has
  /// the shrunk scenario as text.
  @discardableResult
  public mutating func trial(of scenarios: Generator<Scenario>) throws -> Trial {
    let scenario = try self(scenarios)
    let result = try Trial(of: scenario, endsIfUnsafe: true)
    guard let violation = result.verdict else { return result }
    let failure = Failure(check: violation.kind.rawValue, violation.description)
    guard isExplaining else { throw failure }
    var shrinker = ScenarioShrinker(scenario, kind: violation.kind, budget: 100)
    shrinker.shrink()
    record("shrunk scenario, for `witan replay` or `Scenario(parsing:in:)`:\n\(shrinker.best)")
    try trial(of: shrinker.best, checkers: { _ in [] }, judge: { _ in throw failure })
    return result
  }

  /// Runs a scenario and passes the result to `judge`. If that throws, the report names the command that shows the run.
  func trial(
    of scenario: Scenario, checkers: (CheckerContext) -> [any Checker],
    judge: (Trial) throws -> Void
  ) throws {
    let trial = try Trial(of: scenario, isRecorded: isExplaining, checkers: checkers)
    do { try judge(trial) } catch {
      guard isExplaining else { throw error }
      var run = trial.run
      // The application's own checks come after the run.
      let own = Violation(
        kind: .invariant, node: -1, sequence: 0, detail: "\(error)", time: trial.span)
      let events = run.endRecord(
        of: scenario, violations: trial.violations.isEmpty ? [own] : trial.violations)
      if let file = try? events.save() { record("timeline: swift run witan dashboard \(file)") }
      throw error
    }
  }
}

extension [WitanEvents.Event] {
  /// `witan` can't run the user's application, and tests shouldn't need SQLite. So the events go to a text file, by default one
  /// among the failures of properties.
  @discardableResult
  func save(to path: String? = nil) throws -> String {
    let lines = EventLines(.csv)
    let folder = ".build/property-failures"
    let text = (lines.header ?? "") + lines.text(of: self)
    let file = path ?? "\(folder)/\(SHA256.hash(text.utf8Bytes).short).csv"
    if path == nil {
      try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }
    try text.write(toFile: file, atomically: true, encoding: .utf8)
    return file
  }
}
