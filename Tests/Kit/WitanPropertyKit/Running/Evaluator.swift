import WitanDraw

/// Runs cases in this process until one traps, and then in another process.
final class Evaluator {
  private let options: PropertyOptions
  private let pool: CaseThreadPool?
  private let site: Site
  let announcer: Announcer?
  private lazy var process = CaseProcess(site)
  private var isPoolLost = false
  /// Whether a case didn't end.
  private(set) var hasHung = false
  /// The duration of the slowest case that passed, in seconds.
  private var slowest = 0.0

  /// - Parameter pool: Nil to run all cases in another process.
  init(_ site: Site, _ options: PropertyOptions, pool: CaseThreadPool?) {
    self.site = site
    self.options = options
    self.pool = pool
    announcer = options.isAnnouncing ? Announcer(site) : nil
  }

  /// The time limit of a case. It is much shorter after a hang, so that the hang can be shrunk.
  private var timeLimit: Duration {
    hasHung ? min(options.hanging, .seconds(max(0.1, 20 * slowest))) : options.hanging
  }

  /// Runs cases and returns their results in order. Results are missing after a failure that ends
  /// the search, and if a case trapped and no other process can be started.
  func run(_ sources: [CaseSource], isExplaining: Bool = false) -> [CaseResult] {
    let attempts = sources.map {
      Attempt(
        $0, isExplaining: isExplaining, limit: options.choices, announcer: announcer,
        shrinkingTime: options.shrinkingTime)
    }
    if let pool, !isPoolLost {
      let hanging = pool.run(
        attempts, watchdog: Watchdog(limit: timeLimit), stopsAtFailure: options.failures == 1)
      isPoolLost = hanging != nil || pool.signal != nil
      if let hanging {
        let finished = attempts.compactMap(\.result)
        finished.forEach(record)
        return finished + [
          result(ofHanging: options.endRound == nil ? hanging.source : hanging.choicesSoFar)
        ]
      }
    }
    var results: [CaseResult] = []
    for attempt in attempts {
      guard let result = result(of: attempt, isExplaining) else { continue }
      record(result)
      results.append(result)
      if let failure = result.failure, failure.kind == .hang || options.failures == 1 { break }
      if result.endsSearch { break }
    }
    return results
  }

  private func record(_ result: CaseResult) {
    announcer?.announce(result)
    if result.failure == nil { slowest = max(slowest, result.seconds) }
    if result.failure?.kind == .hang { hasHung = true }
  }

  /// Another process records the choices: the thread that hangs may still change them here.
  private func result(ofHanging source: CaseSource) -> CaseResult {
    let failure = PropertyError(hangingFor: timeLimit)
    announcer?.announce(.lost(source, failure))
    hasHung = true
    if let again = runInProcess(source, false), again.failure == failure { return again }
    return .lost(source, failure)
  }

  private func result(of attempt: Attempt, _ isExplaining: Bool) -> CaseResult? {
    guard var result = attempt.result else { return runInProcess(attempt.source, isExplaining) }
    if result.failure?.kind == .trap {
      // Run the case again in another process, where the message of the trap can be captured.
      return runInProcess(.choices(result.recording.choices), isExplaining) ?? result
    }
    guard result.failure == nil, !result.log.outputs.isEmpty,
      let other = runInProcess(
        options.endRound == nil ? attempt.source : .choices(result.recording.choices), isExplaining)
    else { return result }
    guard other.failure == nil else { return other }
    if let (own, _) = zip(result.log.outputs, other.log.outputs).first(where: {
      $0.value != $1.value
    }) {
      result.ending = .failed(own.mismatch)
    }
    return result
  }

  func run(_ source: CaseSource, isExplaining: Bool = false) -> CaseResult? {
    run([source], isExplaining: isExplaining).first
  }

  /// Whether no further case can be run.
  var isLost: Bool { isPoolLost && process == nil }

  private func runInProcess(_ source: CaseSource, _ isExplaining: Bool) -> CaseResult? {
    guard let process else { return nil }
    var result = process.run(
      source, isExplaining: isExplaining, limit: options.choices, timeLimit: timeLimit)
    if result.unrecorded != nil, case .choices(let choices) = source {
      result.recording = Recording(replaying: choices)
      result.unrecorded = nil
    }
    return result
  }
}
