import CWitanSystem
import Synchronization
import Witan
import WitanClient

/// Ctrl-C for commands that sum up before they end. It ends all other commands at once, and so does
/// a second one.
enum Interrupt {
  /// The time of the first signal in nanoseconds; zero if there was none.
  private static let arrival = Atomic<UInt64>(0)

  private static var hasArrived: Bool { arrival.load(ordering: .relaxed) > 0 }

  private static let handler: Void = {
    _ = hasArrived
    witan_catch_interrupt { _ in Interrupt.receive() }
  }()

  private static func receive() {
    let now = Stopwatch.wall.nanoseconds
    let (isFirst, first) = arrival.compareExchange(expected: 0, desired: now, ordering: .relaxed)
    // `timeout` sends the signal twice: to the process, and to its group.
    if !isFirst, now > first + 300_000_000 { witan_end_by_interrupt() }
  }

  /// Whether the signal has arrived. It is caught from the first call on.
  static func poll() -> Bool {
    handler
    return hasArrived
  }

  /// Ends the process by the signal if it was caught, so that a calling script stops as well.
  static func pass(on errors: any TextSink) {
    guard hasArrived else { return }
    errors.write("witan: interrupted; the results are incomplete\n")
    errors.flush()
    witan_end_by_interrupt()
  }
}
