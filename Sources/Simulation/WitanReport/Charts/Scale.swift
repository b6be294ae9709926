import WitanText

/// A mapping from values to positions on an axis, with its ticks.
///
/// Uses only operations that IEEE 754 rounds in one way, so that charts are equal on all machines.
package struct Scale: Sendable {
  package enum Kind: Hashable, Sendable {
    case linear
    case logarithmic
  }

  package let range: ClosedRange<Double>
  /// Labelled values.
  package private(set) var ticks: [(value: Double, text: String)]
  private let kind: Kind
  private let start: Double
  private let span: Double

  /// A scale for these values. If it is rounded, it ends with a tick on both sides.
  package init(
    _ values: some Sequence<Double>, _ kind: Kind = .linear, as form: NumberForm = .plain,
    isRounded: Bool, ticks count: Int = 5
  ) {
    let finite = values.filter { $0.magnitude < 1e100 }
    var low = finite.min() ?? 0
    var high = finite.max() ?? 1
    if kind == .logarithmic, low > 0, high > low {
      self.kind = .logarithmic
      range = low...high
      ticks = Self.steps(low...high).map { ($0, form.text($0)) }
      start = Self.log2(low)
      span = Self.log2(high) - start
      return
    }
    if low == high { (low, high) = low == 0 ? (0, 1) : (min(low, 0), max(high, 0)) }
    let step = Step(atLeast: (high - low) / Double(max(1, count)))
    // Division isn't exact, so allow a small tolerance.
    let first = low / step.size
    let last = high / step.size
    let from = isRounded ? (first + 1e-9).rounded(.down) : (first - 1e-9).rounded(.up)
    let to = isRounded ? (last - 1e-9).rounded(.up) : (last + 1e-9).rounded(.down)
    ticks = stride(from: from, through: to, by: 1).map { index in
      (step.times(index), form.text(step.times(index), places: step.places))
    }
    range = isRounded ? step.times(from)...step.times(to) : low...high
    self.kind = .linear
    start = range.lowerBound
    span = range.upperBound - range.lowerBound
  }

  func marked(_ numbers: [Double], as form: NumberForm) -> Scale {
    var scale = self
    scale.ticks = numbers.filter(range.contains).map { number in
      // 0.1 instead of 0.100.
      let text = form.text(number)
      let short = number.shortDescription
      return (number, form == .plain && text.hasPrefix(short) ? short : text)
    }
    return scale
  }

  /// A scale for categories.
  package init(names: [String]) {
    range = -0.5...Double(names.count) - 0.5
    ticks = names.enumerated().map { (Double($0), $1) }
    kind = .linear
    start = -0.5
    span = Double(names.count)
  }

  /// The position from 0 to 1.
  package func position(_ value: Double) -> Double {
    let value = min(max(value, range.lowerBound), range.upperBound)
    return ((kind == .linear ? value : Self.log2(value)) - start) / span
  }

  /// The values 1, 2 and 5 times powers of ten in a range.
  private static func steps(_ range: ClosedRange<Double>) -> [Double] {
    var ticks: [Double] = []
    var exponent = Step(atLeast: range.lowerBound).exponent - 1
    while Step(1, exponent).size <= range.upperBound {
      ticks += [1, 2, 5].map { Step($0, exponent).size }.filter(range.contains)
      exponent += 1
    }
    // If there are many, keep only the powers of ten.
    return ticks.count <= 8 ? ticks : ticks.filter { Step(atLeast: $0).mantissa == 1 }
  }

  /// The binary logarithm with an error below 2⁻²⁰. Squaring doubles the logarithm, which gives
  /// the next digit.
  static func log2(_ value: Double) -> Double {
    guard value > 0, value < .infinity else { return 0 }
    var result = Double(value.exponent)
    var digit = 0.5
    var rest = value.significand
    for _ in 0..<20 {
      rest *= rest
      if rest >= 2 {
        rest /= 2
        result += digit
      }
      digit /= 2
    }
    return result
  }
}

/// A tick distance: 1, 2 or 5 times a power of ten.
struct Step: Hashable, Sendable {
  let mantissa: Double
  let exponent: Int

  init(_ mantissa: Double, _ exponent: Int) {
    self.mantissa = mantissa
    self.exponent = exponent
  }

  /// The smallest step that isn't below a positive value.
  init(atLeast value: Double) {
    guard value > 1e-12, value < 1e100 else {
      self.init(1, value > 1 ? 100 : -12)
      return
    }
    var exponent = 0
    while Self.power(exponent) > value { exponent -= 1 }
    while Self.power(exponent + 1) <= value { exponent += 1 }
    for mantissa in [1.0, 2, 5] where Step(mantissa, exponent).size >= value * (1 - 1e-9) {
      self.init(mantissa, exponent)
      return
    }
    self.init(1, exponent + 1)
  }

  var size: Double { times(1) }

  /// The number of decimal digits.
  var places: Int { max(0, -exponent) }

  /// A multiple of the step, rounded once.
  func times(_ count: Double) -> Double {
    exponent < 0
      ? count * mantissa / Self.power(-exponent) : count * mantissa * Self.power(exponent)
  }

  private static func power(_ exponent: Int) -> Double {
    let power = (0..<exponent.magnitude).reduce(1.0) { power, _ in power * 10 }
    return exponent < 0 ? 1 / power : power
  }
}
