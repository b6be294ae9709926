/// Detects cases that don't end.
struct Watchdog {
  private struct Sighting {
    let attempt: Attempt
    let processorTime: Duration
    let queueingTime: Duration
    let time = ContinuousClock.now
  }

  private let limit: Duration
  private var sightings: [Int: Sighting] = [:]

  /// A case may wait this many times as long as it may compute.
  static let waitingFactor = 10

  /// - Parameter limit: The processor time of a case.
  init(limit: Duration) { self.limit = limit }

  /// A case beyond the limit. Call it regularly with the same threads.
  mutating func hanging(among threads: [CaseThread]) -> Attempt? {
    for (index, thread) in threads.enumerated() where thread.trap == nil {
      guard let attempt = thread.current else { continue }
      guard let first = sightings[index], first.attempt === attempt else {
        sightings[index] = Sighting(
          attempt: attempt, processorTime: thread.processorTime, queueingTime: thread.queueingTime)
        continue
      }
      // On a busy machine, most of the time passes in the queue for a processor.
      let time = .now - first.time - (thread.queueingTime - first.queueingTime)
      if thread.processorTime - first.processorTime > limit
        || time > limit * Self.waitingFactor
      {
        return attempt
      }
    }
    return nil
  }
}
