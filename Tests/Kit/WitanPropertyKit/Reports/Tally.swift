/// Statistics about the cases of a property.
struct Tally: Sendable {
  /// The number of cases without discarded ones.
  private(set) var cases = 0
  private(set) var discarded = 0
  /// The number of cases with more choices than the limit.
  private(set) var truncated = 0
  private(set) var labels: [String: Int] = [:]
  private(set) var covers: [String: (share: Double, count: Int)] = [:]
  /// The number of cases by the hash of their choices, among the first `sample` cases.
  private(set) var repeats: [Int: Int] = [:]
  static let sample = 1_000
  private(set) var longest = 0

  mutating func add(_ result: CaseResult) {
    truncated += result.recording.isTruncated ? 1 : 0
    guard !result.isDiscarded else {
      discarded += 1
      return
    }
    cases += 1
    longest = max(longest, result.recording.entries.count)
    if cases <= Self.sample { repeats[result.recording.choices.hashValue, default: 0] += 1 }
    for label in result.log.labels { labels[label, default: 0] += 1 }
    for (name, cover) in result.log.covers {
      let before = covers[name] ?? (cover.share, 0)
      covers[name] = (max(before.share, cover.share), before.count + (cover.isMet ? 1 : 0))
    }
  }

  /// The share of the most frequent case.
  var commonest: Double {
    Double(repeats.values.max() ?? 0) / Double(min(max(cases, 1), Self.sample))
  }

  /// Whether the cases so far fall short of a required share, and chance can still explain that.
  var isUndecided: Bool {
    covers.values.contains { cover in
      Double(cover.count) < cover.share * Double(cases)
        && cover.share <= WilsonInterval(cover.count, of: cases).high
    }
  }

  /// Failures for required shares that are certainly missed.
  func missed(ofAll isExhaustive: Bool) -> [PropertyError] {
    covers.sorted { $0.key < $1.key }.compactMap { name, cover in
      let interval = WilsonInterval(cover.count, of: cases)
      let share = isExhaustive ? Double(cover.count) / Double(max(cases, 1)) : interval.high
      guard share < cover.share else { return nil }
      let message =
        "only \(cover.count) of \(cases) cases are \"\(name)\"; \(percent(cover.share)) are required"
      return PropertyError(kind: .coverage, identity: name, message: message)
    }
  }

  /// The report's lines with bars, the largest share first.
  var lines: [String] {
    var lines = labels.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { name, count in
      "\(bar(Double(count) / Double(max(cases, 1)))) \(name)"
    }
    for (name, cover) in covers.sorted(by: { $0.key < $1.key }) {
      let share = Double(cover.count) / Double(max(cases, 1))
      lines.append("\(bar(share)) \(name) (at least \(percent(cover.share)) required)")
    }
    return lines
  }

  private func bar(_ share: Double) -> String {
    let length = min(20, Int((share * 20).rounded()))
    let bar = String(repeating: "█", count: length) + String(repeating: "·", count: 20 - length)
    let number = percent(share)
    return bar + String(repeating: " ", count: max(1, 8 - number.count)) + number
  }
}

func percent(_ share: Double) -> String { "\((share * 1000).rounded() / 10) %" }

/// Wilson's confidence interval for a share, at 99.9 % by default. It is reliable for small samples
/// and extreme shares.
struct WilsonInterval {
  let low: Double
  let high: Double

  init(_ hits: Int, of count: Int, deviations: Double = 3.29) {
    guard count > 0 else {
      low = 0
      high = 1
      return
    }
    let size = Double(count)
    let share = Double(hits) / Double(count)
    let square = deviations * deviations
    let centre = share + square / (2 * size)
    let spread =
      deviations * (share * (1 - share) / size + square / (4 * size * size)).squareRoot()
    low = max(0, (centre - spread) / (1 + square / size))
    high = min(1, (centre + spread) / (1 + square / size))
  }
}
