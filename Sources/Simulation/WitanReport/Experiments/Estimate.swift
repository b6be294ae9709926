import WitanEvents

/// The mean of a few runs with its 95 % confidence interval.
package struct Estimate: Hashable, Sendable {
  package let mean: Double
  /// The standard deviation of a single run.
  package let deviation: Double
  /// Half the width of the confidence interval; nil for a single run.
  package let margin: Double?

  /// Nil without values. The values must be independent.
  package init?(_ values: [Double]) {
    guard !values.isEmpty else { return nil }
    // The sum of equal values is rounded, and would have a deviation.
    let isConstant = values.allSatisfy { $0 == values[0] }
    let mean = isConstant ? values[0] : values.reduce(0, +) / Double(values.count)
    self.mean = mean
    guard values.count > 1 else {
      deviation = 0
      margin = nil
      return
    }
    let squares = values.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
    deviation = (squares / Double(values.count - 1)).squareRoot()
    margin = Self.student(values.count - 1) * deviation / Double(values.count).squareRoot()
  }

  /// The confidence interval; only the mean for a single run.
  package var range: ClosedRange<Double> { mean - (margin ?? 0)...mean + (margin ?? 0) }

  /// The 97.5 % quantile of Student's distribution.
  static func student(_ freedom: Int) -> Double {
    let table = [
      12.7062, 4.3027, 3.1824, 2.7764, 2.5706, 2.4469, 2.3646, 2.3060, 2.2622, 2.2281, 2.2010,
      2.1788,
      2.1604, 2.1448, 2.1314, 2.1199, 2.1098, 2.1009, 2.0930, 2.0860,
    ]
    guard freedom > table.count else { return table[max(freedom, 1) - 1] }
    // For more degrees of freedom, the first terms of the Cornish–Fisher expansion are exact to
    // three digits.
    let z = 1.959964
    let n = Double(freedom)
    let cube = z * z * z
    return z + (cube + z) / (4 * n) + (5 * cube * z * z + 16 * cube + 3 * z) / (96 * n * n)
  }
}

extension Figure {
  /// The mean with its margin, or with its interval if the margin exceeds the possible values.
  package func text(_ estimate: Estimate?, isDifference: Bool = false) -> String {
    guard let estimate, let margin = estimate.margin, margin > 1e-9 else {
      return text(estimate?.mean)
    }
    let range = possible(estimate.range, isDifference: isDifference)
    return range == estimate.range
      ? "\(text(estimate.mean)) ± \(text(margin))"
      : "\(text(estimate.mean)) (\(text(range.lowerBound)) to \(text(range.upperBound)))"
  }

  /// Clamps an interval to possible values: only gains and differences are negative, and no share
  /// is above 1.
  func possible(_ range: ClosedRange<Double>, isDifference: Bool = false) -> ClosedRange<Double> {
    let most = unit == .share ? 1 : Double.greatestFiniteMagnitude
    return range.clamped(to: (isDifference || unit == .gain ? -most : 0)...most)
  }
}
