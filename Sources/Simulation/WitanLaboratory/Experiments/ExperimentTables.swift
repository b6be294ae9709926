import WitanEventFiles
import WitanEvents
import WitanReport
import WitanSimulation
import WitanText

/// An experiment's runs as tables: a row for each with its seed, settings and figures.
struct ExperimentTables {
  private let summary: ExperimentSummary
  /// The names of all settings.
  private let settings: [String]

  init(_ summary: ExperimentSummary) {
    self.summary = summary
    let experiment = summary.experiment
    let levels = experiment.points.first?.levels.flatMap(\.settings) ?? []
    settings = (experiment.fixed + levels + experiment.arms.flatMap(\.settings))
      .grouped(by: \.name).map(\.name)
  }

  private var columns: [String] {
    Self.columns(settings: settings, figures: summary.results.figures.map(\.key))
  }

  /// A setting whose name is also that of a figure is written like its option: `--uncles`.
  static func columns(settings: [String], figures: [String]) -> [String] {
    let first = ["point", "trial", "variant", "seed"]
    // SQLite ignores the case of names.
    let taken = Set((first + figures).map { $0.lowercased() })
    return first + settings.map { taken.contains($0.lowercased()) ? "--\($0)" : $0 } + figures
  }

  private func row(_ run: Experiment.Run) -> [SQLite.Value] {
    let experiment = summary.experiment
    var set: [String: String] = [:]
    for setting in experiment.settings(of: run) {
      set[setting.name] = setting.values.joined(separator: ",")
    }
    let seed = experiment.seed(of: run)
    let names: [SQLite.Value] = [
      .integer(Int64(run.point)), .integer(Int64(run.trial)), .text(experiment.arms[run.arm].name),
      .integer(Int64(bitPattern: seed)),
    ]
    return names + settings.map { set[$0].map(Self.value) ?? .null }
      + summary.results.figures.indices.map { figure in
        summary.results.number(figure, of: run).map(SQLite.Value.real) ?? .null
      }
  }

  private static func value(_ text: String) -> SQLite.Value {
    Int64(text).map(SQLite.Value.integer) ?? Double(text).map(SQLite.Value.real) ?? .text(text)
  }

  var csv: String {
    var lines = [columns.map { Self.field(.text($0)) }.joined(separator: ",")]
    for run in summary.results.runs {
      lines.append(row(run).map(Self.field).joined(separator: ","))
    }
    return lines.joined(separator: "\n") + "\n"
  }

  private static func field(_ value: SQLite.Value) -> String {
    switch value {
    case .integer(let number): return "\(number)"
    case .real(let number): return number.shortDescription
    case .text(let text):
      // Compares scalars, because \r\n is a single character.
      let isPlain = !text.unicodeScalars.contains { ",\"\n\r".unicodeScalars.contains($0) }
      return isPlain ? text : text.doubleQuoted
    case .null: return ""
    }
  }

  /// Writes the runs to an empty database.
  func write(to database: SQLite) throws(WitanError) {
    let names = columns.map(\.doubleQuoted).joined(separator: ", ")
    let marks = columns.map { _ in "?" }.joined(separator: ", ")
    try database.run("BEGIN")
    try database.run(composed: "CREATE TABLE runs (\(names), PRIMARY KEY (point, trial, variant))")
    for run in summary.results.runs {
      try database.run(composed: "INSERT INTO runs VALUES (\(marks))", row(run))
    }
    try database.run("CREATE TABLE figures (key TEXT PRIMARY KEY, title TEXT, unit TEXT)")
    for figure in summary.results.figures {
      try database.run(
        "INSERT INTO figures VALUES (?, ?, ?)",
        [.text(figure.key), .text(figure.title), .text(figure.unit.rawValue)])
    }
    try database.run(
      "CREATE TABLE counts (point INTEGER, trial INTEGER, variant TEXT, name TEXT, value REAL, count REAL)"
    )
    for run in summary.results.runs { try writeCounts(of: run, to: database) }
    try database.run("COMMIT")
  }

  private func writeCounts(of run: Experiment.Run, to database: SQLite) throws(WitanError) {
    let results = summary.results
    let variant = summary.experiment.arms[run.arm].name
    for (figure, counts) in zip(results.distributions, results.counts[run] ?? []) {
      for (value, count) in counts.sorted(by: { $0.key < $1.key }) {
        try database.run(
          "INSERT INTO counts VALUES (?, ?, ?, ?, ?, ?)",
          [
            .integer(Int64(run.point)), .integer(Int64(run.trial)), .text(variant),
            .text(figure.key),
            .real(value), .real(count),
          ])
      }
    }
  }
}
