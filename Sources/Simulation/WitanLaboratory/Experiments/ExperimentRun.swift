import WitanEvents
import WitanProgram
import WitanReport
import WitanText

/// An experiment from its file to its report.
struct ExperimentRun {
  private let options: ExperimentCommand.Options
  private let output: Output
  private let file: ExperimentFile

  private var experiment: Experiment { file.experiment }

  init(_ options: ExperimentCommand.Options, _ output: Output, in laboratory: Laboratory) throws {
    self.options = options
    self.output = output
    file = try ExperimentFile(options.file ?? "", in: laboratory)
  }

  func complete() throws -> ExitCode {
    // Finds invalid combinations before hours of work, not after.
    for point in experiment.points.indices {
      for arm in experiment.arms.indices {
        _ = try file.task(.init(point: point, trial: 0, arm: arm))
      }
    }
    var record = ExperimentRecord(experiment: file.content, shard: options.shard)
    let folder = try options.folder.map { try ExperimentFolder(making: $0, for: file.content) }
    let journal = try folder.map { try ResultJournal($0.journal, resuming: &record) }
    try file.check(record.results, in: options.folder ?? "")
    if !record.results.numbers.isEmpty {
      output.note("resuming after \(Human.count(record.results.numbers.count)) runs")
      try checkFigures(record.results)
    }
    try explore(&record.results, journal)
    let report = ExperimentReport(file, record.results)
    report.print(to: output)
    output.record(report.json)
    try output.save(despite: report.exitCode) {
      if let loss = journal?.loss { throw loss }
      try folder?.save(report)
    }
    return report.exitCode
  }

  /// Whether a run belongs to this shard.
  private func isMine(_ run: Experiment.Run) -> Bool {
    let position = run.point * experiment.seeds + run.trial
    return UInt64(position) % options.shard.count == options.shard.index - 1
  }

  private func explore(
    _ results: inout ExperimentResults, _ journal: ResultJournal<ExperimentRecord>?
  ) throws {
    let file = file
    let workers = OrderedWork(size: options.jobs)
    var due = experiment.due(after: results, where: isMine)[...]
    guard !due.isEmpty else { return }
    let done = results.numbers.count
    let range = WorkRange(done: UInt64(done), total: UInt64(done + due.count))
    try workers.run("runs", range, output) {
      due.popFirst()
    } by: { run in
      Result { try file.task(run)() }
    } deliver: { run, outcome in
      let isFirst = results.figures.isEmpty
      let outcome = try outcome.get()
      try check(outcome, fits: results)
      results.add(run, outcome)
      if isFirst {
        journal?.append(results.heading)
        try checkFigures(results)
      }
      journal?.append(results.line(of: run))
      return journal?.loss == nil
    }
  }

  /// Results of another version of witan may have other figures.
  private func check(_ outcome: RunFigures, fits results: ExperimentResults) throws(WitanError) {
    guard !results.figures.isEmpty else { return }
    guard results.figures.measureTheSame(as: outcome.values.map(\.figure)),
      results.distributions.measureTheSame(as: outcome.distributions.map(\.figure))
    else {
      throw WitanError(
        "its figures are those of another version of witan", remedy: "give --out another folder",
        in: options.folder ?? "")
    }
  }

  /// Checks the figures that the experiment names. They are known only after the first run.
  private func checkFigures(_ results: ExperimentResults) throws {
    let keys = results.figures.map(\.key)
    for (index, name) in experiment.figures.enumerated() where !keys.contains(name) {
      let guess = Suggestion.remedy(for: name, among: keys)
      throw file.error(
        WitanError(
          ["figures", "\(index)"], "is \(name.quoted), which isn't a figure",
          remedy: guess ?? "give one of \(keys.joined(separator: ", "))"))
    }
  }
}
