import WitanDraw

extension Draw {
  /// A list whose steps can be removed, duplicated and moved without changing the others: the span of
  /// each includes the choice to continue.
  public mutating func steps<Step>(
    about average: UInt64, atMost limit: Int, _ step: (inout Draw) -> Step
  ) -> [Step] {
    var steps: [Step] = []
    while steps.count < limit,
      let next = span("step", { $0.choice(upTo: average) == 0 ? nil : step(&$0) })
    {
      steps.append(next)
    }
    return steps
  }
}
