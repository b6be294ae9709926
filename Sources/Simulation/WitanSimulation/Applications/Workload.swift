import Witan
import WitanDraw
import WitanEvents

/// Defines an application's initial state, and the calls that its simulated clients make.
package protocol Workload: Sendable {
  /// Creates the genesis, and the application's latest program in its initial state. The machines
  /// start with the revision of the program that the genesis names.
  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, Deployment)
  /// A client's next call, or nil if there is none. The call will get the tag `run.asked`.
  func nextCall(of client: Int, in run: inout Run) -> ClientCall?
  /// The operations of a write with which the final phase checks liveness. A repaired cluster must
  /// be able to execute them.
  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]]
  /// Rows for which a repaired cluster must be able to give the client a Merkle proof, in the final
  /// phase of a run. Nil if the application has none.
  func publicRows(of client: Int, in run: Run) -> RowRange?

  /// Whether the application is one of Witan's own. Campaigns generate shorter and smaller
  /// scenarios for other applications.
  var isBuiltIn: Bool { get }
  /// The secret keys to give to the first clients, if the application needs particular ones.
  var clientKeys: [Ed25519.SecretKey] { get }
  /// Decides a claim, as the solver on a simulated machine does.
  func ruling(on claim: any Provable, by solver: SolverKind) -> Ruling
  /// Operations that make a block invalid, for a Byzantine leader to propose. `number` selects the
  /// way in which they are invalid.
  func invalidOperations(_ number: UInt64, _ context: AdversaryContext) -> [[UInt8]]

  /// Called with the run's observations, so that the workload can react as a program on a node
  /// would.
  func observe(_ observation: Observation, in run: inout Run)
  /// Adds the application's own events for the block that a host has just executed.
  func record(
    _ host: Host, after execution: Execution, by node: NodeID, in recorder: inout ReplicaRecorder)
  func claimCount(of requests: [Request]) -> Int
  /// The milestones (noteworthy situations, counted to measure test coverage) that the run has
  /// reached and that only the application can recognise.
  func milestones(in run: Run) throws -> [Milestone]
}

extension Workload {
  package var isBuiltIn: Bool { true }
  package var clientKeys: [Ed25519.SecretKey] { [] }
  package func ruling(on claim: any Provable, by solver: SolverKind) -> Ruling {
    claim.solveInThisProcess()
  }

  package func invalidOperations(_ number: UInt64, _ context: AdversaryContext) -> [[UInt8]] {
    let command: KeyValueStore.Command =
      context.hasClaims && !number.isMultiple(of: 2) ? .refutable : .impossible
    return [command.bytes]
  }

  package func observe(_ observation: Observation, in run: inout Run) {}
  package func record(
    _ host: Host, after execution: Execution, by node: NodeID, in recorder: inout ReplicaRecorder
  ) {}
  package func claimCount(of requests: [Request]) -> Int { 0 }
  package func milestones(in run: Run) -> [Milestone] { [] }
}

extension Cluster.Configuration {
  package func genesis(of application: Deployment, members: [Member]) throws -> Genesis {
    var parameters = parameters
    parameters.revision = UInt32(clamping: application.revision)
    return try Genesis(
      name: "simulation", members: members, parameters: parameters,
      applicationName: application.settings.name, applicationRoot: application.root,
      timestamp: Timestamp(origin.time), administrators: administratorKeys,
      followers: firstFollowers)
  }
}

/// The workload for a user's application, whose clients submit commands but never read.
struct CommandWorkload<App: ReplicatedApplication>: Workload {
  let isBuiltIn = false
  let application: App
  /// Generates the command with a given serial number, or nil to send nothing.
  let command: @Sendable (UInt64, inout Draw) -> App.Command?

  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, Deployment) {
    let first = try Deployment(application)
    return (try configuration.genesis(of: first, members: members), first)
  }

  func nextCall(of client: Int, in run: inout Run) -> ClientCall? {
    let count = UInt64(max(1, run.load.operations))
    let first = (run.asked - 1) * count
    let commands = (first..<first + count).compactMap { command($0, &run.draw) }
    return commands.isEmpty ? nil : try? .submit(commands)
  }

  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    let number = UInt64(client) << 8 | UInt64(attempt)
    var draw = run.draw.split("service", number)
    return command(number, &draw).flatMap { try? [CBOR.encode($0)] } ?? []
  }

  func publicRows(of client: Int, in run: Run) -> RowRange? { nil }
}
