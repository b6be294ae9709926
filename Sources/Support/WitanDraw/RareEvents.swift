/// A sequence of independent events with a small probability. The distance to the next one is drawn
/// at once, which is cheaper than a draw for each event.
///
/// ```swift
/// var losses = RareEvents(probability: 0.001, draw: draw.split("loss"))
/// for message in messages where !losses.happens() { … }
/// ```
public struct RareEvents: Sendable {
  private let mean: Double
  private var draw: Draw
  @usableFromInline var left: UInt64

  public init(probability: Double, draw: Draw) {
    self.draw = draw
    // The number of failures before a success is the integer part of an exponential sample with
    // mean −1 / ln(1 − p).
    if probability >= 1 {
      mean = 0
    } else if probability >= 0x1p-30 {
      mean = -1 / Logarithm.of(1 - probability)
    } else {
      // 1 − p would lose the probability to rounding. This is off by one half, of a billion or
      // more.
      mean = probability > 0 ? 1 / probability : .infinity
    }
    left = 0
    skip()
  }

  /// Whether the event happens in the next trial.
  @inlinable
  public mutating func happens() -> Bool {
    guard left == 0 else {
      left -= 1
      return false
    }
    skip()
    return true
  }

  /// Skips a number of trials if the event happens in none of them. Otherwise returns false and
  /// skips nothing.
  @inlinable
  public mutating func spare(_ count: Int) -> Bool {
    guard UInt64(count) <= left else { return false }
    left -= UInt64(count)
    return true
  }

  @usableFromInline
  mutating func skip() {
    guard mean < .infinity else {
      left = .max
      return
    }
    // The smallest samples may be rounded to just below 0.
    let count = max(0, mean * StandardExponential.quantile(draw.next()))
    left = count < 0x1p63 ? UInt64(count) : .max
  }
}
