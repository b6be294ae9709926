import WitanText

/// A key figure of a run, such as the share of failed blocks.
package struct Figure: Hashable, Sendable {
  /// A unit as it is written on an axis: `ms`, or the things that are counted.
  package struct Unit: RawRepresentable, Hashable, Sendable, ExpressibleByStringLiteral {
    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
    package init(stringLiteral name: String) { rawValue = name }

    /// From 0 to 1.
    package static let share: Unit = "share"
    package static let count: Unit = "count"
    package static let millis: Unit = "ms"
    package static let seconds: Unit = "seconds"
    package static let tps: Unit = "transactions per second"
    package static let tokens: Unit = "tokens"
    /// The only unit with negative values.
    package static let gain: Unit = "tokens gained"
  }

  /// The name in JSON and CSV.
  package let key: String
  /// The label in tables and charts.
  package let title: String
  package let unit: Unit

  package init(_ key: String, _ title: String, _ unit: Unit) {
    self.key = key
    self.title = title
    self.unit = unit
  }

  package func text(_ value: Double?) -> String {
    guard let value else { return "–" }
    switch unit {
    case .share: return NumberForm.percent.text(value)
    case .millis: return value == 0 ? "0 ms" : Human.time(nanoseconds: value * 1e6)
    case .seconds: return "\(NumberForm.plain.text(value)) s"
    case .tps: return "\(Human.decimal(value, places: 1)) TPS"
    default: return NumberForm.plain.text(value)
    }
  }
}

extension [Figure] {
  /// Whether both lists have the same keys and units. Titles may differ between versions.
  package func measureTheSame(as others: [Figure]) -> Bool {
    elementsEqual(others) { ($0.key, $0.unit) == ($1.key, $1.unit) }
  }
}

/// The key figures and distributions of a run.
package struct RunFigures: Hashable, Sendable {
  /// A figure and its value; nil if there was nothing to measure.
  package struct Value: Hashable, Sendable {
    package let figure: Figure
    package let number: Double?

    package init(_ figure: Figure, _ number: Double?) {
      self.figure = figure
      self.number = number?.isFinite == true ? number : nil
    }

    package init(_ key: String, _ title: String, _ unit: Figure.Unit, _ number: Double?) {
      self.init(Figure(key, title, unit), number)
    }

    package var text: String { figure.text(number) }
  }

  /// The number of occurrences of each value.
  package struct Distribution: Hashable, Sendable {
    package let figure: Figure
    package let counts: [Double: Double]

    package init(_ figure: Figure, _ counts: [Double: Double]) {
      self.figure = figure
      self.counts = counts
    }
  }

  package var values: [Value]
  package var distributions: [Distribution]

  package init(values: [Value], distributions: [Distribution] = []) {
    self.values = values
    self.distributions = distributions
  }
}

extension [Double] {
  package var mean: Double? { isEmpty ? nil : reduce(0, +) / Double(count) }
  /// The number of occurrences of each value.
  package var frequencies: [Double: Double] { reduce(into: [:]) { $0[$1, default: 0] += 1 } }
}
