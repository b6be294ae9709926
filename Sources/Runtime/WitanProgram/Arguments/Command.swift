import WitanText

/// A command with its description, bound to a struct of options whose initial values are the
/// defaults:
///
/// ```swift
/// Command(
///   "greet", .learn, "greet a person", options: GreetOptions(),
///   parameters: [.option("name", \.name, .text("NAME"), "name of the person")],
///   examples: [Example("witan greet --name Ada", "greets Ada"), …]
/// ) { options, output in
///   output.line("Hello, \(options.name)!")
///   return .success
/// }
/// ```
package struct Command: Sendable {
  /// A call whose arguments are parsed.
  package struct Call: Sendable {
    var shared: SharedOptions
    var body: @Sendable (Output) throws -> ExitCode
  }

  let subcommands: [Command]
  /// Parses the arguments; nil if the command needs a subcommand.
  private(set) var parse: (@Sendable ([String], SharedOptions) throws(WitanError) -> Call)?
  /// The description, with paths that begin at this command.
  private(set) var syntax: CommandSyntax

  var name: String { syntax.name }

  package init<Options: Sendable>(
    _ name: String, _ chapter: Chapter, _ summary: String, discussion: [String] = [],
    options initial: Options, parameters: [Parameter<Options>], examples: [Example],
    subcommands: [Command] = [],
    run: @escaping @Sendable (Options, Output) throws -> ExitCode
  ) {
    self.init(
      name, chapter, summary, discussion: discussion, examples: examples, subcommands: subcommands)
    syntax.parameters = parameters.described(with: initial)
    syntax.isRunnable = true
    parse = { (arguments, shared) throws(WitanError) in
      var all = AllOptions(options: initial, shared: shared)
      let parser = ArgumentParser<AllOptions<Options>>(
        parameters: parameters.map { $0.lifted(into: \.options).noting(in: \.files) }
          + SharedOptions.parameters.map { $0.lifted(into: \.shared) })
      try parser.parse(arguments, into: &all)
      let options = all.options
      let files = all.files
      return Call(shared: all.shared) { output in
        try NamedFile.check(files)
        return try run(options, output)
      }
    }
  }

  /// A command that only has subcommands.
  package init(
    _ name: String, _ chapter: Chapter, _ summary: String, discussion: [String] = [],
    examples: [Example], subcommands: [Command]
  ) {
    self.subcommands = subcommands
    syntax = CommandSyntax(
      path: [name], chapter: chapter, summary: summary, discussion: discussion, parameters: [],
      examples: examples, subcommands: subcommands.map { $0.syntax.below(name) }, isRunnable: false)
  }

  private struct AllOptions<Options: Sendable>: Sendable {
    var options: Options
    var shared: SharedOptions
    var files: [NamedFile] = []
  }
}

extension Array {
  /// The descriptions of these parameters, with their defaults.
  func described<Root>(with initial: Root) -> [ParameterSyntax] where Element == Parameter<Root> {
    map { parameter in
      var syntax = parameter.syntax
      syntax.defaultText = parameter.defaultText(initial)
      return syntax
    }
  }
}
