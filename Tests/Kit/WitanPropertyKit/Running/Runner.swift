import Testing
import WitanDraw

/// Runs a property: first saved cases, then the simplest case and random ones. Then shrinks the
/// failures.
struct Runner {
  /// A failure that isn't shrunk yet.
  struct Finding {
    var failure: PropertyError
    var recording: Recording
    /// The source, if the choices aren't known.
    var unrecorded: CaseSource?
    var stack: CallStack?
  }

  let site: Site
  let options: PropertyOptions
  let evaluator: Evaluator
  let seed: UInt64
  var tally = Tally()
  var findings: [Finding] = []
  /// The simplest case, if it has passed.
  var simplest: Recording?
  var report: PropertyReport
  private var needsRound = false
  /// The time after which no further failures are sought.
  private var searchEnd: Duration?
  private let start = ContinuousClock.now

  init(_ site: Site, _ options: PropertyOptions, _ evaluator: Evaluator) {
    self.site = site
    self.options = options
    self.evaluator = evaluator
    seed = options.seed ?? site.seed
    report = PropertyReport(title: site.title, key: site.key, seed: seed)
    report.name = site.name
  }

  mutating func run() -> PropertyReport {
    for problem in options.problems { fail(.setting, problem, problem) }
    guard options.problems.isEmpty else { return finished() }
    if let token = options.replay, options.replayed == nil || options.replayed == site.name {
      replay(token)
      return finished()
    }
    if options.isSaving { runSaved() }
    runSeeded()
    for finding in findings { report.failures.append(examine(finding)) }
    if options.isSaving {
      let lasting = report.failures.filter { $0.failure.kind != .flaky }
      SavedCases(site).leave(lasting.compactMap(\.token))
    }
    if report.failures.isEmpty { checkHealth() }
    return finished()
  }

  private mutating func finished() -> PropertyReport {
    report.cases = tally.cases
    report.discarded = tally.discarded
    report.distribution = tally.lines
    return report
  }

  mutating func fail(_ kind: PropertyError.Kind, _ identity: String, _ message: String) {
    let failure = PropertyError(kind: kind, identity: identity, message: message)
    report.failures.append(.init(failure: failure, choices: nil))
  }

  private mutating func warn(_ check: PropertyOptions.HealthCheck, _ message: String) {
    if !options.allowed.contains(check) { fail(.health, check.rawValue, message) }
  }

  var elapsed: Duration { ContinuousClock.now - start }

  // MARK: - Saved cases

  private mutating func replay(_ token: String) {
    guard let choices = Choices(token: token) else {
      return fail(.stale, token, "\"\(token)\" isn't a valid token")
    }
    guard let result = evaluator.run(.choices(choices), isExplaining: true) else { return }
    tally.add(result)
    if let failure = result.failure {
      report.failures.append(.init(failure, choices, explainedBy: result))
    } else if !result.recording.fits {
      fail(.stale, token, "the token is out of date: the property passes, with other choices")
    }
  }

  /// Saved cases run first. A committed case fails the property if it no longer matches its
  /// choices.
  private mutating func runSaved() {
    for saved in SavedCases(site).all {
      guard let choices = Choices(token: saved.token) else {
        if let place = saved.place {
          fail(.stale, place, "\(place): \"\(saved.token)\" isn't a valid token")
        }
        continue
      }
      guard let result = evaluator.run(.choices(choices)) else { continue }
      if result.failure != nil {
        keep(result)
      } else if let place = saved.place, !result.recording.fits {
        fail(
          .stale, place,
          "\(place): the token is out of date: the property makes other choices; remove the line")
      }
    }
  }

  // MARK: - Random cases

  private mutating func runSeeded() {
    var index = 0
    var firstFailure: Int?
    var isSmall: Bool?
    while wantsMore(index, since: firstFailure) {
      // With a time limit, the number of cases depends on the machine anyway.
      let size =
        options.time == nil ? min(32, max(1, wanted - tally.cases)) : max(32, 4 * options.threads)
      let batch = (index..<(index + size)).map(source)
      index += size
      for result in evaluator.run(batch) { record(result) }
      needsRound = options.endRound?(tally.cases) ?? false
      if firstFailure == nil, !findings.isEmpty { firstFailure = index }
      if isSmall == nil {
        isSmall = space <= Double(options.cases)
        if isSmall == true, findings.isEmpty, options.time == nil, enumerate() { return }
      }
    }
  }

