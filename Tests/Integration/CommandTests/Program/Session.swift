import Harness

@testable import WitanCommand
@testable import WitanProgram

/// The result of a command that runs in this process.
struct Session {
  let code: ExitCode
  let output: String
  let errors: String

  init(
    _ arguments: String..., program: Program = .witan, outputIsTerminal: Bool = false,
    errorsAreTerminal: Bool = false, refusesColor: Bool = false
  ) {
    self.init(
      arguments, program, outputIsTerminal: outputIsTerminal,
      errorsAreTerminal: errorsAreTerminal, refusesColor: refusesColor)
  }

  /// Runs a line of words without quotes.
  init(line: String, errorsAreTerminal: Bool = false) {
    self.init(
      line.split(separator: " ").map(String.init), .witan, outputIsTerminal: false,
      errorsAreTerminal: errorsAreTerminal, refusesColor: false)
  }

  private init(
    _ arguments: [String], _ program: Program, outputIsTerminal: Bool, errorsAreTerminal: Bool,
    refusesColor: Bool
  ) {
    let output = MemorySink()
    let errors = MemorySink()
    let environment = Environment(
      output: output, errors: errors, outputIsTerminal: outputIsTerminal,
      errorsAreTerminal: errorsAreTerminal, refusesColor: refusesColor,
      executable: ProcessCluster.witan)
    self.code = program.run(arguments, in: environment)
    self.output = output.text
    self.errors = errors.text
  }
}
