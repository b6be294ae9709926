/// A count of microseconds whose arithmetic never traps: the unit of the engine's timers, and of
/// the simulator's virtual time. Applications, clients and nodes use `Duration` and ``Timestamp``.
@frozen
public struct Micros: TypedNumber {
  public let rawValue: UInt64

  @inlinable
  public init(rawValue: UInt64) { self.rawValue = rawValue }

  /// Converts a duration, rounding down to whole microseconds. A negative duration becomes zero,
  /// and one that is too long becomes the maximum.
  public init(_ duration: Duration) {
    guard duration > .zero, duration < .microseconds(UInt64.max) else {
      rawValue = duration > .zero ? .max : 0
      return
    }
    let (seconds, attoseconds) = duration.components
    rawValue = UInt64(seconds) * 1_000_000 + UInt64(attoseconds / 1_000_000_000_000)
  }

  /// The time since 1970.
  public init(_ time: Timestamp) { rawValue = time.rawValue }

  @inlinable
  public static func milliseconds(_ count: UInt64) -> Micros {
    Micros(count.multipliedClamped(by: 1_000))
  }

  @inlinable
  public static func seconds(_ count: UInt64) -> Micros {
    Micros(count.multipliedClamped(by: 1_000_000))
  }

  public static func minutes(_ count: UInt64) -> Micros { .seconds(count) * 60 }
  public static func hours(_ count: UInt64) -> Micros { .seconds(count) * 3_600 }
  public static func days(_ count: UInt64) -> Micros { .seconds(count) * 86_400 }

  /// The sum, or the maximum on overflow.
  @inlinable
  public static func + (a: Self, b: Self) -> Self {
    let (sum, overflow) = a.rawValue.addingReportingOverflow(b.rawValue)
    return Self(overflow ? .max : sum)
  }

  /// The difference, or zero if it would be negative: clocks may go back.
  @inlinable
  public static func - (a: Self, b: Self) -> Self {
    Self(a.rawValue > b.rawValue ? a.rawValue - b.rawValue : 0)
  }

  /// The product, or the maximum on overflow.
  @inlinable
  public static func * (a: Self, factor: UInt64) -> Self {
    Self(a.rawValue.multipliedClamped(by: factor))
  }

  /// The quotient. Division by zero returns the dividend.
  @inlinable
  public static func / (a: Self, divisor: UInt64) -> Self {
    Self(divisor == 0 ? a.rawValue : a.rawValue / divisor)
  }

  /// The value in the largest unit that divides it evenly, for example `250us`, `20ms` or `3s`.
  public var description: String {
    switch rawValue {
    case let count where count >= 1_000_000 && count.isMultiple(of: 1_000_000):
      "\(count / 1_000_000)s"
    case let count where count >= 1_000 && count.isMultiple(of: 1_000): "\(count / 1_000)ms"
    default: "\(rawValue)us"
    }
  }
}

extension UInt64 {
  /// The product, or the maximum on overflow.
  @inlinable
  func multipliedClamped(by factor: UInt64) -> UInt64 {
    let (product, overflow) = multipliedReportingOverflow(by: factor)
    return overflow ? .max : product
  }
}

extension Duration {
  public init(_ span: Micros) { self = .microseconds(span.rawValue) }
}

extension Timestamp {
  public init(_ since1970: Micros) { self.init(rawValue: since1970.rawValue) }
}