  /// The first case is the simplest. Each other case has its own seed, so the order of execution
  /// doesn't matter.
  private func source(_ index: Int) -> CaseSource {
    guard index > 0 else { return .choices([]) }
    var draw = Draw(seed: seed).split("case", UInt64(index))
    return .seed(draw.next())
  }

  /// The number of cases, extended while a required share is missed by what may be chance.
  private var wanted: Int {
    if needsRound, tally.cases >= options.cases { return tally.cases + min(32, options.cases) }
    let isExtended = tally.cases >= options.cases && findings.isEmpty && tally.isUndecided
    return isExtended
      ? min(tally.cases + (options.cases + 1) / 2, options.cases * 16) : options.cases
  }

  private mutating func wantsMore(_ index: Int, since firstFailure: Int?) -> Bool {
    guard !evaluator.isLost, !evaluator.hasHung, findings.count < options.failures else {
      return false
    }
    // After a failure, look for others: in as many cases as the first one took, or in a few.
    if let firstFailure, index >= max(2 * firstFailure, min(options.cases, 200)) { return false }
    if let searchEnd, elapsed >= searchEnd { return false }
    if let time = options.time { return index == 0 || elapsed < time }
    if tally.cases >= wanted { return false }
    if elapsed > options.timeLimit {
      if findings.isEmpty, tally.cases < options.cases {
        let progress = "\(tally.cases) of \(options.cases) cases ran in \(options.timeLimit)"
        warn(.slowness, "only \(progress); use fewer or faster ones")
      }
      return false
    }
    guard index >= 10 * wanted else { return true }
    warn(
      .discards,
      "\(tally.discarded) of \(index) cases were discarded; generate valid values instead")
    return false
  }

  mutating func record(_ result: CaseResult) {
    if tally.cases + tally.discarded == 0, result.failure == nil { simplest = result.recording }
    tally.add(result)
    keep(result)
    let outcomes = result.recording.entries.map { Double($0.bound) + 1 }
    space = max(space, outcomes.reduce(1, *))
  }

  /// A lower bound for the number of possible cases.
  private var space: Double = 1

  /// Keeps a new failure.
  mutating func keep(_ result: CaseResult) {
    guard let failure = result.failure, findings.count < options.failures,
      !findings.contains(where: { $0.failure == failure })
    else { return }
    searchEnd = result.endsSearch ? .zero : searchEnd ?? elapsed + options.shrinkingTime / 10
    findings.append(
      Finding(
        failure: failure, recording: result.recording, unrecorded: result.unrecorded,
        stack: result.stack))
  }

  /// Runs every possible case, with the choices as digits of a counter. Returns false if there are
  /// more cases than wanted; only failures are kept then.
  private mutating func enumerate() -> Bool {
    var every = Tally()
    var next: [UInt64]? = []
    while let prefix = next {
      guard every.cases + every.discarded < options.cases, findings.count < options.failures,
        let result = evaluator.run(.choices(Choices(prefix)))
      else { return false }
      every.add(result)
      keep(result)
      let entries = result.recording.entries
      next = entries.lastIndex { $0.value < $0.bound }.map { index in
        entries[..<index].map(\.value) + [entries[index].value + 1]
      }
    }
    tally = every
    report.isExhaustive = true
    return true
  }

  // MARK: - Health

  private mutating func checkHealth() {
    report.failures += tally.missed(ofAll: report.isExhaustive).map {
      .init(failure: $0, choices: nil)
    }
    if tally.cases == 0, tally.discarded > 0 {
      warn(.discards, "all \(tally.discarded) cases were discarded")
    }
    if tally.truncated * 10 > tally.cases {
      warn(
        .size,
        "\(tally.truncated) of \(tally.cases) cases made more than \(options.choices) choices")
    }
    if tally.cases > 0, tally.longest == 0 {
      warn(.degeneracy, "the property draws no values")
    } else if !report.isExhaustive, tally.cases >= 50, tally.commonest > 0.9 {
      warn(
        .degeneracy,
        "\(percent(tally.commonest)) of the cases are identical; draw from larger ranges")
    }
  }
}
