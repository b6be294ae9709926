import Witan
import WitanCampaigns
import WitanClient
import WitanProgram
import WitanSimulation
import WitanText

/// `witan campaign search`: a search for strategies, from its first scenario to its report.
struct SearchRun {
  private let options: CampaignCommand.Options
  private let output: Output
  private let pool: TrialPool
  private var arena: Arena

  init(
    _ goal: StrategySearch.Goal, _ options: CampaignCommand.Options, _ output: Output,
    in laboratory: Laboratory
  ) throws {
    self.options = options
    self.output = output
    pool = TrialPool(executable: output.executable, limit: options.processorTime)
    guard options.cluster == nil || options.replicas == nil else {
      throw WitanError("--scenario determines the replicas", remedy: "remove --replicas")
    }
    arena = Arena(goal)
    arena.replicas = options.replicas
    arena.cluster = try options.cluster.map { try ScenarioRequest.read($0, in: laboratory) }
    guard arena.cluster?.isWithinFaultBound != false else {
      throw WitanError(
        "the adversaries exceed the fault bound", remedy: "remove some, or all",
        in: options.cluster ?? "")
    }
    var peaceful = arena.cluster
    peaceful?.adversaries = []
    if let flaw = peaceful?.flaw {
      throw WitanError(
        "a search replaces the adversaries, and \(flaw.problem)", remedy: flaw.remedy,
        in: options.cluster ?? "")
    }
    if options.isFree {
      arena.costs = .free
      arena.cluster?.removeCosts()
    }
    guard arena.hasRoomForFaults else {
      throw WitanError(
        "the cluster tolerates no faulty member", remedy: "give it at least four replicas",
        in: options.cluster ?? "")
    }
  }

  func complete() throws -> ExitCode {
    let start = Stopwatch.wall.nanoseconds
    if let folder = options.folder { try TextFile.makeFolder(folder) }
    var search = StrategySearch(in: arena, seed: options.seed)
    try explore(&search, until: options.span.map { start + $0.rawValue * 1_000 })
    let wall = Double(Stopwatch.wall.nanoseconds - start) / 1e9
    guard let found = search.worst else { return .usage }
    if let violation = found.verdict { output.note("shrinking: \(violation)".onOneLine) }
    let worst = try search.shrunk(found, budget: options.shrinking, by: pool.measure)
    var peaceful = worst.scenario
    peaceful.adversaries = []
    let control = try pool.measure(peaceful)
    let harm = harm(of: worst, control: control)
    var scenario = worst.scenario
    scenario.story = [worst.verdict.map { "\($0)".onOneLine } ?? harm]
    for line in scenario.description.split(separator: "\n") { output.line("  \(line)".harmless) }
    output.line()
    output.explain(worst.verdict)
    let file = save(scenario)
    let violation: JSON = .optional(worst.verdict) {
      ["kind": .string($0.kind.rawValue), "detail": .string("\($0)")]
    }
    output.show([
      Fact("search", .string(arena.goal.rawValue)),
      Fact("scenarios", .unsigned(search.runs), "scenarios"),
      Fact("situations", .count(search.situations), "situations"),
      .text("worst found", harm),
      Fact("violation", violation),
      Fact("delayMillis", .unsigned((worst.longestWait - control.longestWait).rawValue / 1_000)),
      Fact("throughputLoss", .number((Self.loss(worst, control) * 1e4).rounded() / 1e4)),
      Fact("abandonedCommits", .count(worst.abandonedCommits)),
      Fact("scenario", .string(scenario.description)),
      Fact("statements", .count(scenario.statements)),
      Fact(
        "file", .optional(file, JSON.string), file == nil ? nil : "open with",
        file.map { "witan dashboard \($0.shellWord)" }),
      Fact("wallSeconds", .number(wall), "searched for", Human.time(nanoseconds: wall * 1e9)),
    ])
    return ExitCode(of: worst.verdict.map { [$0] } ?? [])
  }

  /// Runs generations until a violation is found, or the number of scenarios or the time is over.
  private func explore(_ search: inout StrategySearch, until deadline: UInt64?) throws {
    let total = options.count ?? (deadline == nil ? CampaignCommand.defaultCount : .max)
    let workers = OrderedWork(size: options.jobs)
    let progress = output.progress("scenarios")
    defer { progress.finish() }
    let hasTime = { Stopwatch.wall.nanoseconds < (deadline ?? UInt64.max) }
    repeat {
      let size = min(UInt64(StrategySearch.generation), total - search.runs)
      var candidates = (0..<size).map { _ in search.candidate() }[...]
      try workers.run {
        candidates.popFirst()
      } by: { [pool] scenario in
        Result { try pool.measure(scenario) }
      } deliver: { _, result in
        search.add(try result.get())
        return search.worst?.verdict == nil && hasTime()
      }
      progress.update(
        Int(clamping: search.runs), of: total == .max ? nil : Int(clamping: total),
        detail: "\(search.situations) situations")
    } while search.runs < total && search.worst?.verdict == nil && hasTime()
  }

  /// The harm in one sentence. `control` is the same scenario without Byzantine replicas.
  private func harm(of worst: StrategySearch.Result, control: StrategySearch.Result) -> String {
    func time(_ span: Micros) -> String { Human.time(nanoseconds: Double(span.rawValue) * 1e3) }
    if let violation = worst.verdict { return "a violation: \(violation.kind.rawValue)" }
    switch arena.goal {
    case .liveness:
      return "a request is delayed by \(time(worst.longestWait - control.longestWait)); "
        + "it takes \(time(control.longestWait)) without the attack"
    case .throughput:
      return "throughput falls by \(Human.decimal(100 * Self.loss(worst, control), places: 1))%, "
        + "from \(Human.number(control.throughput)) to \(Human.number(worst.throughput)) "
        + "requests a second"
    case .safety:
      return "no fork; an abandoned block has the commits of \(worst.abandonedCommits) of the "
        + "correct replicas"
    }
  }

  private static func loss(
    _ worst: StrategySearch.Result, _ control: StrategySearch.Result
  ) -> Double {
    control.throughput > 0 ? max(0, 1 - worst.throughput / control.throughput) : 0
  }

  /// Saves a violation, and with --save any scenario. The report prints it even if that fails.
  private func save(_ scenario: Scenario) -> String? {
    guard options.folder != nil || scenario.namedViolation != nil else { return nil }
    let name = "search-\(arena.goal.rawValue)-\(scenario.replicas)-\(options.seed).scenario"
    let path = options.folder.map { "\($0)/\(name)" } ?? name
    do { try TextFile.write(scenario.description, to: path) } catch {
      output.warning("\(error)")
      return nil
    }
    return path
  }
}
