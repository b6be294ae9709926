import Testing
import WitanText

/// Runs an attack as two properties: the application alone, which is fast, and then in clusters.
///
/// The choices of a case are the length and the bytes of a scenario's text, and then those of the
/// operations. A token, or a case for another process, can therefore hold any shrunk scenario.
struct Attacker<App: Replicated>: Sendable {
  private let make: @Sendable () -> App
  private var settings = AttackSettings<App>()
  private let hasOptions: Bool
  private let location: SourceLocation
  /// The application's name in scenarios.
  private let name = String("\(App.self)".prefix { $0.isLetter || $0.isNumber })

  init(
    _ make: @escaping @Sendable () -> App, _ options: [AttackOption<App>],
    at location: SourceLocation
  ) throws(Diagnostic) {
    self.make = make
    self.location = location
    hasOptions = !options.isEmpty
    for option in options { option.change(&settings) }
    var taken = Set(Adversaries.all.map(\.name) + [""])
    for name in settings.adversaries.map(\.name) {
      guard name.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "-" }),
        taken.insert(name).inserted
      else {
        throw Diagnostic(
          "\(name.quoted) can't name an adversary",
          remedy: "give one word that no other adversary has, like late-voter")
      }
    }
  }

  private func catalogue(_ operations: [[UInt8]] = []) -> Catalogue {
    Catalogue(
      applications: [SimulatedApplication(name, make(), operations: operations)],
      adversaries: settings.adversaries)
  }

  // MARK: Properties

  func search(_ operation: @escaping @Sendable (inout Draw) throws -> [UInt8]) async
    -> PropertyReport
  {
    let lists = Generator<[[UInt8]]>.arrays(of: Generator("operation", operation), count: 0...16)
    var options = PropertyOptions.current {
      $0.failures = 1
      $0.choices = 1 << 20
    }
    var alone = options
    // Cases on other threads would disturb the search for side effects.
    alone.threads = 1
    alone.time = options.time.map { $0 / 10 }
    options.time = options.time.map { $0 * 0.9 }
    options.simplify = { simplify($0, lists, fails: $1) }
    let replaysCluster = options.replay.map { Choices(token: $0)?.values.first ?? 0 > 0 }
    if replaysCluster != true {
      var report = await property("alone", alone) { draw in
        _ = draw.choice(upTo: 0)
        try check(admitted(from: lists, &draw), nil, draw)
      }
      if report.failures.isEmpty, report.cases >= 20,
        !report.distribution.contains(where: { $0.hasSuffix(Inspection<App>.changeLabel) })
      {
        report.fail(
          "no operation changed the state, so that nothing was tested; draw some that succeed")
      }
      guard report.failures.isEmpty, replaysCluster == nil else { return report }
    }
    return await property("in a cluster", options) { draw in
      let scenario = drawScenario(&draw)
      let operations = try admitted(from: lists, &draw)
      try assume(!operations.isEmpty)
      try check(operations, scenario, draw)
    }
  }

  func run(_ operations: [[UInt8]], _ scenario: String?) async throws -> PropertyReport {
    if let scenario { _ = try Scenario(parsing: scenario, in: catalogue()) }
    guard !operations.contains([]), scenario == nil || !operations.isEmpty else {
      throw Diagnostic("clients can't send these operations", remedy: "give each at least one byte")
    }
    var options = PropertyOptions()
    options.cases = 1
    options.threads = 1
    options.isSaving = false
    options.allowed = [.degeneracy]
    return await property("with fixed operations", options) { draw in
      let operations = admitted(operations, draw)
      try check(operations, operations.isEmpty ? nil : scenario, draw)
    }
  }

  private func property(
    _ stage: String, _ options: PropertyOptions,
    _ body: @escaping @Sendable (inout Draw) async throws -> Void
  ) async -> PropertyReport {
    var report = await examine(options, name: "\(name) \(stage)", sourceLocation: location, body)
    // The token selects the stage.
    report.name = nil
    return report
  }

  // MARK: Drawing

  private func admitted(from lists: Generator<[[UInt8]]>, _ draw: inout Draw) throws -> [[UInt8]] {
    admitted(try draw.unreported(lists), draw)
  }

  /// Replicas execute no other operations.
  private func admitted(_ operations: [[UInt8]], _ draw: Draw) -> [[UInt8]] {
    let application = make()
    return operations.filter { operation in
      draw.begin(activity: "in `admits` or `validate` for \(operation.excerpt)")
      return !operation.isEmpty && application.accepts(ExecutedBlock(operation, at: 0))
    }
  }

  private func drawScenario(_ draw: inout Draw) -> String {
    let suggested = draw.suggestion { seed in
      let profile = seed.pick([Profile.default, .byzantine, .crash]) ?? .default
      var scenario = Scenario(drawing: &seed, profile: profile, in: catalogue())
      for condition in settings.conditions { condition.apply(to: &scenario, &seed) }
      return scenario.description.utf8Bytes
    }
    return String(decoding: draw.bytes(suggesting: suggested), as: UTF8.self)
  }

  /// Shrinks the scenario by its statements, and then the operations by their choices.
  private func simplify(
    _ choices: Choices, _ lists: Generator<[[UInt8]]>, fails: @escaping (Choices) -> Bool
  ) {
    func head(_ scenario: Scenario) -> [UInt64] {
      let text = scenario.description.utf8
      return [UInt64(text.count)] + text.map(UInt64.init)
    }
    func recording(_ choices: Choices) -> Recording {
      var draw = Draw(replaying: choices, limit: .max)
      _ = try? draw(lists)
      return draw.recording ?? Recording()
    }
    var draw = Draw(replaying: choices, limit: .max)
    let text = drawScenario(&draw)
    guard let scenario = try? Scenario(parsing: text, in: catalogue()) else { return }
    let tail = Array(choices.values.dropFirst(1 + text.utf8.count))
    var scenarios = ScenarioShrinker(scenario, kind: .state, budget: 300) {
      $0.replicas >= 4 && fails(Choices(head($0) + tail))
    }
    scenarios.shrink()
    let start = head(scenarios.best)
    var best = recording(Choices(tail))
    var operations = Shrinker(best, failure: true) { candidate in
      let made = recording(candidate)
      guard made.choices < best.choices, fails(Choices(start + made.choices.values)) else {
        return .passedAfter(made)
      }
      best = made
      return .failed(true, made)
    }
    operations.shrink()
  }

  // MARK: Checking

  private func check(_ operations: [[UInt8]], _ text: String?, _ draw: Draw) throws {
    for (index, operation) in operations.enumerated() {
      draw.show("operation \(index + 1) = \(operation.literal)")
    }
    draw.endReport(with: test(operations, text))
    var inspection = Inspection(make: make, settings: settings, draw: draw)
    guard let text else {
      inspection.blocks = operations.enumerated().map { ExecutedBlock($1, at: $0) }
      return try inspection.checkAlone()
    }
    draw.show("scenario, whose clients repeat these operations:" + indented(text, by: 2))
    draw.begin(activity: "in a cluster, where Byzantine replicas send arbitrary operations too")
    try draw.trial(of: Scenario(parsing: text, in: catalogue(operations))) { context in
      [AgreedOrder(context: context)] + settings.checkers.map { $0(context) }
    } judge: { trial in
      // The application alone explains a violation better than the checkers.
      inspection.blocks = (trial.checkers.first as? AgreedOrder)?.blocks ?? []
      try inspection.check(repetitions: trial.verdict == nil ? 0 : 16)
      guard let violation = trial.verdict else { return }
      throw Failure(check: violation.kind.rawValue, violation.description + violation.kind.advice)
    }
  }

  private func indented(_ text: String, by count: Int) -> String {
    text.split(separator: "\n").map { "\n" + String(repeating: " ", count: count) + $0 }.joined()
  }

  /// A test that repeats a case.
  private func test(_ operations: [[UInt8]], _ text: String?) -> String {
    let scenario = text.map { ",\n    scenario: \"\"\"" + indented($0 + "\n\"\"\"", by: 6) } ?? ""
    return """
      Test:
      @Test func regression() async throws {
        try await attack(
          \(App.self)(),\(hasOptions ? "  // Add the options of the attack." : "")
          operations: \(operations.literal)\(scenario))
      }
      """
  }
}

extension Violation.Kind {
  /// The likely cause in an application that is correct when it runs alone.
  fileprivate var advice: String {
    switch self {
    case .state: "; check that `state`, or `snapshot` and `restore`, cover the whole state"
    case .liveness, .invalid, .unvouched:
      "; check that `admits` and `validate` don't depend on the state, and accept the blocks of "
        + "correct leaders"
    default: ""
    }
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
