/// One reading of a machine's two clocks: the monotonic uptime, and the time of day.
@_documentation(visibility: internal)
public struct Moment: Hashable, Sendable {
  package var uptime: Micros
  /// The time of day, for the timestamps of blocks.
  public var timeOfDay: Timestamp

  /// `uptime` is the time since any fixed instant, by a monotonic clock. Timeouts use it.
  public init(uptime: Duration, timeOfDay: Timestamp) {
    self.init(Micros(uptime), timeOfDay: timeOfDay)
  }

  package init(_ uptime: Micros, timeOfDay: Timestamp) {
    self.uptime = uptime
    self.timeOfDay = timeOfDay
  }
}
