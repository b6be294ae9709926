import Witan
import WitanEvents
import WitanText

/// Checks that a machine's timeouts are no longer than is justified by the delays that it has
/// experienced since it started. Delays caused by faulty members don't count, because they must not
/// be able to lengthen a timeout.
struct TimeoutRules: Sendable {
  /// The longest round trip to a correct peer. `longestTask` is the longest time that a write to
  /// the journal or the verification of frames has taken, including the wait for it.
  private var longestRoundTrip: Micros = 0
  private var longestTask: Micros = 0
  private var taskStarts: [UInt32: Micros] = [:]
  /// The longest period in which the machine always had work other than that of its solver.
  private var longestWork: Micros = 0
  private var work: (tasks: Set<UInt32>, began: Micros, ended: Micros) = ([], 0, 0)
  /// The number of times that the machine has suspected a leader and left its view. Each justifies
  /// one doubling of the timeout.
  var suspicions: UInt64 = 0

  mutating func add(roundTrip: Micros) {
    longestRoundTrip = max(longestRoundTrip, roundTrip)
  }

  /// Records a round trip up to the moment at which a correct peer's answer is verified. Any excess
  /// over the longest round trip was spent waiting in the inbox, and counts towards `longestTask`.
  mutating func add(roundTripUntilCheck roundTrip: Micros) {
    longestTask = max(longestTask, roundTrip - longestRoundTrip)
  }

  mutating func begin(task: UInt32, at uptime: Micros) { taskStarts[task] = uptime }

  mutating func beginWork(_ task: UInt32, at uptime: Micros) {
    if work.tasks.isEmpty, uptime > work.ended { work.began = uptime }
    work.tasks.insert(task)
  }

  mutating func end(task: UInt32, at uptime: Micros) {
    if work.tasks.remove(task) != nil {
      work.ended = uptime
      longestWork = max(longestWork, uptime - work.began)
    }
    longestTask = max(longestTask, uptime - (taskStarts.removeValue(forKey: task) ?? uptime))
  }

  /// The rule that a replica breaks, or nil.
  func problem(of replica: borrowing Replica) -> String? {
    if replica.backoff > suspicions {
      return "its timeout has doubled \(replica.backoff) times in \(suspicions) failed views"
    }
    if replica.turn > max(Micros(replica.parameters.viewTimeout) * 4, replica.viewTimeout * 2) {
      return "its turns last \(Human.time(replica.turn))"
    }
    // A leader may need twice as long for its work as this machine, but never waits for a solver.
    if replica.timeoutExtension > longestWork * 2 {
      return
        "it extends its timeout by \(Human.time(replica.timeoutExtension)), although its own work took at most \(Human.time(longestWork))"
    }
    return allows(replica)
      ? nil
      : "its timeout is \(Human.time(replica.viewTimeout)), although no round trip took more than \(Human.time(longestRoundTrip))"
  }

  /// Whether the replica's view timeout is justified. It may be the configured initial value, or
  /// at most the minimum plus eight round trips, each with two of the longest tasks (a write and a
  /// verification). Back-off multiplies both. See `Documentation/Reference/Consensus.md`.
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
