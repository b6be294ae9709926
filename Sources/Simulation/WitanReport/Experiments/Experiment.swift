import WitanEvents
import WitanText

/// A series of runs with different settings, as described by a file.
///
/// ```
///   vary ─▶ points ─▶ × seeds ─▶ × variants ─▶ runs
/// ```
package struct Experiment: Sendable {
  /// An option of a run.
  package struct Setting: Hashable, Sendable {
    package let name: String
    /// Several values for a repeatable option.
    package let values: [String]
    /// The location in the file, for errors.
    package let path: [String]
  }

  /// A value of a dimension, with the settings that it stands for.
  package struct Level: Hashable, Sendable {
    package let name: String
    /// The position on an axis.
    package let position: Double
    package let settings: [Setting]
  }

  /// A quantity that varies between points.
  package struct Dimension: Sendable {
    package let name: String
    /// Whether its values are numbers.
    package let isOrdered: Bool
    /// The unit of the places of its levels, if their names have one: `ms`.
    package var unit = ""
  }

  /// One combination of settings.
  package struct Point: Sendable {
    /// By dimension.
    package let levels: [Level]
  }

  /// A variant to compare, run with the same seeds as the others.
  package struct Arm: Sendable {
    package let name: String
    package let settings: [Setting]
  }

  package struct Run: Hashable, Sendable {
    package let point: Int
    /// The index of the seed.
    package let trial: Int
    package let arm: Int

    package init(point: Int, trial: Int, arm: Int) {
      self.point = point
      self.trial = trial
      self.arm = arm
    }
  }

  package var title = ""
  package var about = ""
  /// The name of the simulator.
  package var subject = ""
  package var fixed: [Setting] = []
  package var dimensions: [Dimension] = []
  package var points: [Point] = []
  /// A single one without a name if nothing is compared.
  package var arms = [Arm(name: "", settings: [])]
  /// The number of seeds per point.
  package var seeds = 8
  package var seed: UInt64 = 1
  /// The figures to print; empty for a default selection.
  package var figures: [String] = []
  /// The slashing models to apply to each run, like `streak:4`.
  package var slashing: [String] = []
  /// Whether points were chosen at random.
  package var isDrawn = false

  /// The seed of a run. Variants share their seeds, and so do the points of a grid, which makes
  /// them comparable. Random points have seeds of their own, so that results don't depend on a few
  /// seeds.
  package func seed(of run: Run) -> UInt64 {
    seed &+ UInt64(run.trial) &+ (isDrawn ? UInt64(run.point) &* UInt64(seeds) : 0)
  }

  /// The settings of a run. Those of the point replace fixed ones, and those of the variant
  /// replace both.
  package func settings(of run: Run) -> [Setting] {
    let all = fixed + points[run.point].levels.flatMap(\.settings) + arms[run.arm].settings
    // The last value of each setting wins.
    return all.enumerated().filter { index, setting in
      !all[(index + 1)...].contains { $0.name == setting.name }
    }.map(\.element)
  }
}
