import Witan

/// A machine's clocks, which may run fast or slow. Timers use the monotonic clock; the time of day
/// can also be set.
package struct LocalClock: Equatable, Sendable {
  /// The deviation of its speed, in millionths.
  package private(set) var drift: Int64 = 0
  /// The offset of the time of day, in microseconds.
  package private(set) var offset: Int64 = 0
  private var since: Micros = 0
  private var base: UInt64 = 0

  /// The maximum drift: half the speed.
  package static let driftLimit: Int64 = 500_000

  /// A correct clock.
  package init(from first: Micros = 0) { base = first.rawValue }

  /// The monotonic clock at a virtual time.
  package func monotonic(at now: Micros) -> Micros {
    guard drift != 0 || base != since.rawValue else { return now }
    return Micros(base) + Self.scaled(now - since, by: 1_000_000 + drift, of: 1_000_000)
  }

  /// The time of day at a virtual time.
  package func timeOfDay(at now: Micros) -> Timestamp {
    let steady = monotonic(at: now)
    return Timestamp(
      offset >= 0 ? steady + Micros(UInt64(offset)) : steady - Micros(offset.magnitude))
  }

  /// Both clocks at a virtual time.
  func moment(at now: Micros) -> Moment {
    Moment(monotonic(at: now), timeOfDay: timeOfDay(at: now))
  }

  /// The virtual duration of a span on this clock. It is rounded up: on a fast clock a timer of one
  /// microsecond would otherwise fire again and again at the same virtual time.
  package func span(_ local: Micros) -> Micros {
    guard drift != 0, local > 0 else { return local }
    return Self.scaled(local - 1, by: 1_000_000, of: 1_000_000 + drift) + 1
  }

  package mutating func set(drift: Int64, at now: Micros) {
    base = monotonic(at: now).rawValue
    since = now
    self.drift = min(max(drift, -Self.driftLimit), Self.driftLimit)
  }

  /// The step that takes the time of day to a value. A clock that was set back far enough shows
  /// zero, and so hides its error.
  func step(to time: Micros, at now: Micros) -> Int64 {
    Int64(bitPattern: time.rawValue &- monotonic(at: now).rawValue) &- offset
  }

  package mutating func step(by micros: Int64) {
    offset = offset.addingReportingOverflow(micros).partialValue
  }

  private static func scaled(_ span: Micros, by factor: Int64, of unit: Int64) -> Micros {
    let product = span.rawValue.multipliedFullWidth(by: UInt64(factor))
    guard product.high < UInt64(unit) else { return Micros(.max) }
    return Micros(UInt64(unit).dividingFullWidth(product).quotient)
  }
}
