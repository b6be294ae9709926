/// The sections of the overview of commands.
package enum Chapter: String, CaseIterable, Sendable {
  case study = "Simulate"
  case prove = "Prove"
  case build = "Build"
  case rollUp = "Roll up"
  case run = "Run"
  case use = "Use"
  case learn = "Learn"
}

/// A command line, and what it does.
package struct Example: Hashable, Sendable {
  var line: String
  var meaning: String

  package init(_ line: String, _ meaning: String) {
    self.line = line
    self.meaning = meaning
  }
}

/// The description of a command. Help and completions are generated from it.
package struct CommandSyntax: Hashable, Sendable {
  /// The words that call it: `["witan", "simulate"]`.
  var path: [String]
  var chapter: Chapter
  /// One line that begins with a verb.
  var summary: String
  /// Further paragraphs.
  var discussion: [String]
  var parameters: [ParameterSyntax]
  var examples: [Example]
  var subcommands: [CommandSyntax]
  /// Whether it can be called without a subcommand.
  var isRunnable: Bool
  var preparations: [Preparation] = []

  /// The commands to run before the examples.
  var preparation: [String] { Preparation.steps(for: examples.map(\.line), among: preparations) }

  var name: String { path.last ?? "" }
  var call: String { path.joined(separator: " ") }
  var options: [ParameterSyntax] { parameters.filter { !$0.isOperand } }
  var operands: [ParameterSyntax] { parameters.filter(\.isOperand) }
  /// The options of every command.
  var shared: [ParameterSyntax] { SharedOptions.syntax }
  /// Whether all subcommands read a file, which may then come before them.
  var sharesFile: Bool { subcommands.allSatisfy { $0.operands.first?.candidates == .files } }

  /// The same command as a subcommand of `parent`.
  func below(_ parent: String) -> CommandSyntax {
    var copy = self
    copy.path = [parent] + path
    copy.subcommands = subcommands.map { $0.below(parent) }
    return copy
  }

  /// The same command, with texts for a program of another name.
  func renamed(_ program: String) -> CommandSyntax {
    var copy = self
    copy.discussion = discussion.map { $0.naming(program) }
    copy.examples = examples.map { Example($0.line.naming(program), $0.meaning) }
    for index in parameters.indices {
      copy.parameters[index].help = parameters[index].help.naming(program)
    }
    copy.subcommands = subcommands.map { $0.renamed(program) }
    return copy
  }

  /// The same command, whose pages also say what their examples need.
  func prepared(by preparations: [Preparation]) -> CommandSyntax {
    var copy = self
    copy.preparations = preparations
    copy.subcommands = subcommands.map { $0.prepared(by: preparations) }
    return copy
  }

  /// `witan simulate [options]`
  var usage: String {
    let command = subcommands.isEmpty ? [] : [isRunnable ? "[COMMAND]" : "COMMAND"]
    return ([call] + command + operands.map(\.spelling) + ["[options]"]).joined(separator: " ")
  }

  /// This command and all subcommands, parents first.
  var tree: [CommandSyntax] { [self] + subcommands.flatMap(\.tree) }
}

extension String {
  /// Texts are written for `witan`. This puts another program's name before the commands that all
  /// programs have.
  func naming(_ program: String) -> String {
    guard program != "witan" else { return self }
    return replacing(
      /\bwitan(?= (?:keygen|network|node|cluster|client|help|completions)\b|\.fish)/
        .wordBoundaryKind(.simple), with: program)
  }
}
