import Synchronization
import Testing
import WitanText

/// Runs an attack as two properties: the application alone, which is fast, and then in clusters.
///
/// The choices of a case are a seed for queries, the bytes of a scenario's text, if it has one, and those of each step. So
/// steps can be shrunk as values, and a token stays valid when the test's closure changes.
final class ApplicationAttacker<App: ReplicatedApplication>: Sendable {
  typealias Chooser = @Sendable (inout Draw, Sandbox<App>) throws -> Step<App>

  private let make: @Sendable () -> App
  private let clients: [TestClient]
  private let checks: Checks<App>
  private let location: SourceLocation
  private let name = String("\(App.self)".prefix { $0.isLetter || $0.isNumber })
  private let tallies = Mutex<[String: CommandTally]>([:])
  private let alarms = Atomic(0)
  /// Once two runs have differed, each is repeated often enough for that to recur.
  private let isThorough = Atomic(false)

  private var isUpgrade: Bool { App.Former.self != NoApplication.self }

  private static var kinds: [String] { EnumCases<App.Command>()?.names ?? ["\(App.Command.self)"] }

  init(
    _ make: @escaping @Sendable () -> App,
    _ clients: [TestClient],
    _ list: [Check<App>],
    at location: SourceLocation
  ) throws(Diagnostic) {
    self.make = make
    self.clients = clients
    self.location = location
    checks = list.reduce(into: Checks()) { $1.add(&$0) }
    do { _ = try Deployment(make(), state: StateMap()) } catch {
      throw Diagnostic("\(error)", remedy: "see Documentation/Build/Upgrades.md")
    }
    var taken = Set(Adversaries.all.map(\.name) + [""])
    for name in checks.adversaries.map(\.name) {
      guard name.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "-" }),
        taken.insert(name).inserted
      else {
        throw Diagnostic(
          "\(name.quoted) can't name an adversary",
          remedy: "give one word that no other adversary has, like late-voter")
      }
    }
    guard !clients.isEmpty, Set(clients).count == clients.count else {
      throw Diagnostic(
        "the attack has no clients, or one of them twice", remedy: "give each its own name")
    }
    if let unknown = checks.excused.first(where: { !Self.kinds.contains($0) }) {
      throw Diagnostic(
        "\(unknown.quoted) isn't a command",
        remedy: "give one of \(Self.kinds.joined(separator: ", "))")
    }
  }

  // MARK: Properties

  func search(_ choose: @escaping Chooser) async -> PropertyReport {
    var options = PropertyOptions.current {
      $0.failures = 1
      $0.choices = 1 << 22
    }
    options.simplify = { [self] in simplify($0, fails: $1) }
    options.time = options.time.map { $0 / 2 }
    isThorough.store(options.replay != nil, ordering: .relaxed)
    var report = await property("alone", options) { [self] in
      try check(&$0, choose, inCluster: false)
    }
    guard report.failures.isEmpty, options.replay == nil else { return report }
    let (lines, idle) = coverage
    // A process that serves cases of the second property has skipped the first.
    if idle.isEmpty || report.cases == 0 {
      options.cases = (options.cases + 3) / 4 + 1
      report = await property("in a cluster", options) { [self] in
        try check(&$0, choose, inCluster: true)
      }
    } else {
      report.fail(
        "never succeeded, and so wasn't tested: \(idle.joined(separator: ", ")). Run more cases, add the client that may "
          + "send it, choose its arguments in a closure, or pass `.mayNeverSucceed(\"\(idle[0])\")`"
      )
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
      try check(&$0, nil, inCluster: false)
    }
  }

  private func property(
    _ stage: String, _ options: PropertyOptions,
    _ body: @escaping @Sendable (inout Draw) async throws -> Void
  ) async -> PropertyReport {
    var report = await examine(options, name: "\(name) \(stage)", sourceLocation: location) {
      [self] draw in
      do { try await body(&draw) } catch let failure as Failure
        where failure.identity == "determinism"
      {
        isThorough.store(true, ordering: .relaxed)
        throw failure
      }
    }
    report.name = nil
    return report
  }

  private var coverage: (lines: [String], idle: [String]) {
    let tallies = tallies.withLock { $0 }
    let width = Self.kinds.map(\.count).max() ?? 0
    var lines = Self.kinds.map { kind in
      kind + String(repeating: " ", count: width - kind.count)
        + "  \(tallies[kind] ?? CommandTally())"
    }
    if App.Alarm.self != Never.self {
      lines.append("\(alarms.load(ordering: .relaxed)) blocks for alarms")
    }
    return (
      lines, Self.kinds.filter { tallies[$0]?.succeeded ?? 0 == 0 && !checks.excused.contains($0) }
    )
  }

  // MARK: Cases

  private func check(_ draw: inout Draw, _ choose: Chooser?, inCluster: Bool) throws {
    let seed = draw.next()
    let text = draw.bytes(suggesting: inCluster ? draw.suggestion(drawScenario) : nil)
    let length = draw.suggestion { $0.integer(in: 8...64) } ?? 0
    var run = try CheckedRun(
      make, clients, checks, draw, repetitions: isThorough.load(ordering: .relaxed) ? 16 : 1
    )
    var steps: [Step<App>] = []
    var count: Int = 0
    while let step = try nextStep(
      &draw, count < length ? choose : nil, in: run.state,
      isEarly: run.state.isEarly && count < length / 2)
    {
      if !step.isEarly { try run.upgrade() }
      guard step.isEarly == run.state.isEarly else { continue }
      let stateBytes = run.sizes.total
      let succeeded = try run.perform(step)
      count += 1
      if succeeded { steps.append(step) }
      if step.isEarly { continue }
      if succeeded, choose == nil || steps.count.isMultiple(of: 3) {
        try run.checkReads(isFinal: false, seed: seed)
      }
      let kind = EnumCases<App.Command>()?.name(of: step.command) ?? Self.kinds[0]
      tallies.withLock { [cost = run.cost] in
        $0[kind, default: CommandTally()].add(
          succeeded: succeeded, cost: cost, stateBytes: stateBytes)
      }
    }
    try run.upgrade()
    if let last = steps.last { run.checkMalformed(last) }
    try run.checkReads(isFinal: true, seed: seed)
    let reached = run.state
    try run.wait(.days(36_500))
    if reached.deployment.deadline != nil { try run.checkReads(isFinal: true, seed: seed) }
    alarms.add(run.alarms, ordering: .relaxed)
    guard text.isEmpty || steps.isEmpty else {
      return try check(steps, reaching: reached, in: String(decoding: text, as: UTF8.self), draw)
    }
    // A quarter of the long cases is enough for what is the same throughout a process.
    guard !inCluster, length.isMultiple(of: 4),
      !isThorough.load(ordering: .relaxed) || choose == nil
    else {
      return
    }
    draw.expectSameInOtherProcess(
      run.digest.hex,
      else: Failure(
        check: "process",
        "a second process gets other rows or replies; the application or the test's closure depends on "
          + "`hashValue`, or on the order of a `Set` or `Dictionary`"))
  }

  private func nextStep(
    _ draw: inout Draw, _ choose: Chooser?, in state: Sandbox<App>, isEarly: Bool
  ) throws -> Step<App>? {
    let chosen = choose.flatMap { choose in
      draw.suggestion { seed in
        Result {
          try isEarly
            ? earlyStep(like: choose(&seed, state), in: state, &seed) : choose(&seed, state)
        }
      }
    }
    let bytes = try draw.bytes(
      suggesting: chosen.map { try CBOR.encode($0.get()) })
    guard !bytes.isEmpty else { return nil }
    guard let step = try? CBOR.decode(Step<App>.self, from: bytes) else {
      // A saved case may be from an earlier version of the commands.
      try assume(chosen != nil)
      throw Failure(check: "coding", "a command can't be decoded from its own encoding")
    }
    return step
  }

  /// The chosen command if the former revision has it too, and otherwise a random one of that revision.
  private func earlyStep(like step: Step<App>, in state: Sandbox<App>, _ draw: inout Draw) throws
    -> Step<App>
  {
    let same = try? CBOR.decodeStrictly(App.Former.Command.self, from: step.operation)
    let random =
      same == nil || draw.chance(0.25) ? try? state.random(App.Former.Command.self, &draw) : nil
    return (random ?? same).map { Step(by: step.sender, former: $0, after: step.delay) } ?? step
  }

  // MARK: Clusters

  private func catalogue(_ workload: StepWorkload<App>? = nil) -> Catalogue {
    let application = workload.map { SimulatedApplication(name, workload: $0) }
    return Catalogue(
      applications: [application ?? SimulatedApplication(name, make(), commands: [])],
      adversaries: checks.adversaries)
  }

  private func drawScenario(_ seed: inout Draw) -> [UInt8] {
    let profile = seed.pick([Profile.default, .byzantine, .crash]) ?? .default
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
    var first = try Deployment(make(), revision: isUpgrade ? App.Former.settings.revision : nil)
    first.timeScale = TimeScale(
      from: Sandbox<App>.beginning, through: state.now - Sandbox<App>.beginning)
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
    if let violation = trial.verdict {
      throw Failure(check: violation.kind.rawValue, violation.description)
    }
  }

  // MARK: Shrinking

  private static func choices(_ seed: UInt64, _ scenario: Scenario?, _ steps: [Step<App>])
    -> Choices
  {
    let parts = [scenario?.description.utf8Bytes ?? []] + steps.map(\.bytes) + [[]]
    return Choices(parts.reduce(into: [seed]) { $0 += [UInt64($1.count)] + $1.map { UInt64($0) } })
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
    return (0..<Int(count)).map { index in
      UInt8(choice(upTo: 255) { _ in UInt64(suggested?[index] ?? 0) })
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
