import CWitanSystem
import WitanEventFiles
import WitanEvents
import WitanReport
import WitanSystem
import WitanText

/// The folder with the results of an experiment.
struct ExperimentFolder {
  enum Part: String, CaseIterable {
    /// All runs, from which the other files are made.
    case journal = "runs.jsonl"
    case experiment = "experiment.json"
    /// A row for each run: its seed, settings and figures.
    case table = "runs.csv"
    case database = "results.sqlite"
    case page = "report.html"
  }

  private let path: String

  init(_ path: String) { self.path = path }

  /// Creates the folder if necessary. Without a journal, throws if other files would be overwritten
  /// that aren't results of this experiment.
  init(making path: String, for experiment: JSON) throws {
    self.path = path
    try TextFile.makeFolder(path)
    guard !has(.journal) else { return }
    let text = try? TextFile.read(file(.experiment), limit: ExperimentFile.limit)
    let isOwn = text.flatMap { try? JSON(parsing: $0) }?.text == experiment.text
    let found = Part.allCases.filter { has($0) && !($0 == .experiment && isOwn) }
    // Removing only the journal is the way to repeat all runs.
    guard let part = found.first, !isOwn || found != [.table, .database, .page] else { return }
    throw WitanError(
      "it exists, and isn't a result of this experiment",
      remedy: "remove it, or give --out another folder", in: file(part))
  }

  var journal: String { file(.journal) }

  private func file(_ part: Part) -> String { "\(path)/\(part.rawValue)" }

  private func has(_ part: Part) -> Bool { witan_exists(file(part)) }

  /// Writes all files but the journal.
  func save(_ report: ExperimentReport) throws {
    let tables = ExperimentTables(report.summary)
    let experiment = report.file.content
    // An existing description may be formatted by hand.
    if !has(.experiment) {
      try TextFile.write(experiment.lines() + "\n", to: file(.experiment))
    }
    try TextFile.write(tables.csv, to: file(.table))
    let database = file(.database)
    witan_unlink(database)
    do throws(WitanError) {
      try tables.write(to: try SQLite(path: database, isReadOnly: false))
    } catch {
      throw WitanError.environment(
        "can't write it: \(error.problem)", remedy: "check the disk",
        at: WitanError.Location(file: database))
    }
    try TextFile.write(report.file.page(of: report.summary), to: file(.page))
  }

  /// Writes merged results as a journal.
  func writeJournal(_ record: ExperimentRecord) throws {
    guard !has(.journal) else {
      throw WitanError(
        "it already contains results", remedy: "give --out a new folder", in: journal)
    }
    let results = record.results
    let lines =
      [ResultJournal.heading(of: record), results.heading] + results.runs.map(results.line)
    try TextFile.write(lines.map { $0.text + "\n" }.joined(), to: journal)
  }
}
