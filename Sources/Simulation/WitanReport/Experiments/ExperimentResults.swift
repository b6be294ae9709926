import WitanEvents
import WitanText

/// The results of an experiment's runs.
package struct ExperimentResults: Sendable {
  /// The measured figures, in the order of ``numbers``.
  package private(set) var figures: [Figure] = []
  /// The measured distributions, in the order of ``counts``.
  package private(set) var distributions: [Figure] = []
  package private(set) var numbers: [Experiment.Run: [Double?]] = [:]
  /// The distributions of each run: values with their frequency.
  package private(set) var counts: [Experiment.Run: [[Double: Double]]] = [:]

  package init() {}

  package mutating func add(_ run: Experiment.Run, _ outcome: RunFigures) {
    if figures.isEmpty {
      figures = outcome.values.map(\.figure)
      distributions = outcome.distributions.map(\.figure)
    }
    numbers[run] = outcome.values.map(\.number)
    counts[run] = outcome.distributions.map(\.counts)
  }

  /// A run as a line of the journal.
  package func line(of run: Experiment.Run) -> JSON {
    [
      "point": .count(run.point), "trial": .count(run.trial), "arm": .count(run.arm),
      "numbers": .array((numbers[run] ?? []).map { .optional($0, JSON.number) }),
      "counts": .array(
        (counts[run] ?? []).map { counts in
          .array(
            counts.sorted { $0.key < $1.key }.map { .array([.number($0.key), .number($0.value)]) })
        }),
    ]
  }

  /// The first line of the journal, which names the figures.
  package var heading: JSON {
    func list(_ figures: [Figure]) -> JSON {
      .array(
        figures.map { figure in
          [
            "key": .string(figure.key), "title": .string(figure.title),
            "unit": .string(figure.unit.rawValue),
          ]
        })
    }
    return ["figures": list(figures), "distributions": list(distributions)]
  }

  /// Reads a line of the journal; returns false if it is invalid.
  package mutating func add(line json: JSON) -> Bool {
    if let figures = json["figures"]?.array, let distributions = json["distributions"]?.array {
      self.figures = figures.compactMap(Figure.init)
      self.distributions = distributions.compactMap(Figure.init)
      return self.figures.count == figures.count && self.distributions.count == distributions.count
    }
    guard let point = json["point"]?.index, let trial = json["trial"]?.index,
      let arm = json["arm"]?.index, let numbers = json["numbers"]?.array,
      let counts = json["counts"]?.array, numbers.count == figures.count,
      counts.count == distributions.count
    else { return false }
    let run = Experiment.Run(point: point, trial: trial, arm: arm)
    self.numbers[run] = numbers.map(\.real)
    self.counts[run] = counts.map { list in
      var counts: [Double: Double] = [:]
      for pair in list.array ?? [] {
        guard let pair = pair.array, pair.count == 2, let value = pair[0].real,
          let count = pair[1].real
        else { continue }
        counts[value] = count
      }
      return counts
    }
    return true
  }

  /// Adds the results of another shard.
  package mutating func merge(_ other: ExperimentResults) {
    if figures.isEmpty {
      figures = other.figures
      distributions = other.distributions
    }
    numbers.merge(other.numbers) { $1 }
    counts.merge(other.counts) { $1 }
  }

  package func number(_ figure: Int, of run: Experiment.Run) -> Double? {
    numbers[run]?[figure] ?? nil
  }

  /// By point, seed and variant.
  package var runs: [Experiment.Run] { numbers.keys.sorted() }
}

extension Experiment.Run: Comparable {
  package static func < (a: Self, b: Self) -> Bool {
    (a.point, a.trial, a.arm) < (b.point, b.trial, b.arm)
  }
}

extension Figure {
  fileprivate init?(_ json: JSON) {
    guard let key = json["key"]?.string, let title = json["title"]?.string,
      let unit = json["unit"]?.string.flatMap(Unit.init(rawValue:))
    else { return nil }
    self.init(key, title, unit)
  }
}

extension JSON {
  fileprivate var index: Int? { unsigned.flatMap(Int.init(exactly:)) }
}
