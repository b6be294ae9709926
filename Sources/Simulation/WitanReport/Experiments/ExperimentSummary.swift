import WitanEvents
import WitanText

/// Statistics of an experiment: estimates for each point, differences between variants, and the
/// influence of each dimension.
package struct ExperimentSummary: Sendable {
  package let experiment: Experiment
  package let results: ExperimentResults
  /// The results by point, variant and seed.
  private var cells: [[[[Double?]]]]
  /// The runs grouped by each dimension, and by variant if there are several.
  private let groupings: [(name: String, grouping: Grouping)]
  private let runs: [Experiment.Run]

  package init(_ experiment: Experiment, _ results: ExperimentResults) {
    self.experiment = experiment
    self.results = results
    runs = results.runs
    cells = Array(
      repeating: Array(repeating: [], count: experiment.arms.count), count: experiment.points.count)
    for run in runs { cells[run.point][run.arm].append(results.numbers[run] ?? []) }
    var groupings = experiment.dimensions.enumerated().map { index, dimension in
      let positions = results.runs.map { experiment.points[$0.point].levels[index].position }
      return (dimension.name, Grouping(positions, isOrdered: dimension.isOrdered))
    }
    if experiment.arms.count > 1 {
      groupings.append(
        ("variant", Grouping(results.runs.map { Double($0.arm) }, isOrdered: false)))
    }
    self.groupings = groupings
  }

  /// The estimate of a figure at a point.
  package func estimate(_ figure: Int, at point: Int, arm: Int) -> Estimate? {
    Estimate(cells[point][arm].compactMap { $0[figure] })
  }

  /// The difference to the first variant. Runs are compared seed by seed, which removes the common
  /// noise.
  package func difference(_ figure: Int, at point: Int, arm: Int) -> Estimate? {
    Estimate(Self.differences(cells[point][arm], cells[point][0], figure))
  }

  /// The number of runs.
  package func count(at point: Int, arm: Int) -> Int { cells[point][arm].count }

  /// The estimate of a figure over all points.
  package func overall(_ figure: Int, arm: Int) -> Estimate? {
    Estimate(cells.flatMap { $0[arm].compactMap { $0[figure] } })
  }

  /// The difference to the first variant over all points.
  package func overallDifference(_ figure: Int, arm: Int) -> Estimate? {
    Estimate(cells.flatMap { Self.differences($0[arm], $0[0], figure) })
  }

  private static func differences(
    _ own: [[Double?]], _ first: [[Double?]], _ figure: Int
  ) -> [Double] {
    zip(own, first).compactMap { own, first in
      own[figure].flatMap { a in first[figure].map { a - $0 } }
    }
  }

  /// The names of all dimensions, and of the variants if there are several.
  package var influences: [String] { groupings.map(\.name) }

  /// The influence of each dimension on a figure.
  package func influences(on figure: Int) -> [Grouping.Influence] {
    let values = runs.map { results.number(figure, of: $0) }
    return groupings.map { $0.grouping.influence(on: values) }
  }

  /// Whether any setting changes a figure: it explains a twentieth of the variance, or two points
  /// have intervals that don't overlap.
  package func isAffected(_ figure: Int) -> Bool {
    if influences(on: figure).contains(where: { $0.share >= 0.05 }) { return true }
    guard !experiment.isDrawn else { return false }
    let ranges = estimates(of: figure).map(\.estimate.range)
    return ranges.map(\.lowerBound).max() ?? 0 > ranges.map(\.upperBound).min() ?? 0
  }

  /// The estimates of a figure for each point and variant that has one.
  package func estimates(of figure: Int) -> [(point: Int, arm: Int, estimate: Estimate)] {
    experiment.points.indices.flatMap { point in
      experiment.arms.indices.compactMap { arm in
        estimate(figure, at: point, arm: arm).map { (point, arm, $0) }
      }
    }
  }

  /// `loss 0.1, latency fixed:20ms, with uncles`
  package func name(of point: Int, arm: Int) -> String {
    let levels = zip(experiment.dimensions, experiment.points[point].levels).map {
      "\($0.name) \($1.name)"
    }
    return (levels + (experiment.arms.count > 1 ? [experiment.arms[arm].name] : [])).joined(
      separator: ", ")
  }

  /// A sentence for each of safety and liveness, if runs violated it.
  package var violations: [(isSafety: Bool, text: String)] {
    [("safe", "safety"), ("live", "liveness")].compactMap { key, property -> (Bool, String)? in
      guard let figure = results.figures.firstIndex(where: { $0.key == key }) else { return nil }
      let failed = runs.filter { results.number(figure, of: $0) == 0 }
      guard let first = failed.first else { return nil }
      let position = [name(of: first.point, arm: first.arm), "seed \(experiment.seed(of: first))"]
      let list = position.filter { !$0.isEmpty }.joined(separator: ", ")
      return (
        key == "safe",
        "\(Human.count(failed.count)) \(failed.count == 1 ? "run" : "runs") violated \(property); the first: \(list)"
      )
    }
  }

  /// The mean of a figure by the value of a dimension, over all values of the others.
  package func effect(
    of dimension: Int, on figure: Int, arm: Int
  ) -> [(position: Double, estimate: Estimate)] {
    groupings[dimension].grouping.groups.compactMap { group in
      let group = group.filter { runs[$0].arm == arm }
      let positions = group.map { experiment.points[runs[$0].point].levels[dimension].position }
      let values = group.compactMap { results.number(figure, of: runs[$0]) }
      guard let estimate = Estimate(values) else { return nil }
      return (positions.reduce(0, +) / Double(positions.count), estimate)
    }
  }

  /// The total distribution of the selected runs.
  package func counts(
    _ distribution: Int, where isMeant: (Experiment.Run) -> Bool
  ) -> [(value: Double, count: Double)] {
    var sums: [Double: Double] = [:]
    for run in runs where isMeant(run) {
      // The order doesn't matter for sums of integers.
      for (value, count) in results.counts[run]?[distribution] ?? [:] {
        sums[value, default: 0] += count
      }
    }
    return sums.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  /// The figures to show first: those selected in the file, or all that differ between runs.
  package var shown: [Int] {
    let keys = results.figures.map(\.key)
    let asked = experiment.figures.compactMap(keys.firstIndex)
    guard asked.isEmpty else { return asked }
    return results.figures.indices.filter { figure in
      let numbers = runs.lazy.compactMap { results.number(figure, of: $0) }
      guard let first = numbers.first else { return false }
      return numbers.contains { $0 != first }
    }
  }
}

extension Experiment {
  /// The runs without a result, by point, seed and arm. `isMine` selects those of this shard.
  package func due(after results: ExperimentResults, where isMine: (Run) -> Bool) -> [Run] {
    points.indices.flatMap { point in
      (0..<seeds).flatMap { trial in
        arms.indices.map { Run(point: point, trial: trial, arm: $0) }
      }
    }.filter { isMine($0) && results.numbers[$0] == nil }
  }

  package func contains(_ run: Run) -> Bool {
    points.indices.contains(run.point) && arms.indices.contains(run.arm)
      && (0..<seeds).contains(run.trial)
  }
}
