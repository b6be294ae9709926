import Witan

/// Stands between a node and its application, and may delay the application's responses: for
/// example until a claim is judged on another thread. Votes and timers continue meanwhile.
///
/// It is used on the replica's thread only, and must return quickly.
public protocol NodeResponder {
  /// Passes a question to the application, and returns its response.
  typealias Respond = (Question) -> Response?

  /// The response to a question; nil if it needs none, or has none yet.
  mutating func respond(to question: Question, _ application: Respond) -> Response?

  /// The delayed responses that have become available. Called after each `wake`.
  mutating func resume(_ application: Respond) -> [Response]

  /// The solvers with which it can judge claims; by default nil, for none that matters.
  var solvers: [SolverVersion]? { get }

  /// The reason why it can't judge claims at present; by default nil.
  var problem: String? { get }

  /// Names the network's solver, before the first question and after each change.
  mutating func use(_ solver: SolverVersion)

  /// Reports the replica's work at a time of day.
  mutating func observe(_ activity: NodeActivity, at now: Micros)

  /// The operations of a request that the node sends with its own key; by default none. Called four times a
  /// second with the latest state. A request may be lost, or replaced by the next one.
  mutating func nextRequest(to application: some Replicated, at now: Micros) -> [[UInt8]]
}

/// The work of a replica that a ``NodeResponder`` can act on.
public enum NodeActivity {
  /// Another replica's statement, with a valid signature.
  case received(SignedStatement)
  case found(Evidence)
  /// A block, and the application in the state after it.
  case executed(Execution, any Replicated)
}

extension NodeResponder {
  public var solvers: [SolverVersion]? { nil }
  public var problem: String? { nil }
  public mutating func use(_ solver: SolverVersion) {}
  public mutating func observe(_ activity: NodeActivity, at now: Micros) {}
  public mutating func nextRequest(to application: some Replicated, at now: Micros) -> [[UInt8]] {
    []
  }
}

/// Claims that worker processes judge. `WitanNodeProofs` adds the conformance, so that other nodes need no Z3.
package protocol JudgedByWorkers {
  static func addWorkers(to configuration: inout NodeConfiguration) throws(Diagnostic)
}

extension Deployment {
  /// A node never runs a solver on hostile claims in its own process.
  func addWorkers(to configuration: inout NodeConfiguration) throws(Diagnostic) {
    guard App.Obligation.self != Never.self else { return }
    guard let claim = App.Obligation.self as? any JudgedByWorkers.Type,
      configuration.responder == nil
    else {
      throw Diagnostic(
        "the application has claims, and the node can't judge them",
        remedy: "depend on the product WitanProofs, and set no responder")
    }
    try claim.addWorkers(to: &configuration)
  }
}
