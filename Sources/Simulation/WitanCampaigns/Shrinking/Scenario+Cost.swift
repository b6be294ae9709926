import WitanSimulation

extension Scenario {
  /// The probability that the default profile keeps this scenario, instead of drawing another.
  ///
  /// Each class is thinned by about the factor by which it costs more than four replicas. It then
  /// gets a share of a campaign's work, and not of its scenarios: few faults need a large cluster
  /// or a long run.
  var retention: Double {
    let size = machines > 13 ? 0.06 : machines > 7 ? 0.2 : machines > 5 ? 0.5 : 1
    return size * (sustain > 0 ? 0.3 : 1) * (signatures == .real ? 0.4 : 1)
  }
}
