/// A claim that a node has to check for its host.
@_documentation(visibility: internal)
public struct SolverJob: Sendable {
  enum Attempt: Sendable {
    /// A first attempt with a short time limit. If it reaches that, the claim gets a second one.
    case short
    case second
    /// A first attempt with the claim's whole time limit.
    case only
  }

  /// The time limit of a short attempt. Most claims need a few milliseconds.
  package static let shortTime = Micros.milliseconds(100)
  /// The fewest workers of a node: one for short attempts, and one for the others.
  package static let fewestWorkers = 2

  public let claim: any Provable
  let attempt: Attempt
  let digest: Digest
  /// The request or block that waits for the ruling.
  let subject: Digest?
  /// The senders that are charged for the solver's time.
  let senders: [Sender]
  var began: Micros = 0

  package var isShort: Bool { attempt == .short }

  /// The processor time after which the node stops the solver, and reports `.rejected(.timedOut)`.
  public var timeLimit: Duration { Duration(isShort ? Self.shortTime : claim.timeLimit) }

  /// The processor time that a node allows for a claim. Some steps of a solver never end, so the
  /// budget alone is no limit. This is several times the longest time measured for a budget.
  static func timeLimit(forBudget budget: UInt32) -> Micros {
    .seconds(1 + UInt64(budget) / 500_000)
  }

  /// Returns the event that reports the ruling to the host.
  public func finished(with ruling: Ruling) -> HostEvent { .solved(self, ruling) }
}

extension Provable {
  package var timeLimit: Micros { SolverJob.timeLimit(forBudget: budget) }
}
