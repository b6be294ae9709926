/// The sections of the overview of commands.
package enum Chapter: String, CaseIterable, Sendable {
  case study = "Simulate"
  case prove = "Prove"
  case rollUp = "Roll up"
  case run = "Run"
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

  /// `witan simulate [options]`
  var usage: String {
    let command = subcommands.isEmpty ? [] : [isRunnable ? "[COMMAND]" : "COMMAND"]
    return ([call] + command + operands.map(\.spelling) + ["[options]"]).joined(separator: " ")
  }

  /// This command and all subcommands, parents first.
  var tree: [CommandSyntax] { [self] + subcommands.flatMap(\.tree) }
}
