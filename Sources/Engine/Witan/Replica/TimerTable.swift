struct TimerTable: Sendable {
  private var due = [Micros?](repeating: nil, count: Timer.allCases.count)
  /// The next timer, or nil if none runs.
  private(set) var first: (kind: Timer, due: Micros)?

  /// The time at which a timer is due, or nil if it doesn't run.
  subscript(timer: Timer) -> Micros? { due[Int(timer.rawValue)] }

  mutating func set(_ timer: Timer, at moment: Micros) {
    due[Int(timer.rawValue)] = moment
    findFirst()
  }

  mutating func cancel(_ timer: Timer) {
    guard due[Int(timer.rawValue)] != nil else { return }
    due[Int(timer.rawValue)] = nil
    findFirst()
  }

  private mutating func findFirst() {
    first = nil
    for timer in Timer.allCases {
      if let due = self[timer], first.map({ due < $0.due }) ?? true { first = (timer, due) }
    }
  }
}
