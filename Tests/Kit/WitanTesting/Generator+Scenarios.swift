import WitanText

extension Generator where Value == Scenario {
  /// Clusters with random faults and adversaries: the scenarios that `witan campaign` draws with the same options.
  ///
  /// ```swift
  /// property { draw in
  ///   try draw.requireNoViolation(in: .scenarios(replicas: 10, faulty: 3, loss: 0...0.2))
  /// }
  /// ```
  ///
  /// Pass a catalogue to run your own application, or to mix your own adversaries with the built-in ones. The
  /// adversary `including` is in every scenario. The property fails if no scenario meets the constraints.
  ///
  /// A scenario shrinks by losing statements. It keeps the constraints, and stays within the fault bound if it was.
  public static func scenarios(
    _ profile: Profile = .default, replicas: Int? = nil, faulty: Int? = nil,
    loss: ClosedRange<Double>? = nil, including adversary: Adversaries.Behaviour? = nil,
    in catalogue: Catalogue = Catalogue()
  ) -> Generator {
    var extended = catalogue
    if let adversary, !extended.adversaries.contains(adversary) {
      extended.adversaries.append(adversary)
    }
    return Generator("scenario") { [extended] draw in
      let space = try ScenarioSpace(profile, replicas: replicas, faulty: faulty, loss: loss)
      let whole = try space.scenario(seed: draw.next(), including: adversary, in: extended)
      for own in catalogue.adversaries {
        draw.classify("has the adversary \(own.name)", when: whole.includes(own))
      }
      // A seed keeps every statement. The shrinker deletes one by lowering its choice.
      let statements = whole.description.split(separator: "\n")
      let kept = statements.filter { _ in draw.choice(upTo: 1) { _ in 1 } == 1 }
      guard kept.count < statements.count else { return whole }
      let part = try? Scenario(parsing: kept.joined(separator: "\n"), in: extended)
      let isAlike = part.map { part in
        space.permits(part, inPlaceOf: whole) && extended.applications.contains(part.application)
          && adversary.map(part.includes) ?? true
      }
      try assume(isAlike == true)
      return part ?? whole
    }
  }
}

extension ScenarioSpace {
  /// The first scenario, from a seed on, that has the adversary.
  fileprivate func scenario(
    seed: UInt64, including adversary: Adversaries.Behaviour?, in catalogue: Catalogue
  ) throws -> Scenario {
    for offset in 0..<1_000 as Range<UInt64> where adversary == nil || faulty != 0 {
      let scenario = scenario(seed: seed &+ offset, in: catalogue)
      if adversary.map(scenario.includes) ?? true { return scenario }
    }
    throw WitanError(
      "these scenarios have no replica for the adversary \(adversary?.name ?? "")",
      remedy: "allow Byzantine replicas, or choose another profile")
  }

  /// Whether a part of a drawn scenario still meets the constraints.
  fileprivate func permits(_ part: Scenario, inPlaceOf whole: Scenario) -> Bool {
    func byzantine(_ scenario: Scenario) -> Set<Int> {
      Set(scenario.adversaries.flatMap(\.machines))
    }
    return (part.isWithinFaultBound || !whole.isWithinFaultBound)
      && (replicas == nil || part.replicas == whole.replicas)
      && (faulty == nil || byzantine(part) == byzantine(whole))
      && (loss?.contains(part.quality.loss) ?? true || part.quality.loss == whole.quality.loss)
  }
}

extension Scenario {
  fileprivate func includes(_ adversary: Adversaries.Behaviour) -> Bool {
    adversaries.contains { $0.custom == adversary }
  }
}
