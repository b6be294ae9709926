import WitanDraw

/// Shrinks and explains failures.
extension Runner {
  /// Repeats a failing case, shrinks it, and runs the smallest one again to record its values.
  mutating func examine(_ finding: Finding) -> PropertyReport.FailedCase {
    if let source = finding.unrecorded { return examine(finding, fed: source) }
    let choices = finding.recording.choices
    guard let again = evaluator.run(.choices(choices), isExplaining: true) else {
      var failure = finding.failure
      finding.stack?.explain(&failure)
      return .init(failure: failure, choices: choices)
    }
    guard let doubt = doubt(finding, again) else {
      guard !again.endsSearch else {
        return .init(again.failure ?? finding.failure, choices, explainedBy: again)
      }
      let failed = shrink(again, finding.failure, tries: 1)
      // A race may have failed twice in a row by chance.
      guard finding.failure.kind != .hang, let best = failed.choices,
        repeated(best, finding.failure, runs: 8).isIntermittent,
        var race = examineRace(best, finding.failure)
      else { return failed }
      race.shrinks += failed.shrinks
      return race
    }
    return examineRace(choices, finding.failure) ?? .init(doubt, choices, explainedBy: again)
  }

  /// Shrinks a case that fails only sometimes. Nil if it doesn't fail again.
  private func examineRace(_ choices: Choices, _ failure: PropertyError) -> PropertyReport
    .FailedCase?
  {
    let rate = repeated(choices, failure, runs: 1_000)
    guard let last = rate.last else { return nil }
    var failed = shrink(last, failure, tries: min(500, 8 * rate.runs / rate.failures))
    failed.notes.append(
      "failed \(rate.failures) of \(rate.runs) times with the same choices: "
        + "the code has a race, or reads something that wasn't drawn")
    return failed
  }

  private struct Repetitions {
    var runs = 0
    var failures = 0
    var last: CaseResult?
    var isIntermittent: Bool { failures < runs }
  }

  /// Repeats a case until it has failed often enough, within a tenth of the time for shrinking.
  private func repeated(
    _ choices: Choices, _ failure: PropertyError, runs: Int, enough: Int = 10
  ) -> Repetitions {
    let end = ContinuousClock.now + options.shrinkingTime / 10
    var all = Repetitions()
    repeat {
      let result = evaluator.run(.choices(choices), isExplaining: true)
      all.runs += 1
      if result?.failure == failure {
        all.failures = all.failures + 1
        all.last = result
      }
    } while all.runs < runs && all.failures < enough && .now < end
    return all
  }

  /// A candidate counts as failing if it fails in one of `tries` runs.
  private func shrink(
    _ first: CaseResult, _ failure: PropertyError, tries: Int
  ) -> PropertyReport.FailedCase {
    let end = ContinuousClock.now + options.shrinkingTime
    var best = first.recording.choices
    var attempts = 0
    let run = { [evaluator] (choices: Choices) -> CaseResult? in
      attempts += 1
      evaluator.announcer?.reportShrinking("\(attempts) cases tried")
      var result = evaluator.run(.choices(choices))
      for _ in 1..<tries where result?.failure != failure && .now < end {
        result = evaluator.run(.choices(choices))
      }
      return result
    }
    let isSpent = { [options] in attempts >= options.shrinks || .now >= end }
    if let simplify = options.simplify {
      simplify(best) { candidate in
        guard !isSpent(), run(candidate)?.failure == failure else { return false }
        best = candidate
        return true
      }
    } else {
      var shrinker = Shrinker(
        first.recording, failure: failure, budget: options.shrinks, isOutOfTime: isSpent
      ) { run($0)?.outcome ?? .passed }
      if let simplest, tries == 1 { shrinker.exclude(simplest) }
      shrinker.shrink()
      best = shrinker.best.choices
    }
    let isMinimal = !isSpent()
    let last = repeated(best, failure, runs: 1_000, enough: 1).last
    var failed = PropertyReport.FailedCase(
      last?.failure ?? failure, last == nil ? first.recording.choices : best,
      explainedBy: last ?? first)
    failed.shrinks = attempts
    failed.isMinimal = isMinimal && last != nil
    return failed
  }

  /// Repeats a case whose process ended before its choices were known. It can't be shrunk.
  private func examine(_ finding: Finding, fed source: CaseSource) -> PropertyReport.FailedCase {
    var failure = finding.failure
    guard failure.kind != .hang else { return .init(failure: failure, choices: nil) }
    if evaluator.run(source)?.failure == failure {
      failure.message +=
        " (on another thread or by a signal, so the case can't be shrunk)"
    } else {
      failure.kind = .flaky
      failure.message = "flaky: the case failed only once. \(failure.message)"
    }
    return .init(failure: failure, choices: nil)
  }

  /// The difference between two runs with the same choices.
  private func doubt(_ finding: Finding, _ again: CaseResult) -> PropertyError? {
    let before = finding.failure.message
    let now: String? =
      if let failure = again.failure {
        failure == finding.failure ? nil : "then differently: \(failure.message)"
      } else if !finding.recording.matches(again.recording), finding.failure.kind != .hang {
        "then made other choices and passed"
      } else {
        "then passed"
      }
    return now.map {
      PropertyError(
        kind: .flaky, identity: finding.failure.identity,
        message: "flaky: with the same choices the case failed, \($0). First failure: \(before)",
        place: finding.failure.place)
    }
  }
}
