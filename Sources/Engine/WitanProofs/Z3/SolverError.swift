/// An error from the solver.
public enum SolverError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The text for the solver contains a sort error or an unknown name. `line` is the line of the
  /// error in the script, if that is known.
  case illFormed(String, line: Int?)
  /// The solver ran out of memory.
  case outOfMemory
  /// Any other error.
  case failed(String)

  public var description: String {
    switch self {
    case .illFormed(let message, let line?): "line \(line): \(message)"
    case .illFormed(let message, nil): message
    case .outOfMemory: "the solver ran out of memory"
    case .failed(let message): "the solver failed: \(message)"
    }
  }
}
