import Witan
import WitanDraw
import WitanEvents

/// The first state of an application, and the behaviour of its clients.
package protocol Workload: Sendable {
  /// The genesis, and the latest program in its first state. Machines begin with the program of the
  /// genesis' revision.
  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, Deployment)
  /// A client's next call, which gets the tag `run.asked`.
  func nextCall(of client: Int, in run: inout Run) -> ClientCall?
  /// Operations that a cluster at rest must execute.
  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]]
  /// Rows that a cluster at rest must prove; nil if there are none.
  func publicRows(of client: Int, in run: Run) -> RowRange?

  /// Whether scenarios may be as long and as large as those of the store.
  var isBuiltIn: Bool { get }
  /// The keys of the first clients, if the application knows them.
  var clientKeys: [Ed25519.SecretKey] { get }
  /// The solver of the machines.
  func ruling(on claim: any Provable, by judge: ClaimJudge) -> Ruling
  /// Operations that make a block invalid, of a kind that depends on the number.
  func invalidOperations(_ number: UInt64, _ context: AdversaryContext) -> [[UInt8]]

  /// Reacts to the run, as an agent on a node would.
  func observe(_ observation: Observation, in run: inout Run)
  /// Adds the application's own events for the block that a host has just executed.
  func record(
    _ host: Host, after execution: Execution, by node: NodeID, in recorder: inout ReplicaRecorder)
  func claimCount(of requests: [Request]) -> Int
  /// The milestones that only the application can recognise.
  func milestones(in run: Run) throws -> [Milestone]
}

extension Workload {
  package var isBuiltIn: Bool { true }
  package var clientKeys: [Ed25519.SecretKey] { [] }
  package func ruling(on claim: any Provable, by judge: ClaimJudge) -> Ruling {
    claim.judgeInThisProcess()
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

/// Clients that only submit commands.
struct CommandWorkload<App: ReplicatedApplication>: Workload {
  let isBuiltIn = false
  let application: App
  /// The command with a number.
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
