/// Computes a client's retransmission timeout: a multiple of the measured response time (RFC
/// 6298), doubled with each repetition.
struct ClientPacing: Sendable {
  private let options: ClientSettings
  private var smoothed: Micros?
  private var deviation: Micros = 0
  /// The times that the latest probe and the latest request took, including their repetitions. They
  /// are kept apart because members answer a probe without consensus, so a quick probe says nothing
  /// about how long requests take.
  private var latest: (probe: Micros, request: Micros) = (0, 0)

  /// The copies that were sent of one request or probe.
  struct Attempts: Sendable {
    /// The time of the first one.
    let sentAt: Micros
    fileprivate var isRepeated = false
    /// The number of successive repetitions without an answer from a new member.
    fileprivate var unansweredRepetitions: UInt64 = 0
    /// The voting power that had answered at the last repetition.
    fileprivate var heardBefore: VotingPower = 0

    init(sentAt: Micros) { self.sentAt = sentAt }

    mutating func recordTimeout(heard: VotingPower) {
      isRepeated = true
      // Reset the back-off if another member has answered since the last repetition: the network
      // works, the other messages were lost, and waiting longer wouldn't help. Only a member's first
      // answer counts, so Byzantine members can't keep the client sending quickly.
      unansweredRepetitions = heard > heardBefore ? 0 : unansweredRepetitions + 1
    }

    /// Records that a copy was sent. `heard` is the voting power that has answered so far.
    mutating func recordSent(heard: VotingPower) { heardBefore = heard }
  }

  init(_ options: ClientSettings) { self.options = options }

  /// The time to wait before repeating a request or probe that was just sent. `areRepliesDue` means
  /// that a correct member has replied, so that missing replies were probably lost.
  ///
  /// Unless replies are due, the message most likely still waits in the members' queues. A copy
  /// would lengthen those queues, until every message is repeated. The client then waits twice as
  /// long as its latest message took, or as long again as this one has taken so far.
  func wait(after attempts: Attempts, isProbe: Bool, areRepliesDue: Bool, at now: Micros) -> Micros
  {
    guard !areRepliesDue else { return waitAfterLoss(in: attempts) }
    let usual = isProbe ? latest.probe : max(latest.probe, latest.request)
    let least = isProbe ? AdmissionLimits.probeRepetition : AdmissionLimits.requestRepetition
    let patience = max(least, usual * 2, now - attempts.sentAt)
    return max(waitAfterLoss(in: attempts), min(patience, Micros(options.maximumTimeout)))
  }

  /// The time to wait once there is a sign that a message or its answer was lost.
  func waitAfterLoss(in attempts: Attempts) -> Micros {
    backoff(after: attempts.unansweredRepetitions)
  }

  /// Records how long a request or probe took. A repeated message doesn't enter the smoothed response
  /// time, because it is unknown which copy was answered (Karn's algorithm).
  mutating func recordResponseTime(of attempts: Attempts, isProbe: Bool, at now: Micros) {
    let time = now - attempts.sentAt
    if isProbe { latest.probe = time } else { latest.request = time }
    if !attempts.isRepeated { recordRoundTrip(time) }
  }

  private mutating func recordRoundTrip(_ sample: Micros) {
    guard let smoothed else {
      self.smoothed = sample
      deviation = sample / 2
      return
    }
    let difference = max(sample, smoothed) - min(sample, smoothed)
    deviation = (deviation * 3 + difference) / 4
    self.smoothed = (smoothed * 7 + sample) / 8
  }

  /// The time to wait after a number of unsuccessful repetitions.
  func backoff(after repetitions: UInt64) -> Micros {
    let base =
      smoothed.map { max(Micros(options.minimumTimeout), $0 * 2 + deviation * 4) }
      ?? Micros(options.timeout)
    return min(Micros(options.maximumTimeout), base * (1 << min(repetitions, 20)))
  }
}
