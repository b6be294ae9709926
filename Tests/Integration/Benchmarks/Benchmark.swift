import WitanText

/// A measurement, with its limit if a requirement has one.
struct Benchmark: Sendable {
  enum Unit: String, Sendable {
    case seconds = "s"
    case bytes = "B"
    case percent = "%"

    func text(_ value: Double) -> String {
      switch self {
      case .seconds: Human.time(nanoseconds: value * 1e9)
      case .bytes: Human.bytes(Int64(value.rounded()))
      case .percent: "\(Human.decimal(value, places: 1)) %"
      }
    }
  }

  /// `group.thing`
  let name: String
  let summary: String
  let unit: Unit
  let limit: Double?
  let measure: @Sendable () throws -> Double

  init(
    _ name: String, _ summary: String, in unit: Unit = .seconds, atMost limit: Double? = nil,
    _ measure: @escaping @Sendable () throws -> Double
  ) {
    self.name = name
    self.summary = summary
    self.unit = unit
    self.limit = limit
    self.measure = measure
  }
}

extension [Double] {
  /// Zero if there are no values.
  var median: Double {
    let ordered = sorted()
    return isEmpty ? 0 : (ordered[(count - 1) / 2] + ordered[count / 2]) / 2
  }
}
