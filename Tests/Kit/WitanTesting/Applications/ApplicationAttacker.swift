import Foundation
import Synchronization
import Testing
import WitanText

/// Runs an attack as two properties: the application alone, which is fast, and then in clusters.
///
/// The choices of a case are a seed for queries, the bytes of a scenario's text, if it has one, and those of each step. So
/// steps can be shrunk as values, and a token stays valid when the test's closure changes.
final class ApplicationAttacker<App: ReplicatedApplication>: Sendable {
  typealias Chooser = StepPlan<App>.Chooser

  private let make: @Sendable () -> App
  private let clients: [TestClient]
  private let checks: Checks<App>
  private let location: SourceLocation
  private let name = String("\(App.self)".prefix { $0.isLetter || $0.isNumber })
  private let coverage = Mutex(Coverage<App>())
  private let exploration = Mutex(Exploration<App>())
  private let lastReport = Mutex(ContinuousClock.now)
  /// Once two runs have differed, each is repeated often enough for that to recur.
  private let isThorough = Atomic(false)

  private let isUpgrade: Bool

  private static var kinds: [String] { Coverage<App>().names }

  init(
    _ make: @escaping @Sendable () -> App,
    _ clients: [TestClient],
    _ list: [Check<App>],
    at location: SourceLocation
  ) throws(WitanError) {
    self.make = make
    self.clients = clients
    self.location = location
    checks = list.reduce(into: Checks()) { $1.add(&$0) }
    do {
      let first = try Deployment(make(), state: checks.beginning?.state ?? StateMap())
      isUpgrade =
        checks.beginning == nil
        ? App.Former.self != NoApplication.self : first.revision < App.settings.revision
    } catch { throw WitanError("\(error)", remedy: "see Documentation/Build/Upgrades.md") }
    guard checks.beginning == nil || checks.models.isEmpty else {
      throw WitanError("a model can't begin with a recorded state", remedy: "leave out one of them")
    }
    try NearMiss.check(make())
    var taken = Set(Adversaries.all.map(\.name) + [""])
    for name in checks.adversaries.map(\.name) {
      guard name.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "-" }),
        taken.insert(name).inserted
      else {
        throw WitanError(
          "\(name.quoted) can't name an adversary",
          remedy: "give one word that no other adversary has, like late-voter")
      }
    }
    guard !clients.isEmpty, Set(clients).count == clients.count else {
      throw WitanError(
        "the attack has no clients, or one of them twice", remedy: "give each its own name")
    }
    if let unknown = checks.excused.first(where: { !Self.kinds.contains($0) }) {
      throw WitanError(
        "\(unknown.quoted) isn't a command, event or alarm",
        remedy: "give one of \(Self.kinds.joined(separator: ", "))")
    }
  }

  // MARK: Properties

  func search(_ choose: Chooser?) async -> PropertyReport {
    var options = PropertyOptions.current {
      $0.failures = 1
      $0.choices = 1 << 22
    }
    options.simplify = { [self] in simplify($0, fails: $1) }
    options.time = options.time.map { $0 / 2 }
    isThorough.store(options.replay != nil, ordering: .relaxed)
    let least = options.cases
    options.endRound = { [self] cases in
      let successes = coverage.withLock { $0.commands.mapValues(\.succeeded) }
      let isGrowing = exploration.withLock { 100 * $0.endRound(with: successes) > $0.situations }
      reportProgress(after: cases, rareBelow: least)
      return cases < 10 * least && (isGrowing || !rare(below: least).isEmpty)
    }
    var report = await property("alone", options) { [self] in
      try check(&$0, choose, in: .alone)
    }
    guard report.failures.isEmpty, options.replay == nil else { return report }
    let lines = summary(ofLists: report.cases)
    let untested = rare(below: least)
    options.endRound = { _ in false }
    // A process that serves cases of the second property has skipped the first.
    if untested.isEmpty || report.cases == 0 {
      options.cases = (options.cases + 3) / 4 + 1
      report = await property("in a cluster", options) { [self] in
        try check(&$0, choose, in: .cluster)
      }
    } else {
      report.fail(Coverage<App>.advice(for: untested, below: least, hasClosure: choose != nil))
    }
    report.distribution = lines
    return report
  }

  func run(_ steps: [Step<App>], in text: String?) async throws -> PropertyReport {
    var options = PropertyOptions()
    options.replay = try Self.choices(
      0, text.map { try Scenario(parsing: $0, in: catalogue()) }, steps
    ).token
    options.choices = 1 << 22
    isThorough.store(true, ordering: .relaxed)
    return await property("with fixed steps", options) { [self] in
      try check(&$0, nil, in: .fixedSteps)
    }
  }

  private func property(
    _ stage: String, _ options: PropertyOptions,
    _ body: @escaping @Sendable (inout Draw) async throws -> Void
  ) async -> PropertyReport {
    var report = await examine(options, name: "\(name) \(stage)", sourceLocation: location) {
      [self] draw in
      do { try await body(&draw) } catch let failure as PropertyError
        where failure.identity == "determinism"
      {
        isThorough.store(true, ordering: .relaxed)
        throw failure
      }
    }
    report.name = nil
    return report
  }

  private func rare(below often: Int) -> [String] {
    coverage.withLock { $0.rare(below: often) }.filter { !checks.excused.contains($0) }
  }

  /// A long attack would otherwise look like a test that hangs.
  private func reportProgress(after lists: Int, rareBelow often: Int) {
    guard lastReport.withLock({ .now - $0 > .seconds(30) }) else { return }
    lastReport.withLock { $0 = .now }
    let rare = rare(below: often)
    let line =
      "◆ \(name) alone: \(lists) lists so far"
      + (rare.isEmpty ? "" : "; still rare: \(rare.joined(separator: ", "))")
    FileHandle.standardError.write(Data("\(line)\n".utf8))
  }

  private func summary(ofLists count: Int) -> [String] {
    ["alone, \(count) lists of steps reached \(exploration.withLock { $0.situations }) situations:"]
      + coverage.withLock { $0.lines(withClaims: checks.verdicts.tally) }
  }

  // MARK: Cases

  private enum Stage { case alone, cluster, fixedSteps }

  private func check(_ draw: inout Draw, _ choose: Chooser?, in stage: Stage) throws {
    let seed = draw.next()
    let text = draw.bytes(suggesting: stage == .cluster ? draw.suggestion(drawScenario) : nil)
    let plan = draw.suggestion { draw in
      exploration.withLock { StepPlan(in: $0, choose: choose, &draw) }
    }
    var run = try CheckedRun(
      make, clients, checks, draw, repetitions: isThorough.load(ordering: .relaxed) ? 16 : 1
    )
    let steps = try performSteps(of: plan, in: &run, stage, seed: seed, &draw)
    try run.upgrade()
    if let last = steps.last { run.checkMalformed(last) }
    try run.checkReads(isFinal: true, seed: seed)
    let reached = run.state
    try run.wait(.days(36_500))
    if reached.deployment.deadline != nil { try run.checkReads(isFinal: true, seed: seed) }
    count(run.takeOccurrences())
    guard text.isEmpty || steps.isEmpty else {
      return try check(steps, reaching: reached, in: String(decoding: text, as: UTF8.self), draw)
    }
    // A part of the lists is enough for what is the same throughout a process.
    guard
      stage == .fixedSteps
        || stage == .alone && seed.isMultiple(of: 8) && !isThorough.load(ordering: .relaxed)
    else { return }
    draw.expectSameInOtherProcess(
      run.digest.hex,
      else: PropertyError(
        check: "determinism",
        "a second process gets other rows or replies; the application depends on "
          + "`hashValue`, on the order of a `Set` or `Dictionary`, or on the time zone"))
  }

  /// Returns the steps that succeeded. Without a plan, it replays recorded ones.
  private func performSteps(
    of plan: StepPlan<App>?, in run: inout CheckedRun<App>, _ stage: Stage, seed: UInt64,
    _ draw: inout Draw
  ) throws -> [Step<App>] {
    var plan = plan
    var steps: [Step<App>] = []
    // The steps that changed something, and the time of the last of them.
    var way: (steps: [Step<App>], end: Timestamp) = ([], run.state.now)
    var situations: [UInt64: Int] = [:]
    var succeeded = true
    while var step = try nextStep(of: &plan, in: run.state, afterRefusal: !succeeded, &draw) {
      if !step.isEarly { try run.upgrade() }
      guard step.isEarly == run.state.isEarly else { continue }
      let stateBytes = run.sizes.total
      succeeded = try run.perform(step)
      if succeeded { steps.append(step) }
      if run.hasChanged {
        step.delay = run.state.now - exchange(&way.end, with: run.state.now)
        way.steps.append(step)
      }
      for situation in run.situations.take() where situations[situation] == nil {
        situations[situation] = way.steps.count
      }
      let occurrences = run.takeOccurrences()
      if step.isEarly { continue }
      if succeeded, stage == .fixedSteps || (UInt64(steps.count) &+ seed / 8).isMultiple(of: 4) {
        try run.checkReads(isFinal: false, seed: seed)
      }
      guard plan?.isRepeating == false else { continue }
      count(occurrences)
      coverage.withLock { [cost = run.cost] in
        $0.commands[step.kind, default: CommandTally()].add(
          succeeded: succeeded, cost: cost, stateBytes: stateBytes)
      }
    }
    if plan != nil { exploration.withLock { $0.add(way.steps, reaching: situations, seed: seed) } }
    return steps
  }

  private func count(_ occurrences: [String]) {
    coverage.withLock { for name in occurrences { $0.others[name, default: 0] += 1 } }
  }

  /// Records each step before it runs, also one that is only tried: it may trap.
  private func nextStep(
    of plan: inout StepPlan<App>?, in state: Sandbox<App>, afterRefusal: Bool, _ draw: inout Draw
  ) throws -> Step<App>? {
    let chosen = try draw.suggestion { seed in
      Result { try plan?.next(in: state, afterRefusal: afterRefusal, &seed) }
    }?.get()
    let bytes = try draw.bytes(suggesting: chosen.map { try CBOR.encode($0) })
    guard !bytes.isEmpty else { return nil }
    guard let step = try? CBOR.decode(Step<App>.self, from: bytes) else {
      // A saved case may be from an earlier version of the commands.
      try assume(chosen != nil)
      throw PropertyError(check: "coding", "a command can't be decoded from its own encoding")
    }
    return step
  }

  // MARK: Clusters

  private func catalogue(_ workload: StepWorkload<App>? = nil) -> Catalogue {
    let application = workload.map { SimulatedApplication(name, workload: $0) }
    return Catalogue(
      applications: [application ?? SimulatedApplication(name, make(), commands: [])],
      adversaries: checks.adversaries)
  }

  private func drawScenario(_ seed: inout Draw) -> [UInt8] {
    let profile = seed.pick(checks.profiles) ?? .default
    var scenario = Scenario(drawing: &seed, profile: profile, in: catalogue())
    scenario.clients = max(scenario.clients, clients.count)
    scenario.certificationDelay = Micros(Parameters().certificationDelay)
    // Only the cluster's machines can be members.
    scenario.epoch = 0
    if isUpgrade {
      // Clients continue until some blocks after the upgrade.
      scenario.blocks += 8 + scenario.window
      scenario.drawUpgrade(
        to: App.settings.revision, within: Micros(20 * scenario.quality.latency.sample(1 << 63)),
        &seed)
    }
    for condition in checks.conditions { condition.apply(to: &scenario, &seed) }
    return scenario.description.utf8Bytes
  }

  private func check(
    _ steps: [Step<App>], reaching state: Sandbox<App>, in text: String, _ draw: Draw
  ) throws {
    draw.show("scenario, whose clients repeat the steps that succeeded:\n" + text)
    draw.begin(activity: "in a cluster")
    let prefixes = try Set(state.entries.map { RowRange(prefix: $0.key).prefix })
    let beginning = try checks.firstState(of: make(), clients: clients)
    var first = beginning.deployment
    first.timeScale = TimeScale(from: beginning.now, through: state.now - beginning.now)
    let workload = StepWorkload(
      application: first,
      clients: clients, steps: steps,
      tables: prefixes.sorted { $0.lexicographicallyPrecedes($1) }.map(RowRange.init(prefix:)))
    try draw.trial(of: Scenario(parsing: text, in: catalogue(workload))) {
      context in
      [AgreedOrder(context: context)] + checks.checkers.map { $0(context) }
    } judge: {
      try judge($0, of: workload, draw)
    }
  }

  private func judge(_ trial: Trial, of workload: StepWorkload<App>, _ draw: Draw) throws {
    // The application alone explains a violation better than the checkers.
    var run = try CheckedRun(
      make, clients, checks, draw, repetitions: trial.verdict == nil ? 0 : 16)
    for block in (trial.checkers.first as? AgreedOrder)?.blocks ?? [] {
      let header = workload.application.timeScale?.scaled(block.header) ?? block.header
      try run.wait(header.timestamp - run.state.now)
      // Time has passed faster than the alarms could follow.
      guard run.state.now == header.timestamp else { break }
      if block.change != nil { try run.upgrade() }
      for request in block.requests {
        for bytes in request.commands {
          let step: Step<App>? =
            try? run.state.isEarly
            ? Step(by: request.client, former: CBOR.decodeStrictly(from: bytes))
            : Step(by: request.client, CBOR.decodeStrictly(from: bytes))
          if let step { _ = try run.perform(step) }
        }
      }
    }
    if let violation = trial.verdict { throw PropertyError(violation) }
  }

  // MARK: Shrinking

  private static func choices(_ seed: UInt64, _ scenario: Scenario?, _ steps: [Step<App>])
    -> Choices
  {
    let parts = [scenario?.description.utf8Bytes ?? []] + steps.map(\.bytes) + [[]]
    return Choices(parts.reduce(into: [seed]) { $0 += [UInt64($1.count)] + $1.words })
  }

  private func simplify(_ choices: Choices, fails: @escaping (Choices) -> Bool) {
    var draw = Draw(replaying: choices, limit: .max)
    let seed = draw.next()
    let text = String(decoding: draw.bytes(suggesting: nil), as: UTF8.self)
    var scenario = text.isEmpty ? nil : try? Scenario(parsing: text, in: catalogue())
    var steps: [Step<App>] = []
    while let step = try? CBOR.decode(Step<App>.self, from: draw.bytes(suggesting: nil)) {
      steps.append(step)
    }
    if scenario != nil, fails(Self.choices(seed, nil, steps)) { scenario = nil }
    if let first = scenario {
      var scenarios = ScenarioShrinker(first, kind: .state, budget: 300) { [steps] in
        $0.replicas >= 4 && fails(Self.choices(seed, $0, steps))
      }
      scenarios.shrink()
      scenario = scenarios.best
    }
    var shrinker = StepShrinker(best: steps) { [scenario] in fails(Self.choices(seed, scenario, $0))
    }
    shrinker.shrink()
  }
}

