import Witan
import WitanDraw
import WitanSimulation
import WitanText

/// The scenarios from which a property, a campaign or the fuzzer draws. Whatever isn't given is
/// random.
///
/// ```swift
/// let space = try ScenarioSpace(replicas: 10, faulty: 3, loss: 0...0.2)
/// let trial = try Trial(of: space.scenario(seed: 7))
/// ```
package struct ScenarioSpace: Hashable, Sendable {
  package let profile: Profile
  /// The number of members at the start.
  package private(set) var replicas: Int?
  /// The number of those that are Byzantine. All members then have the same voting power at the
  /// start.
  package private(set) var faulty: Int?
  /// The probability that a message is lost.
  package private(set) var loss: ClosedRange<Double>?

  package init(profile: Profile) { self.profile = profile }

  /// Throws if no scenario meets the constraints.
  package init(
    _ profile: Profile = .default, replicas: Int? = nil, faulty: Int? = nil,
    loss: ClosedRange<Double>? = nil
  ) throws(WitanError) {
    if profile.choosesClusters && (replicas != nil || faulty != nil || loss != nil)
      || profile.exceedsFaultBound && faulty != nil
    {
      throw WitanError(
        "the profile \(profile.rawValue) chooses its clusters itself",
        remedy: "leave out the profile or the constraints")
    }
    let most = replicas ?? 100
    guard (4...100).contains(most) else {
      throw WitanError("scenarios can't be drawn for \(most) replicas", remedy: "give 4 to 100")
    }
    if let faulty, !(0...(most - 1) / 3).contains(faulty) {
      throw WitanError(
        "\(most) replicas can't tolerate \(faulty) faulty ones",
        remedy: "give 0 to \((most - 1) / 3), or use the profile canary to exceed the fault bound")
    }
    if let loss, !(loss.lowerBound >= 0 && loss.upperBound <= 0.5) {
      throw WitanError("the loss is out of range", remedy: "give probabilities from 0 to 0.5")
    }
    self.profile = profile
    self.replicas = replicas
    self.faulty = faulty
    self.loss = loss
  }

  /// The scenario with a seed. It runs one of the catalogue's applications, and may use its
  /// adversaries.
  package func scenario(seed: UInt64, in catalogue: Catalogue = Catalogue()) -> Scenario {
    var draw = Draw(seed: seed)
    return Scenario(drawing: &draw, from: self, in: catalogue)
  }
}
