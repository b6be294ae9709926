import WitanEvents

extension Figure {
  /// The title, with the unit if neither it nor the values name it.
  package var label: String {
    let isKnown = [.share, .count, .millis, .seconds, .tps].contains(unit)
    let name = unit == .gain ? "tokens" : unit.rawValue
    return isKnown || title.contains(name) ? title : "\(title) (\(name))"
  }

  package var axis: Axis {
    unit == .share ? Axis("share", as: .percent) : Axis(unit.rawValue)
  }
}
