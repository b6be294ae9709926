import WitanText

/// A measurement, and the goal that it must meet.
struct Benchmark: Sendable {
  enum Unit: String, Sendable {
    case seconds = "s"
    case bytes = "B"

    func text(_ value: Double) -> String {
      self == .bytes ? Human.bytes(Int64(value.rounded())) : Human.time(nanoseconds: value * 1e9)
    }
  }

  /// `group.thing`
  let name: String
  let summary: String
  let unit: Unit
  /// The thing that is measured in the same run for comparison. With one, the goal is a ratio, which
  /// holds on a slow or busy machine too.
  let yardstick: String?
  let goal: Double?
  let measure: @Sendable () throws -> (value: Double, yardstick: Double?)

  init(
    _ name: String, _ summary: String, in unit: Unit = .seconds, atMost goal: Double? = nil,
    _ measure: @escaping @Sendable () throws -> Double
  ) {
    (self.name, self.summary, self.unit, yardstick, self.goal) = (name, summary, unit, nil, goal)
    self.measure = { (try measure(), nil) }
  }

  init(
    _ name: String, _ summary: String, in unit: Unit = .seconds, atMost ratio: Double,
    times yardstick: String,
    _ measure: @escaping @Sendable () throws -> (value: Double, yardstick: Double?)
  ) {
    (self.name, self.summary, self.unit, self.yardstick, goal) = (
      name, summary, unit, yardstick, ratio
    )
    self.measure = measure
  }

  var goalText: String? {
    goal.map { goal in
      "at most " + (yardstick.map { "\(goal.shortDescription) × \($0)" } ?? unit.text(goal))
    }
  }

}

extension [Double] {
  /// Zero if there are no values.
  var median: Double {
    let ordered = sorted()
    return isEmpty ? 0 : (ordered[(count - 1) / 2] + ordered[count / 2]) / 2
  }
}
