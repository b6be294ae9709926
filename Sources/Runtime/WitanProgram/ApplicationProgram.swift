import Witan
import WitanText

/// An application that is its own program, with the commands `keygen`, `cluster`, `node`, `network`,
/// `client` and `history`.
///
/// Adopt it, and mark the type or the extension with `@main`.
/// See `Documentation/Build/Applications.md`.
public protocol ApplicationProgram: ReplicatedApplication {
  /// Creates the application of a network. The genesis names the `owner`, which has only the rights
  /// that the application gives it.
  init(owner: PublicKey)

  /// Further commands of the program. By default there are none.
  static var commands: [ProgramCommand<Self>] { get }

  /// Further metrics, alerts and JSON-RPC methods of its nodes. By default there are none.
  static var hooks: ServiceHooks<Self> { get }
}

extension ApplicationProgram {
  public static var commands: [ProgramCommand<Self>] { [] }
  public static var hooks: ServiceHooks<Self> { ServiceHooks() }

  /// Runs the command that this process was called with, and exits.
  public static func main() {
    let name = CommandLine.arguments.first?.split(separator: "/").last.map(String.init)
    program(named: name ?? settings.name).main()
  }

  package static func program(named name: String) -> Program {
    let itself: @Sendable () -> Program = { program(named: name) }
    return Program(
      name: name, summary: "run and use the application \(settings.name.quoted)",
      version: "revision \(settings.revision), on Witan \(witanVersion)",
      commands: OwnedNetwork<Self>.commands() + commands.map { $0.command(of: name) } + [
        HelpCommand.command(of: itself), CompletionsCommand.command(of: itself),
      ])
  }
}

/// A network of an ``ApplicationProgram``. The application's data in the genesis is the owner's
/// key.
private struct OwnedNetwork<App: ApplicationProgram>: NetworkOptions, NodeApplication {
  var owner: String?

  static var applications: [any NodeApplication.Type] { [Self.self] }
  static var hooks: ServiceHooks<App> { App.hooks }

  static var genesisParameters: [Parameter<Self>] {
    [
      .option(
        "owner", \.owner, .text("KEY"),
        "key file or public key of the application's owner (default: the first administrator)")
    ]
  }

  static func application(of genesis: Genesis) throws -> App {
    guard let owner = PublicKey(bytes: genesis.applicationData) else {
      throw WitanError("the genesis names no owner", remedy: "create it with witan network create")
    }
    return App(owner: owner)
  }

  static func founding(of genesis: Genesis) -> JSON {
    ["owner": .string(Hex.encode(genesis.applicationData))]
  }

  func genesis(from draft: GenesisDraft) throws -> Genesis {
    let given = try owner.map { try PublicKey(argument: $0, of: "--owner") }
    guard let key = given ?? draft.administrators.first else {
      throw WitanError("--owner is missing", remedy: "give a key from witan keygen")
    }
    return try draft.genesis(of: Self.self, data: key.bytes) { _ in App(owner: key) }
  }

  func genesis(from draft: GenesisDraft, ofClusterIn path: String) throws -> Genesis {
    try Self(owner: ClusterFolder.makeKey("\(path)/owner.key").hex).genesis(from: draft)
  }
}
