extension Generator where Value == Scenario {
  /// Clusters with random faults and adversaries: the scenarios that `witan campaign` draws with the same options.
  ///
  /// ```swift
  /// property { draw in
  ///   try draw.requireNoViolation(in: .scenarios(replicas: 10, faulty: 3, loss: 0...0.2))
  /// }
  /// ```
  ///
  /// Pass a catalogue to run your own application, or to add your own adversaries. The property fails if no
  /// scenario meets the constraints.
  public static func scenarios(
    _ profile: Profile = .default, replicas: Int? = nil, faulty: Int? = nil,
    loss: ClosedRange<Double>? = nil, in catalogue: Catalogue = Catalogue()
  ) -> Generator {
    Generator("scenario") { draw in
      try ScenarioSpace(profile, replicas: replicas, faulty: faulty, loss: loss).scenario(
        seed: draw.next(), in: catalogue)
    }
  }
}
