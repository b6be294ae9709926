import Witan
import WitanDraw

/// The first state of an application, and the behaviour of its clients.
package protocol Workload: Sendable {
  /// The genesis, and the application in its first state.
  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, any Replicated)
  /// The earlier program that machines run until the application is installed, if there is one.
  func predecessor(of application: any Replicated) -> (any Replicated)?

  /// Sends a client's next request or read, with the tag `run.asked`.
  func ask(_ client: Int, in run: inout Run)
  /// Operations that a cluster at rest must execute.
  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]]
  /// A query that a cluster at rest must answer with a proof; nil if there is none.
  func question(by client: Int, in run: Run) -> [UInt8]?
  var hasClaims: Bool { get }
  /// Whether scenarios may rely on the operations of the store or the ledger.
  var isBuiltIn: Bool { get }
  /// The keys of the first clients, if the application knows them.
  var clientKeys: [Ed25519.SecretKey] { get }
  func claimCount(of requests: [Request]) -> Int
  func hasPaidClaim(in run: Run) throws -> Bool
}

extension Workload {
  package func predecessor(of application: any Replicated) -> (any Replicated)? { nil }
  package var hasClaims: Bool { false }
  package var isBuiltIn: Bool { true }
  package var clientKeys: [Ed25519.SecretKey] { [] }

  package func claimCount(of requests: [Request]) -> Int { 0 }

  package func hasPaidClaim(in run: Run) -> Bool { false }
}

extension Cluster.Configuration {
  package func genesis(of application: some Replicated, members: [Member]) throws -> Genesis {
    try Genesis(
      name: "simulation", members: members, parameters: parameters,
      applicationName: application.applicationName, applicationRoot: application.root,
      administrators: administrators)
  }
}

/// Clients that only submit operations.
struct OperationWorkload: Workload {
  let isBuiltIn = false
  let application: any Replicated
  /// The operation with a number.
  let operation: @Sendable (UInt64, inout Draw) -> [UInt8]?

  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, any Replicated) {
    (try configuration.genesis(of: application, members: members), application)
  }

  func ask(_ client: Int, in run: inout Run) {
    let count = UInt64(max(1, run.load.operations))
    let first = (run.asked - 1) * count
    let operations = (first..<first + count).compactMap { operation($0, &run.draw) }
    guard !operations.isEmpty else { return }
    run.cluster.ask(client, .submit(tag: run.asked, operations: operations))
  }

  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    let number = UInt64(client) << 8 | UInt64(attempt)
    var draw = run.draw.split("service", number)
    return operation(number, &draw).map { [$0] } ?? []
  }

  func question(by client: Int, in run: Run) -> [UInt8]? { nil }
}
