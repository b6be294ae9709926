import WitanText

/// `witan help`
enum HelpCommand {
  static let command: Command = Command(
    "help", .learn, "explain a command, or list all commands",
    options: [String](),
    parameters: [
      .operands(
        \.self, .text("COMMAND", .commands), atLeastOne: false, "a command, or \"scenario\"")
    ],
    examples: [
      Example("witan help simulate", "explains a command"),
      Example("witan help scenario", "explains scenario files"),
    ]
  ) { path, output in
    if path == ["scenario"] {
      ScenarioLanguage.print(to: output)
      return .success
    }
    var syntax = Program.witan.syntax
    for word in path {
      guard let next = syntax.subcommands.first(where: { $0.name == word }) else {
        throw Diagnostic.unknownCommand(word, among: syntax.subcommands.map(\.name))
      }
      syntax = next
    }
    HelpPage(syntax).print(to: output)
    return .success
  }
}
