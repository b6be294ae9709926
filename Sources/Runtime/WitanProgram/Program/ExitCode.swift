/// The exit code of a command.
package enum ExitCode: Int32, CaseIterable, Sendable {
  case success = 0
  /// The examined thing is invalid: a refuted claim, an invalid block, a missed goal.
  case bad = 1
  /// A usage error, or malformed input.
  case usage = 2
  /// Safety was violated.
  case safety = 3
  /// Liveness was violated.
  case liveness = 4
  /// A failure of the environment: a full disk, a missing library.
  case environment = 5
  /// Nothing wrong was found, but the sources don't suffice to answer the question.
  case unanswered = 6

  /// The code of a run. Safety takes precedence over liveness, and that over the limits on
  /// resources.
  package init(isSafe: Bool, isLive: Bool, isBounded: Bool = true) {
    self = !isSafe ? .safety : !isLive ? .liveness : isBounded ? .success : .bad
  }
}
