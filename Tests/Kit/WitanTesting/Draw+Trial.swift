import Foundation
import WitanEvents

extension Draw {
  /// Draws a scenario, and runs it under all checkers. A violation fails the property, whose report then has
  /// the shrunk scenario as text, and the story of the failure.
  ///
  /// By default, a replica's first deviation from the design ends the run. To learn whether a change to the
  /// protocol does harm, seek a kind such as `.fork` or `.liveness`, here or with the variable `WITAN_KIND`.
  @discardableResult
  public mutating func requireNoViolation(
    in scenarios: Generator<Scenario>, seeking kind: Violation.Kind? = nil
  ) throws -> Trial {
    let kind = try kind ?? .chosenByEnvironment()
    let scenario = try self("scenario for `witan replay`", scenarios)
    let result = try Trial(of: scenario, seeking: kind, endsIfUnsafe: true)
    guard let violation = result.verdict else { return result }
    var shrunk = scenario
    shrinkLastValue { mayContinue in
      var shrinker = ScenarioShrinker(scenario, kind: violation.kind)
      shrinker.mayContinue = {
        mayContinue("\($0) scenarios tried, \($1.statements) statements left")
      }
      shrinker.shrink()
      shrunk = shrinker.best
      // The comment tells a replay which kind of violation to look for.
      if kind != nil { shrunk.story = [violation.kind.commentOfSearch] }
      return (shrunk, shrinker.attempts, shrinker.isFinished)
    }
    guard isExplaining else { throw PropertyError(violation) }
    try trial(of: shrunk, seeking: violation.kind, checkers: { _ in [] }) { trial in
      throw PropertyError(trial.violations.first { $0.kind == violation.kind } ?? violation)
    }
    return result
  }

  /// Runs a scenario and passes the result to `judge`. If that throws, the report names the command that shows the run.
  func trial(
    of scenario: Scenario, seeking kind: Violation.Kind? = nil,
    checkers: (CheckerContext) -> [any Checker],
    judge: (Trial) throws -> Void
  ) throws {
    let trial = try Trial(
      of: scenario, seeking: kind ?? .chosenByEnvironment(), isRecorded: isExplaining,
      checkers: checkers)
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

extension PropertyError {
  init(_ violation: Violation) {
    let advice = violation.advice { "WITAN_KIND=\($0.rawValue)" }.map { "\n\($0)" }
    self.init(check: violation.kind.rawValue, violation.report + (advice ?? ""))
  }
}

extension Violation.Kind {
  /// The kind that `WITAN_KIND` names; nil if it isn't set.
  static func chosenByEnvironment() throws -> Self? {
    guard let name = getenv("WITAN_KIND").map({ String(cString: $0) }), !name.isEmpty else {
      return nil
    }
    guard let kind = Self(rawValue: name) else {
      throw PropertyError(
        check: "WITAN_KIND", "WITAN_KIND=\(name) is invalid; give a kind like fork or liveness")
    }
    return kind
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
