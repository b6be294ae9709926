import Glibc
import Synchronization

/// Ctrl-C for commands that sum up before they end. It ends all other commands at once, and so does
/// a second one.
enum Interrupt {
  private static let hasArrived = Atomic(false)

  private static let handler: Void = {
    _ = hasArrived.load(ordering: .relaxed)
    let previous = signal(SIGINT) { _ in
      Interrupt.hasArrived.store(true, ordering: .relaxed)
      signal(SIGINT, SIG_DFL)
    }
    // A shell starts background jobs with the signal ignored.
    if previous != nil { signal(SIGINT, previous) }
  }()

  /// Whether the signal has arrived. It is caught from the first call on.
  static func poll() -> Bool {
    handler
    return hasArrived.load(ordering: .relaxed)
  }

  /// Ends the process by the signal if it was caught, so that a calling script stops as well.
  static func pass(on errors: any TextSink) {
    guard hasArrived.load(ordering: .relaxed) else { return }
    errors.write("witan: interrupted; the results are incomplete\n")
    errors.flush()
    raise(SIGINT)
  }
}
