import WitanSimulation

extension Scenario {
  /// Whether it has a feature that shows only after many blocks.
  var needsLength: Bool {
    adversaries.contains(where: \.isOfFormerMembers)
      || has(.longAbsence) || has(.shortMemory)
  }

  /// The probability that the default profile keeps this scenario, instead of drawing another.
  ///
  /// Each class is thinned by about the factor by which it costs more than four replicas. It then
  /// gets a share of a campaign's work, and not of its scenarios: few faults need a large cluster
  /// or a long run.
  var retention: Double {
    let size = machines > 13 ? 0.03 : machines > 7 ? 0.1 : machines > 5 ? 0.35 : 1
    let length = sustain > 0 ? 0.1 : needsLength || has(adversary: Adversaries.flooder) ? 0.4 : 1
    return size * length * (signatures == .real ? 0.4 : 1)
  }
}
