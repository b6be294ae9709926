/// A distribution of non-negative integers, such as delays or sizes, in the caller's unit.
///
/// A sample is computed from one 64-bit word with basic arithmetic only, so it is the same on every
/// machine. Apart from rounding in the last bit, samples grow with the word: the smallest choice
/// gives the smallest number.
public enum Distribution: Hashable, Sendable {
  case fixed(UInt64)
  /// Any number from `low` to `high`, both included. Swapped bounds are accepted.
  case uniform(low: UInt64, high: UInt64)
  /// Negative samples become 0.
  case normal(mean: UInt64, deviation: UInt64)
  case exponential(mean: UInt64)
  /// `sigma` is the standard deviation of the logarithm. If it isn't positive, all samples are the
  /// median.
  case lognormal(median: UInt64, sigma: Double)

  /// The sample for a uniformly distributed word, at most `UInt64.max`.
  public func sample(_ word: UInt64) -> UInt64 {
    switch self {
    case .fixed(let number):
      return number
    case .uniform(let low, let high):
      let (low, high) = low <= high ? (low, high) : (high, low)
      let (outcomes, isAll) = (high - low).addingReportingOverflow(1)
      // The bias is at most 2⁻⁶⁴; rejecting samples would take a second word.
      return isAll ? word : low + word.multipliedFullWidth(by: outcomes).high
    case .normal(let mean, let deviation):
      return Self.rounded(Double(mean) + Double(deviation) * StandardNormal.quantile(word))
    case .exponential(let mean):
      return Self.rounded(Double(mean) * StandardExponential.quantile(word))
    case .lognormal(let median, let sigma):
      guard sigma > 0 else { return median }
      // Larger values of sigma change nothing, and infinity times 0 would be NaN.
      let exponent = min(sigma, 0x1p20) * StandardNormal.quantile(word)
      return Self.rounded(Double(median) * Exponential.power(exponent))
    }
  }

  /// Rounds to the nearest integer that fits.
  private static func rounded(_ number: Double) -> UInt64 {
    guard number > 0 else { return 0 }
    return number + 0.5 < 0x1p64 ? UInt64(number + 0.5) : .max
  }
}

extension Distribution: CustomStringConvertible {
  /// The shape and its parameters without units: `normal:50,20`.
  public var description: String {
    switch self {
    case .fixed(let number): "fixed:\(number)"
    case .uniform(let low, let high): "uniform:\(low)..\(high)"
    case .normal(let mean, let deviation): "normal:\(mean),\(deviation)"
    case .exponential(let mean): "exponential:\(mean)"
    case .lognormal(let median, let sigma): "lognormal:\(median),\(sigma)"
    }
  }
}

extension Draw {
  /// Draws a number. Each distribution takes one word, so replacing one doesn't shift later draws.
  public mutating func sample(_ distribution: Distribution) -> UInt64 {
    distribution.sample(next())
  }
}
