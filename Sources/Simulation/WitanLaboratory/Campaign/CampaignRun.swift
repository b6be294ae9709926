import Witan
import WitanCampaigns
import WitanClient
import WitanProgram
import WitanSimulation
import WitanText

/// A campaign from its first scenario to its report.
struct CampaignRun {
  private let options: CampaignCommand.Options
  private let output: Output
  private let plan: CampaignPlan
  private let catalogue: Catalogue
  private let workers: OrderedWork
  private let pool: TrialPool

  init(_ options: CampaignCommand.Options, _ output: Output, in catalogue: Catalogue) throws {
    let space = try ScenarioSpace(
      options.profile, replicas: options.replicas, faulty: options.faulty, loss: options.loss)
    self.catalogue = catalogue
    self.options = options
    self.output = output
    plan = CampaignPlan(
      seed: options.seed, space: space, shard: options.shard, isFree: options.isFree,
      kind: options.kind)
    workers = OrderedWork(size: options.jobs)
    pool = TrialPool(executable: output.executable, limit: options.processorTime)
  }

  func complete() throws -> ExitCode {
    let start = Stopwatch.wall.nanoseconds
    // Fails before hours of work, not after.
    if let folder = options.folder { try TextFile.makeFolder(folder) }
    var summary = CampaignSummary(plan)
    let journal = try options.out.map { try ResultJournal($0, resuming: &summary) }
    let isResumed = summary.scenarios > 0
    if isResumed { output.note("resuming after \(Human.count(summary.scenarios)) scenarios") }
    try explore(&summary, journal, since: start)
    let wall = Double(Stopwatch.wall.nanoseconds - start) / 1e9
    try shrink(&summary, journal)
    let report = CampaignReport(
      summary: summary, files: save(summary), wallSeconds: isResumed ? nil : wall)
    report.print(to: output, withDetails: options.hasDetails)
    try output.save(despite: report.exitCode) { if let loss = journal?.loss { throw loss } }
    return report.exitCode
  }

  /// Prints the scenarios without running them.
  func printScenarios() {
    for index in 0..<(target ?? 1) {
      let seed = plan.seed(at: index)
      let text = plan.scenario(seed, in: catalogue).description
      output.record(["seed": .unsigned(seed), "scenario": .string(text)])
      output.line("\(index == 0 ? "" : "\n")# seed \(seed)\n\(text.dropLast())")
    }
  }

  /// The number of scenarios in this shard; nil if only the time is limited.
  private var target: UInt64? {
    if let count = options.count { return plan.share(of: count) }
    return options.span == nil ? plan.share(of: CampaignCommand.defaultCount) : nil
  }

  private func explore(
    _ summary: inout CampaignSummary, _ journal: ResultJournal<CampaignSummary>?,
    since start: UInt64
  ) throws {
    var indices = (summary.scenarios..<max(summary.scenarios, self.target ?? .max)).makeIterator()
    let plan = plan
    let target = target
    let range = WorkRange(
      done: summary.scenarios, total: target,
      deadline: options.span.map { start + $0.rawValue * 1_000 })
    try workers.run("scenarios", range, output) {
      indices.next().map { plan.seed(at: $0) }
    } by: { [catalogue, pool] seed in
      Result { try CampaignRecord(running: seed, of: plan, in: catalogue, by: pool) }
    } deliver: { _, result in
      let record = try result.get()
      journal?.append(record.json)
      let kinds = summary.firsts.count
      summary.add(record)
      if summary.firsts.count > kinds, let failure = record.failure, !plan.profile.exceedsFaultBound
      {
        output.note("seed \(record.seed): \(failure.detail)")
      }
      return journal?.loss == nil
    } unfinished: { seed in
      output.note("seed \(seed) is still running; repeat it with \(command(repeating: seed))")
    }
  }

  private func command(repeating seed: UInt64) -> String {
    "witan campaign --profile \(plan.profile.rawValue)\(plan.isFree ? " --free" : "")"
      + plan.constraints.map { " --\($0.name) \($0.value)" }.joined() + " --seed \(seed) --count 1"
  }

  /// Shrinks the first failure of each kind.
  private func shrink(
    _ summary: inout CampaignSummary, _ journal: ResultJournal<CampaignSummary>?
  ) throws {
    var failures = summary.unshrunk[...]
    let budget = options.shrinking
    let range = WorkRange(total: UInt64(failures.count))
    try workers.run("shrinking", range, output) {
      failures.popFirst()
    } by: { [catalogue, pool] failure in
      CampaignSummary.Shrunk(shrinking: failure, budget: budget, in: catalogue, by: pool)
    } deliver: { _, shrunk in
      guard let shrunk else { return true }
      journal?.append(shrunk.json)
      summary.add(shrunk)
      return true
    }
  }

  /// Saves the first failure of each kind. The report prints them even if that fails.
  private func save(_ summary: CampaignSummary) -> [Violation.Kind: String] {
    guard let folder = options.folder ?? (plan.profile.exceedsFaultBound ? nil : ".") else {
      return [:]
    }
    var files: [Violation.Kind: String] = [:]
    for (kind, failure) in summary.firsts {
      let name = "\(plan.profile.rawValue)-\(kind.rawValue)-\(failure.seed).scenario"
      let path = folder == "." ? name : "\(folder)/\(name)"
      let text = summary.shrunk[kind]?.scenario ?? failure.scenario
      let detail = summary.shrunk[kind]?.violation.description ?? failure.detail
      let story = """
        # \(detail.split(separator: "\n").joined(separator: " "))
        # Found by \(command(repeating: failure.seed))

        """
      do {
        try TextFile.write(story + text, to: path)
        files[kind] = path
      } catch { output.warning("\(error)") }
    }
    return files
  }
}

extension CampaignSummary.Shrunk {
  /// Nil if the failure can't be reproduced.
  init?(
    shrinking failure: CampaignFailure, budget: Int, in catalogue: Catalogue, by pool: TrialPool
  ) {
    guard let scenario = try? Scenario(parsing: failure.scenario, in: catalogue),
      case (let shrinker, let violation?)? = try? pool.shrink(
        scenario, kind: failure.kind, budget: budget)
    else { return nil }
    self.init(
      seed: failure.seed, scenario: shrinker.best.description, violation: violation,
      attempts: UInt64(shrinker.attempts))
  }
}
