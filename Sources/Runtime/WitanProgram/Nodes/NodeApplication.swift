import Witan
import WitanNode
import WitanService
import WitanText

/// An application that the commands for nodes can run and recover. Its first state follows from the
/// genesis.
package protocol NodeApplication: SendableMetatype {
  associatedtype State: Replicated

  /// Its name in a genesis.
  static var name: String { get }
  /// The voting power of each first member.
  static var power: VotingPower { get }
  static var hooks: ServiceHooks<State> { get }

  /// The first state for a node, whose configuration gets the workers that the application needs.
  static func firstState(for configuration: inout NodeConfiguration) throws -> State

  /// A first state that can execute blocks without a node.
  static func firstState(of genesis: Genesis) throws -> State
}

extension NodeApplication {
  package static var power: VotingPower { 1 }

  /// Runs a node until the task is cancelled.
  package static func run(_ configuration: NodeConfiguration, serving http: ServiceConfiguration?)
    async throws
  {
    var configuration = configuration
    let state = try firstState(for: &configuration)
    // Buffers are reused under load, but the memory of a burst of frames isn't kept for ever.
    FreedMemory.keep()
    let trimming = Task { try await FreedMemory.giveBackRegularly() }
    defer { trimming.cancel() }
    guard let http else { return try await Node(state, configuration).run() }
    try await NodeService(state, configuration, http, hooks: hooks).run()
  }
}

/// An error with which an application refuses a command. Commands report it as a wrong input.
package protocol ApplicationRefusal: Error {}
