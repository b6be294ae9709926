/// The time that a client waits before it repeats a message: a multiple of the response time (RFC
/// 6298), doubled with each repetition.
struct ClientPacing: Sendable {
  private let options: ClientSettings
  private var smoothed: Micros?
  private var deviation: Micros = 0
  /// The number of successive requests that took longer than their time-out. Each doubles that of
  /// the next request (Karn's algorithm). Otherwise, once the network has become slower than the
  /// time-out, every request would be repeated and none measured. Probes and reads need no
  /// agreement, and don't count.
  private var backoff: UInt64 = 0

  // The present request or probe.
  private(set) var sentAt: Micros = 0
  private var isRepeated = false
  /// The number of successive repetitions without an answer from a new member.
  private var unansweredRepetitions: UInt64 = 0
  /// The voting power that had answered at the last repetition.
  private var heardBefore: VotingPower = 0
  /// Whether the first time-out passed before a correct member was known to have answered.
  private var wasTooEarly = false

  init(_ options: ClientSettings) { self.options = options }

  /// The next request or probe is a new one.
  mutating func begin() {
    isRepeated = false
    unansweredRepetitions = 0
  }

  /// Returns the time to wait for answers. `heard` is the voting power that has answered so far.
  mutating func recordSent(isProbe: Bool, heard: VotingPower, at now: Micros) -> Micros {
    if !isRepeated { sentAt = now }
    heardBefore = heard
    return wait(after: unansweredRepetitions + (isProbe ? 0 : backoff))
  }

  mutating func recordTimeout(heard: VotingPower, of quorum: Quorum) {
    if !isRepeated { wasTooEarly = !quorum.includesCorrect(heard) }
    isRepeated = true
    // While new members answer, the network works and the other messages were lost: waiting
    // longer wouldn't help. Each member answers for the first time only once, so that Byzantine
    // members can't make a client send faster.
    unansweredRepetitions = heard > heardBefore ? 0 : unansweredRepetitions + 1
  }

  /// A repeated message isn't measured, because it is unknown which copy was answered.
  mutating func recordAnswered(isProbe: Bool, at now: Micros) {
    if !isRepeated { record(now - sentAt) }
    guard !isProbe else { return }
    if !isRepeated {
      backoff = 0
    } else if wasTooEarly {
      backoff += 1
    }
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
