import Witan
import WitanText

/// A command that an ``ApplicationProgram`` adds to its program.
///
/// ```swift
/// let balance = ProgramCommand<Bank>("balance", "print your balance") { _, client in
///   try await client.read(Bank.balances[client.key]) ?? 0
/// }
/// ```
///
/// It gets help, and the options with which `client` names a network and a key. Its result is
/// printed as JSON, unless it is `Done`. Throw a `WitanError` for a wrong argument.
public struct ProgramCommand<App: ReplicatedApplication>: Sendable {
  private let name: String
  private let summary: String
  private let arguments: KeyValuePairs<String, String>
  private let run: @Sendable ([String], ApplicationClient<App>) async throws -> JSON?

  /// `arguments` are the names and meanings of the words after the command. `run` gets exactly one
  /// for each.
  public init<Result: Encodable & Sendable>(
    _ name: String, _ summary: String, arguments: KeyValuePairs<String, String> = [:],
    run: @escaping @Sendable ([String], ApplicationClient<App>) async throws -> Result
  ) {
    self.name = name
    self.summary = summary
    self.arguments = arguments
    self.run = { words, client in
      let result = try await run(words, client)
      return try result is Done ? JSON?.none : JSON(encoding: result)
    }
  }

  func command(of program: String) -> Command {
    let parameters = arguments.enumerated().map { index, argument -> Parameter<[String?]> in
      .operand(\.[index], .text(argument.key), isRequired: true, argument.value)
    }
    let call = ([program, name] + arguments.map(\.key)).joined(separator: " ")
    return .client(
      name, in: .use, summary, options: arguments.map { _ in String?.none }, parameters: parameters,
      examples: [Example("\(call) --cluster net --key ada.key", "uses a cluster on this machine")]
    ) { words, options, output in
      let client = try options.asOwner().client(of: App.self, limitingCalls: true)
      do {
        let result = try options.waitWithoutLimit {
          try await run(words.compactMap(\.self), client)
        }
        if let result { output.show(json: result) }
        return .success
      } catch let failure as App.Failure {
        output.show(json: ["refused": try JSON(encoding: failure)])
        return .bad
      } catch let error where !(error is WitanError) {
        throw WitanError.environment("\(error)", remedy: "the command has stopped there")
      }
    }
  }
}
