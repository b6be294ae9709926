import CWitanSystem
import Witan
import WitanSystem
import WitanText

/// A command line program: its commands, and how calls are dispatched.
package struct Program: Sendable {
  package let name: String
  let summary: String
  let version: String
  let commands: [Command]
  private let preparations: [Preparation]

  package init(
    name: String, summary: String, version: String, preparations: [Preparation] = [],
    commands: [Command]
  ) {
    self.name = name
    self.summary = summary
    self.version = version
    self.preparations = preparations
    self.commands = commands
  }

  /// The program, described as the parent of all commands.
  var syntax: CommandSyntax {
    CommandSyntax(
      path: [name], chapter: .learn, summary: summary, discussion: [],
      parameters: GlobalOptions.parameters.described(with: GlobalOptions()),
      examples: [
        Example("\(name) help node run", "explains a command"),
        Example("\(name) client --cluster net status --json", "prints JSON instead of text"),
      ],
      subcommands: commands.map { $0.syntax.below(name).renamed(name) }, isRunnable: true
    ).prepared(by: preparations)
  }

  /// Runs the call of this process, and exits.
  package func main() -> Never {
    if CommandLine.arguments.first == ChildProcess.dependent { witan_end_with_parent() }
    let environment = Environment.ofProcess()
    let code = run(Array(CommandLine.arguments.dropFirst()), in: environment)
    Interrupt.pass(on: environment.errors)
    witan_exit(code.rawValue)
  }

  func run(_ arguments: [String], in environment: Environment) -> ExitCode {
    let code = dispatch(arguments, in: environment)
    environment.output.flush()
    // Lost output is a failure even if the command succeeded: a full disk isn't a success.
    guard let failure = environment.output.failure else { return code }
    return report(failure, by: [name], in: environment)
  }

  /// Runs a command in this process, and returns the JSON that it prints.
  package func json(of arguments: [String]) throws -> JSON {
    var path = [name]
    let call = try resolve(arguments + ["--json"], &path)
    let sink = MemorySink()
    let environment = Environment(output: sink, errors: MemorySink())
    _ = try call.body(Output(of: path.joined(separator: " "), call.shared, in: environment))
    return try JSON(parsing: sink.text)
  }

  private func dispatch(_ arguments: [String], in environment: Environment) -> ExitCode {
    var path = [name]
    do {
      let call = try resolve(arguments, &path)
      return try call.body(Output(of: path.joined(separator: " "), call.shared, in: environment))
    } catch let error as WitanError {
      return report(error, by: path, in: environment)
    } catch let error as Deployment.RevisionError {
      let invalid = WitanError("\(error)", remedy: "see Documentation/Build/Upgrades.md")
      return report(invalid, by: path, in: environment)
    } catch {
      let unexpected = WitanError.environment(
        "unexpected error: \(error)", remedy: "please report this bug")
      return report(unexpected, by: path, in: environment)
    }
  }

  /// Prints `witan simulate: --loss 1.2 is not a probability; give a number from 0 to 1`.
  private func report(
    _ error: WitanError, by path: [String], in environment: Environment
  ) -> ExitCode {
    let call = path.joined(separator: " ")
    environment.output.flush()
    environment.errors.write("\(call): \(error.description.naming(name).onOneLine)\n")
    if error.cause == .input, error.location == nil {
      environment.errors.write("try \(call) --help\n")
    }
    environment.errors.flush()
    return error.cause == .environment ? .environment : .usage
  }
}

