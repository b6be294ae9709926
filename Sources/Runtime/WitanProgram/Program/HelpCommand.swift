import WitanText

/// `witan help`
package enum HelpCommand {
  /// `topics` are further pages of help by their names.
  package static func command(
    of program: @escaping @Sendable () -> Program,
    topics: [String: @Sendable (Output) -> Void] = [:]
  ) -> Command {
    Command(
      "help", .learn, "explain a command, or list all commands",
      options: [String](),
      parameters: [
        .operands(
          \.self, .text("COMMAND", .commands), atLeastOne: false,
          (["a command"] + topics.keys.sorted().map(\.doubleQuoted)).joined(separator: ", or "))
      ],
      examples: [
        Example("witan help", "lists all commands"),
        Example("witan help node run", "explains one command"),
      ] + topics.keys.sorted().map { Example("witan help \($0)", "explains \($0) files") }
    ) { path, output in
      if let printTopic = topics[path.joined(separator: " ")] {
        printTopic(output)
        return .success
      }
      var syntax = program().syntax
      for word in path {
        guard let next = syntax.subcommands.first(where: { $0.name == word }) else {
          throw WitanError.unknownCommand(word, among: syntax.subcommands.map(\.name))
        }
        syntax = next
      }
      HelpText(syntax).print(to: output)
      return .success
    }
  }
}
