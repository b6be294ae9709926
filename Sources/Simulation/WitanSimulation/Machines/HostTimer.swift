import Witan

/// The one event that wakes a host when its timer is due.
struct HostTimer: Sendable {
  /// The time on the machine's clock for which it is set.
  private var due: Micros?
  /// The number of its event. Events with earlier numbers are ignored.
  private var number: UInt32 = 0

  var isSet: Bool { due != nil }

  /// Brings the timer forward. An early timer finds nothing to do, and is set again.
  mutating func set(
    for time: Micros, by clock: LocalClock, of machine: Int, on fabric: inout Fabric
  ) {
    if let due, due <= time { return }
    due = time
    number &+= 1
    let span = clock.span(time - clock.monotonic(at: fabric.now))
    fabric.queue.schedule(.timer, node: machine, number: number, at: fabric.now + span)
  }

  func isAwaited(_ event: ScheduledEvent) -> Bool { isSet && event.number == number }

  mutating func cancel() { due = nil }
}