extension Draw {
  /// Records bytes as choices, their number first. Without a suggestion, replays them.
  mutating func bytes(suggesting suggested: [UInt8]?) -> [UInt8] {
    let count = choice(upTo: 1 << 17) { _ in UInt64(suggested?.count ?? 0) }
    let words = suggested?.words
    var bytes: [UInt8] = []
    while bytes.count < count {
      let word = choice(upTo: .max) { [index = bytes.count / 8] _ in words?[index] ?? 0 }
      withUnsafeBytes(of: word.littleEndian) { bytes += $0 }
    }
    return Array(bytes.prefix(Int(count)))
  }
}

extension [UInt8] {
  /// Eight bytes in each.
  fileprivate var words: [UInt64] {
    (self + repeatElement(0, count: 7)).withUnsafeBytes { padded in
      stride(from: 0, to: count, by: 8).map {
        padded.loadUnaligned(fromByteOffset: $0, as: UInt64.self).littleEndian
      }
    }
  }
}

/// Collects the blocks that a cluster agrees on.
private struct AgreedOrder: Checker {
  var context: CheckerContext
  let findings = Findings()
  private(set) var blocks: [BlockInput] = []

  mutating func observe(_ observation: Observation) {
    guard case .executed(let execution) = observation.event, context.isCorrect(observation.node),
      execution.sequence.rawValue == blocks.count + 1
    else { return }
    blocks.append(execution.input)
  }
}
