/// The format of numbers on an axis.
package enum NumberForm: Hashable, Sendable {
  case plain
  case percent

  package func text(_ value: Double) -> String {
    switch self {
    case .plain where value == value.rounded(): Human.decimal(value, places: 0)
    case .plain: Human.number(value)
    case .percent: "\(Human.number(value * 100)) %"
    }
  }

  /// With a fixed number of digits after the point.
  package func text(_ value: Double, places: Int) -> String {
    switch self {
    case .plain: Human.decimal(value, places: places)
    case .percent: "\(Human.decimal(value * 100, places: max(0, places - 2))) %"
    }
  }
}