extension Program {
  /// Finds the command and parses its arguments. `path` becomes the command's path, also if this
  /// throws.
  func resolve(_ arguments: [String], _ path: inout [String]) throws(WitanError) -> Command.Call {
    var rest = arguments[...]
    let options = try parseGlobalOptions(&rest)
    if options.version { return Command.Call(shared: options.shared, body: printVersion) }
    let isNamed = rest.first != nil && rest.first != "--help" && rest.first != "-h"
    guard isNamed else { return page(of: path, options.shared) }

    guard var current = commands.first(where: { $0.name == rest.first }) else {
      let word = rest.first ?? ""
      guard let nested = syntax.tree.dropFirst().first(where: { $0.name == word }) else {
        throw .unknownCommand(word, among: commands.map(\.name))
      }
      throw WitanError("there is no command \(word.quoted)", remedy: "did you mean \(nested.call)?")
    }
    path.append(rest.removeFirst())
    while let (index, next) = current.subcommand(in: rest) {
      path.append(rest.remove(at: index))
      current = next
    }
    if ArgumentParser<SharedOptions>.asksForHelp(Array(rest)) {
      return page(of: path, options.shared)
    }
    guard let parse = current.parse else {
      let names = current.subcommands.map(\.name)
      guard let word = current.words(in: rest).last.map({ rest[$0] }), !word.contains(".")
      else {
        throw WitanError("a command is missing", remedy: "give \(names.listed(by: "or"))")
      }
      throw .unknownCommand(word, among: names)
    }
    return try parse(Array(rest), options.shared)
  }

  /// The options before the name of a command.
  private struct GlobalOptions: Sendable {
    var shared = SharedOptions()
    var version = false

    static let parameters: [Parameter<GlobalOptions>] = [
      .flag("version", \.version, "print the version")
    ]
  }

  private func parseGlobalOptions(
    _ rest: inout ArraySlice<String>
  ) throws(WitanError) -> GlobalOptions {
    let parser = ArgumentParser<GlobalOptions>(
      parameters: SharedOptions.parameters.map { $0.lifted(into: \.shared) }
        + GlobalOptions.parameters)
    let valued = SharedOptions.parameters.map(\.syntax).filter(\.takesValue).map { "--\($0.name)" }
    var words: [String] = []
    while let word = rest.first, word.hasPrefix("-"), word != "--help", word != "-h" {
      words.append(word)
      rest.removeFirst()
      if valued.contains(word), let value = rest.popFirst() { words.append(value) }
    }
    var options = GlobalOptions()
    try parser.parse(words, into: &options)
    return options
  }

  private func page(of path: [String], _ shared: SharedOptions) -> Command.Call {
    Command.Call(shared: shared) { output in
      guard let syntax = syntax.tree.first(where: { $0.path == path }) else { return .usage }
      HelpText(syntax).print(to: output)
      return .success
    }
  }

  private func printVersion(_ output: Output) -> ExitCode {
    output.line("\(name) \(version)")
    output.record(["name": .string(name), "version": .string(version)])
    return .success
  }
}

extension WitanError {
  static func unknownCommand(_ word: String, among names: [String]) -> WitanError {
    let guess = Suggestion.remedy(for: word, among: names)
    let choices = names.isEmpty ? "remove it" : "give \(names.listed(by: "or"))"
    return WitanError("there is no command \(word.quoted)", remedy: guess ?? choices)
  }
}

extension Command {
  /// The positions at which a subcommand may be named. Options may come first, as in `witan client
  /// --cluster net status`, and so may a file that all subcommands read: `witan events FILE key`.
  fileprivate func words(in arguments: ArraySlice<String>) -> ArraySlice<Int> {
    guard !subcommands.isEmpty else { return [] }
    let valued = (syntax.tree.flatMap(\.options) + syntax.shared).filter(\.takesValue).map {
      "--\($0.name)"
    }
    let words = arguments.prefix { $0 != "--" }.indices.filter { index in
      !arguments[index].hasPrefix("-")
        && (index == arguments.startIndex || !valued.contains(arguments[index - 1]))
    }
    return words.prefix(syntax.sharesFile ? 2 : 1)
  }

  fileprivate func subcommand(in arguments: ArraySlice<String>) -> (index: Int, Command)? {
    words(in: arguments).lazy.compactMap { index in
      subcommands.first { $0.name == arguments[index] }.map { (index, $0) }
    }.first
  }
}
