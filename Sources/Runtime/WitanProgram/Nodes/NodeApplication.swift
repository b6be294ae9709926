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
  /// Whether it has a single table, whose keys and values are text. `client` then needs no table's
  /// name, and no JSON.
  static var isPlainText: Bool { get }

  static func application(of genesis: Genesis) throws -> App

  /// The meaning of the application's data in a genesis, for a founder to check.
  static func founding(of genesis: Genesis) throws -> JSON

  static func agent(for configuration: NodeConfiguration) throws -> (any NodeAgent)?
}

extension NodeApplication {
  package static var power: VotingPower { 1 }
  package static var isPlainText: Bool { false }
  static var tables: [TableLayout] { App.settings.tables }
  package static var name: String { App.settings.name }

  package static func agent(for configuration: NodeConfiguration) -> (any NodeAgent)? { nil }

  package static func founding(of genesis: Genesis) -> JSON { [:] }

  /// A first state that can execute blocks without a node.
  static func firstState(of genesis: Genesis) throws -> Deployment {
    try Deployment(application(of: genesis), revision: Int(genesis.parameters.revision))
  }

  /// Runs a node until the task is cancelled.
  package static func run(
    _ configuration: NodeConfiguration, serving http: ServiceConfiguration?,
    gateway: (address: Address, rate: Int?)? = nil
  ) async throws {
    var configuration = configuration
    configuration.agent = try agent(for: configuration)
    configuration.formerApplication = { try firstState(of: $0) }
    let application = try application(of: configuration.genesis)
    // Buffers are reused under load, but the memory of a burst of frames isn't kept for ever.
    FreedMemory.keep()
    let trimming = Task { try await FreedMemory.giveBackRegularly() }
    defer { trimming.cancel() }
    let service = try http.map { try NodeService(application, configuration, $0, hooks: hooks) }
    let node = try service?.node ?? Node(application, configuration)
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { if let service { try await service.run() } else { try await node.run() } }
      guard let (address, rate) = gateway else { return }
      let gateway =
        rate.map { Gateway(to: node, at: address, rate: $0) } ?? Gateway(to: node, at: address)
      group.addTask { try await gateway.run() }
    }
  }
}

extension [any NodeApplication.Type] {
  /// The one that a network runs.
  func find(for genesis: Genesis) throws(WitanError) -> any NodeApplication.Type {
    guard let application = first(where: { $0.name == genesis.applicationName }) else {
      throw WitanError(
        "the network runs the application \(genesis.applicationName.quoted), which this program doesn't have",
        remedy: "run the program that created it")
    }
    return application
  }
}

/// An error with which an application refuses a command. Commands report it as a wrong input.
package protocol ApplicationRefusal: Error {}
