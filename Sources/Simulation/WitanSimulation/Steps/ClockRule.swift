import Witan

/// The time of a block may be only a little ahead of what some machine's clock has shown.
struct ClockRule: Sendable {
  private var clocks: [LocalClock] = []
  /// The time of the genesis, or the latest that a clock has shown before it was set.
  private var latestShown: Timestamp

  init(_ genesis: Genesis) { latestShown = genesis.timestamp }

  mutating func add(_ clock: LocalClock) { clocks.append(clock) }

  mutating func set(_ clock: LocalClock, of machine: Int, at now: Micros) {
    latestShown = max(latestShown, clocks[machine].timeOfDay(at: now))
    clocks[machine] = clock
  }

  func allows(_ time: Timestamp, within tolerance: Duration, at now: Micros) -> Bool {
    time <= latestShown + tolerance || clocks.contains { time <= $0.timeOfDay(at: now) + tolerance }
  }
}
