/// The time that a client waits before it repeats a message: a multiple of the response time (RFC
/// 6298), doubled with each repetition.
struct ClientPacing: Sendable {
  private let options: ClientSettings
  private var smoothed: Micros?
  private var deviation: Micros = 0
  /// The times that the latest probe and request took, with their repetitions. A probe needs no
  /// agreement, so a quick one says nothing about requests.
  private var latest: (probe: Micros, request: Micros) = (0, 0)

  // The present request or probe.
  private(set) var sentAt: Micros = 0
  private var isRepeated = false
  /// The number of successive repetitions without an answer from a new member.
  private var unansweredRepetitions: UInt64 = 0
  /// The voting power that had answered at the last repetition.
  private var heardBefore: VotingPower = 0

  init(_ options: ClientSettings) { self.options = options }

  /// The next request or probe is a new one.
  mutating func begin() {
    isRepeated = false
    unansweredRepetitions = 0
  }

  /// Returns the time to wait for answers. `heard` is the voting power that has answered so far.
  ///
  /// Unless replies are due, the message most likely waits in the members' queues. A copy would make
  /// those longer, until every message is repeated. So the client then waits twice as long as the
  /// latest message took, or as long again as this one has taken so far.
  mutating func recordSent(isProbe: Bool, heard: VotingPower, areRepliesDue: Bool, at now: Micros)
    -> Micros
  {
    if !isRepeated { sentAt = now }
    heardBefore = heard
    guard !areRepliesDue else { return waitAfterLoss }
    let usual = isProbe ? latest.probe : max(latest.probe, latest.request)
    // Members may keep a request for their longest wait before they refuse it.
    let least = isProbe ? AdmissionLimits.longestWait : AdmissionLimits.leastTimeLeft
    let patience = max(least, usual * 2, now - sentAt)
    return max(waitAfterLoss, min(patience, Micros(options.maximumTimeout)))
  }

  /// The time to wait once there is a sign that a message or its answer was lost.
  var waitAfterLoss: Micros { wait(after: unansweredRepetitions) }

  mutating func recordTimeout(heard: VotingPower) {
    isRepeated = true
    // While new members answer, the network works and the other messages were lost: waiting
    // longer wouldn't help. Each member answers for the first time only once, so that Byzantine
    // members can't make a client send faster.
    unansweredRepetitions = heard > heardBefore ? 0 : unansweredRepetitions + 1
  }

  /// A repeated message doesn't enter the response time, because it is unknown which copy was
  /// answered.
  mutating func recordAnswered(isProbe: Bool, at now: Micros) {
    let time = now - sentAt
    if isProbe { latest.probe = time } else { latest.request = time }
    if !isRepeated { record(time) }
  }

  private mutating func record(_ sample: Micros) {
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
  func wait(after repetitions: UInt64) -> Micros {
    let base =
      smoothed.map { max(Micros(options.minimumTimeout), $0 * 2 + deviation * 4) }
      ?? Micros(options.timeout)
    return min(Micros(options.maximumTimeout), base * (1 << min(repetitions, 20)))
  }
}
