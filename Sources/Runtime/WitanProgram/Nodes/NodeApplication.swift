import Witan
import WitanNode
import WitanService
import WitanText

/// An application that the commands for nodes can run and recover. Its first state follows from the
/// genesis.
package protocol NodeApplication: SendableMetatype {
  associatedtype App: ReplicatedApplication

  /// The voting power of each first member.
  static var power: VotingPower { get }
  static var hooks: ServiceHooks<App> { get }
  /// Whether it has a single table, whose keys and values are text. `client` then needs no table's name, and no JSON.
  static var isPlainText: Bool { get }

  static func application(of genesis: Genesis) throws -> App

  static func agent(for configuration: NodeConfiguration) throws -> (any NodeAgent)?
}

extension NodeApplication {
  package static var power: VotingPower { 1 }
  package static var isPlainText: Bool { false }
  static var tables: [TableLayout] { App.settings.tables }
  package static var name: String { App.settings.name }

  package static func agent(for configuration: NodeConfiguration) -> (any NodeAgent)? { nil }

  /// A first state that can execute blocks without a node.
  static func firstState(of genesis: Genesis) throws -> Deployment {
    try Deployment(application(of: genesis), revision: Int(genesis.parameters.revision))
  }

  /// Runs a node until the task is cancelled.
  package static func run(_ configuration: NodeConfiguration, serving http: ServiceConfiguration?)
    async throws
  {
    var configuration = configuration
    configuration.agent = try agent(for: configuration)
    let application = try application(of: configuration.genesis)
    // Buffers are reused under load, but the memory of a burst of frames isn't kept for ever.
    FreedMemory.keep()
    let trimming = Task { try await FreedMemory.giveBackRegularly() }
    defer { trimming.cancel() }
    guard let http else { return try await Node(application, configuration).run() }
    try await NodeService(application, configuration, http, hooks: hooks).run()
  }
}

extension [any NodeApplication.Type] {
  /// The one that a network runs.
  func find(for genesis: Genesis) throws(Diagnostic) -> any NodeApplication.Type {
    guard let application = first(where: { $0.name == genesis.applicationName }) else {
      throw Diagnostic(
        "the network runs the application \(genesis.applicationName.quoted), which this program doesn't have",
        remedy: "run the program that created it")
    }
    return application
  }
}

/// An error with which an application refuses a command. Commands report it as a wrong input.
package protocol ApplicationRefusal: Error {}
