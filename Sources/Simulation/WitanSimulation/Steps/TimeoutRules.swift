import Witan

/// The limits of a machine's time-outs, from the delays that the simulator has caused since the
/// machine started. Faulty members add nothing to them.
struct TimeoutRules: Sendable {
  /// The longest round trip to a correct peer, and the longest write or check, with its wait.
  private var longestRoundTrip: Micros = 0
  private var longestTask: Micros = 0
  private var taskStarts: [UInt32: Micros] = [:]
  /// The number of views that the machine has left before their turns ended.
  var suspicions: UInt64 = 0

  mutating func add(roundTrip: Micros) {
    longestRoundTrip = max(longestRoundTrip, roundTrip)
  }

  /// A correct peer's answer is checked, after it has waited in the inbox.
  mutating func add(roundTripUntilCheck roundTrip: Micros) {
    longestTask = max(longestTask, roundTrip - longestRoundTrip)
  }

  mutating func begin(task: UInt32, at uptime: Micros) { taskStarts[task] = uptime }

  mutating func end(task: UInt32, at uptime: Micros) {
    longestTask = max(longestTask, uptime - (taskStarts.removeValue(forKey: task) ?? uptime))
  }

  /// The rule that a replica breaks, or nil.
  func fault(of replica: borrowing Replica) -> String? {
    if replica.backoff > suspicions {
      return "its time-out has doubled \(replica.backoff) times in \(suspicions) failed views"
    }
    if replica.turn > max(Micros(replica.parameters.viewTimeout) * 4, replica.viewTimeout * 2) {
      return "its turns last \(replica.turn)"
    }
    return allows(replica)
      ? nil
      : "its time-out is \(replica.viewTimeout), although no round trip took more than \(longestRoundTrip)"
  }

  /// Eight round trips, each with a write and a check: see `Documentation/Reference/Consensus.md`.
  private func allows(_ replica: borrowing Replica) -> Bool {
    let factor = UInt64(1) << min(replica.backoff, 40)
    let measured =
      Micros(replica.parameters.minimumViewTimeout)
      + (longestRoundTrip + longestTask * 2 + .milliseconds(1)) * 8
    let initial = min(
      Micros(replica.parameters.viewTimeout) * factor, Micros(replica.parameters.maximumViewTimeout)
    )
    return replica.viewTimeout <= measured * factor || replica.viewTimeout == initial
  }
}
