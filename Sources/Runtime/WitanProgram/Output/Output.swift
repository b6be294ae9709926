import WitanText

/// The output of a command.
///
/// Text goes to standard output with ``line(_:)`` and ``table(_:indent:limit:)``; with `--json`
/// only ``record(_:)`` prints. A command calls both and needn't know which is wanted. Progress,
/// notes and warnings go to standard error.
package final class Output {
  /// Whether the command runs with `--json`.
  package let printsJSON: Bool
  /// The colours of standard output.
  package let palette: Palette
  private let environment: Environment
  private let command: String
  /// Cleared before anything else is printed.
  private weak var progress: Progress?

  init(of command: String, _ shared: SharedOptions, in environment: Environment) {
    self.command = command
    self.environment = environment
    printsJSON = shared.json
    let isColored = shared.color == .auto ? environment.prefersColor : shared.color == .always
    palette = Palette(isColored: isColored && !shared.json)
  }

  var program: String { String(command.prefix { $0 != " " }) }

  /// Prints a line of text, and flushes.
  package func line(_ text: String = "", style: TextStyle? = nil) {
    guard !printsJSON else { return }
    write(paint(text, style) + "\n")
    flush()
  }

  package func flush() { environment.output.flush() }

  /// Prints with and without `--json`.
  package func write(_ text: String) {
    progress?.finish()
    environment.output.write(text)
    if environment.outputIsTerminal { environment.output.flush() }
  }

  /// Prints a table that fits the terminal. `limit` is the width if there is no terminal.
  package func table(_ table: TextTable, indent: Int = 0, limit: Int = .max) {
    guard !printsJSON else { return }
    let width = max(20, environment.columns ?? limit) - indent
    for (index, part) in table.fitted(to: width).enumerated() {
      if index > 0 { line() }
      for text in part.lines(palette, indent: indent) { line(text) }
    }
  }

  /// Returns whether the user pressed ctrl-C. A command that calls this must then end soon.
  package var isInterrupted: @Sendable () -> Bool { environment.isInterrupted }

  /// The file of this program.
  package var executable: String { environment.executable }

  package func paint(_ text: String, _ style: TextStyle?) -> String { palette.paint(text, style) }

  /// Prints a JSON value on a line, and flushes.
  package func record(_ value: JSON) {
    guard printsJSON else { return }
    environment.output.write(value.text + "\n")
    environment.output.flush()
  }

  /// Prints a JSON value on a line, with and without `--json`.
  func show(json: JSON) {
    line(json.harmlessText)
    record(json)
  }

  /// Prints one result: a table with a row for each fact, or a JSON object.
  package func show(_ facts: [Fact]) {
    table(facts.table)
    record(facts.json)
  }

  /// Prints a list of results: a table with a row for each, or JSON Lines.
  package func show(_ records: [[Fact]]) {
    table(TextTable(records: records))
    for facts in records { record(facts.json) }
  }

  /// Opens a view of a run with its first violation.
  package func headline(_ text: String?) {
    if let text { line(paint(text.onOneLine, .bad) + "\n") }
  }

  package func note(_ text: String) { printError("note: \(text)") }

  package func warning(_ text: String) { printError("warning: \(text)") }

  /// Saves the results of a run after its report. If the run itself failed, an error is only a
  /// warning, so that the exit code reports the run.
  package func save(despite code: ExitCode, _ body: () throws -> Void) throws {
    do { try body() } catch let error where code != .success { warning("\(error)") }
  }

  package func progress(_ title: String) -> Progress {
    let progress = Progress(title, in: environment)
    self.progress = progress
    return progress
  }

  private func printError(_ text: String) {
    progress?.finish()
    // Keeps the order if both streams go to the same place.
    environment.output.flush()
    environment.errors.write("\(command): \(text.onOneLine)\n")
    environment.errors.flush()
  }
}
