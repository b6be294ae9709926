import WitanEvents
import WitanText

/// The report of an experiment as HTML.
package struct ExperimentDocument {
  private let summary: ExperimentSummary
  private let content: JSON
  private let meanings: [String: String]

  /// `meanings` describes settings by their names, for the titles of axes.
  package init(_ summary: ExperimentSummary, content: JSON, meanings: [String: String] = [:]) {
    self.summary = summary
    self.content = content
    self.meanings = meanings
  }

  private var experiment: Experiment { summary.experiment }
  private var results: ExperimentResults { summary.results }

  /// The tables have the other figures.
  private static let mostCharts = 12
  private static let mostRows = 400

  package var html: String {
    let title = experiment.title.isEmpty ? "Experiment" : experiment.title
    var page = HTMLDocument(title: title, summary: experiment.about)
    page.append(contentsOf: summary.violations.map { .warning($0.text + ".") })
    page.append(.figures(figures))
    page.append(.text(extent))
    if !experiment.dimensions.isEmpty { page.append(contentsOf: sweeps) }
    if experiment.arms.count > 1 {
      page.append(.heading("Variants"))
      page.append(contentsOf: comparison)
    }
    let distributions = distributions
    if !distributions.isEmpty {
      page.append(contentsOf: [.heading("Distributions")] + distributions)
    }
    page.append(.heading("All points"))
    page.append(.table(table))
    page.append(.heading("Reproduce"))
    page.append(
      .text(
        "Save this as experiment.json and run witan experiment experiment.json --out DIR."))
    page.append(.code(content.lines()))
    return page.html
  }

  /// The first figures, from the lowest to the highest mean of a point.
  private var figures: [(value: String, meaning: String)] {
    summary.shown.prefix(4).map { index in
      let figure = results.figures[index]
      let means = summary.estimates(of: index).map(\.estimate.mean)
      let (low, high) = (figure.text(means.min()), figure.text(means.max()))
      return (low == high ? low : "\(low) to \(high)", figure.label)
    }
  }

  private var extent: String {
    let seeds = experiment.seeds
    let done = results.numbers.count
    let all = experiment.points.count * experiment.arms.count * seeds
    let runs = Human.count(done) + (done < all ? " of \(Human.count(all))" : "")
    let factors = [
      (experiment.points.count, "points"), (experiment.arms.count, "variants"), (seeds, "seeds"),
    ]
    let product = factors.filter { $0.0 > 1 }.map { "\(Human.count($0)) \($1)" }.joined(
      separator: " × ")
    guard !product.isEmpty else { return "One run of witan \(experiment.subject)." }
    return
      "\(runs) runs of witan \(experiment.subject): \(product). "
      + "Figures are means over the seeds; whiskers and margins are 95 % confidence intervals."
  }

  // MARK: Variants

  /// A comparison with the first variant over all points. Variants ran with the same seeds.
  private var comparison: [HTMLDocument.Block] {
    let names = experiment.arms.map(\.name)
    var table = DataTable(["figure"] + names + names.dropFirst().map { "\($0) − \(names[0])" })
    for index in summary.shown {
      let figure = results.figures[index]
      let means = names.indices.map { arm in summary.overall(index, arm: arm) }
      let differences = names.indices.dropFirst().map { summary.overallDifference(index, arm: $0) }
      table.append(
        [.init(figure.label)]
          + means.map { .init(figure.text($0?.mean), value: $0?.mean ?? -.infinity) }
          + differences.map {
            .init(figure.text($0, isDifference: true), value: $0?.mean ?? -.infinity)
          })
    }
    return [
      .text(
        "Every variant ran with the same seeds. A difference is significant if it is larger than its margin."
      ),
      .table(table),
    ]
  }

  // MARK: Sweeps

  /// Figures that no setting changes get a sentence instead of a chart.
  private var sweeps: [HTMLDocument.Block] {
    let affected = summary.shown.filter(summary.isAffected)
    var blocks: [HTMLDocument.Block] = [.heading("Results")]
    blocks += affected.prefix(Self.mostCharts).map { .chart(chart(of: $0)) }
    let others = summary.shown.filter { !affected.contains($0) }.map { index in
      "\(results.figures[index].label): \(results.figures[index].text(summary.overall(index, arm: 0)?.mean))"
    }
    if !others.isEmpty {
      blocks.append(
        .text(
          "No setting has a clear effect on these. \(others.joined(separator: "; ").capitalised)."))
    }
    guard !affected.isEmpty else { return blocks }
    return blocks + [.heading("Influence of settings"), .chart(influences(on: affected))]
  }

  /// A chart of a figure over the only dimension; over the first of two, with a line for each
  /// value of the second; or over the most influential one.
  private func chart(of index: Int) -> LineChart {
    let figure = results.figures[index]
    let dimensions = experiment.dimensions
    let lines = !experiment.isDrawn && dimensions.count == 2 && experiment.arms.count == 1
    let others = lines ? Array(Set(experiment.points.map { $0.levels[1] })) : []
    if dimensions.count == 1, !experiment.isDrawn {
      return chart(
        figure, over: 0,
        lines: experiment.arms.enumerated().map { arm, variant in
          (variant.name, experiment.points.indices.map { ($0, arm) })
        }, index)
    }
    if lines, others.count <= 7 {
      let sorted = others.sorted { $0.position < $1.position }
      var chart = chart(
        figure, over: 0,
        lines: sorted.map { level in
          let points = experiment.points.indices.filter { experiment.points[$0].levels[1] == level }
          let unit = dimensions[1].unit
          let name = unit.isEmpty ? level.name : "\(NumberForm.plain.text(level.position)) \(unit)"
          return (name, points.map { ($0, 0) })
        }, index)
      chart.note = "Lines by \(dimensions[1].name)."
      return chart
    }
    let shares = summary.influences(on: index).prefix(dimensions.count).map(\.share)
    let strongest = shares.indices.max { shares[$0] < shares[$1] } ?? 0
    let courses = experiment.arms.enumerated().map { arm, variant in
      let points = summary.effect(of: strongest, on: index, arm: arm).map {
        LineChart.Point(
          x: $0.position, y: $0.estimate.mean, range: figure.possible($0.estimate.range))
      }
      return LineChart.Line(name: variant.name, points: points, course(strongest))
    }
    return LineChart(
      title: figure.title,
      note: dimensions.count == 1
        ? ""
        : "Averaged over the other settings"
          + (shares[strongest] < 0.05 ? "." : "; \(dimensions[strongest].name) explains most."),
      x: axis(strongest), y: figure.axis, lines: courses)
  }

  private func chart(
    _ figure: Figure, over dimension: Int, lines: [(name: String, cells: [(point: Int, arm: Int)])],
    _ index: Int
  ) -> LineChart {
    LineChart(
      title: figure.title, x: axis(dimension), y: figure.axis,
      lines: lines.map { name, cells in
        let points = cells.compactMap { point, arm in
          summary.estimate(index, at: point, arm: arm).map {
            LineChart.Point(
              x: experiment.points[point].levels[dimension].position, y: $0.mean,
              range: figure.possible($0.range))
          }
        }
        return .init(name: name, points: points.sorted { $0.x < $1.x }, course(dimension))
      })
  }

  private func course(_ dimension: Int) -> LineChart.Connection {
    experiment.dimensions[dimension].isOrdered ? .straight : .none
  }

  private func axis(_ dimension: Int) -> Axis {
    let name = experiment.dimensions[dimension].name
    let unit = experiment.dimensions[dimension].unit
    let meaning =
      unit.isEmpty ? meanings[name].map { $0.prefix { !",;:".contains($0) } } : Substring(unit)
    var axis = Axis(meaning.map { "\(name) (\($0))" } ?? name, nil)
    let levels = Set(experiment.points.map { $0.levels[dimension] }).sorted {
      $0.position < $1.position
    }
    guard !experiment.dimensions[dimension].isOrdered else {
      // Label all values if there are few.
      if levels.count <= 8 { axis.marked = levels.map(\.position) }
      return axis
    }
    axis.names = levels.map(\.name)
    return axis
  }

  private func influences(on rows: [Int]) -> HeatMap {
    let shares = rows.map { summary.influences(on: $0).map { ($0.share * 1e3).rounded() / 1e3 } }
    return HeatMap(
      title: "Share of the variance that each setting explains",
      note: "The rest is due to combinations of settings, and to chance.",
      axes: ("figure", "setting"), rows: rows.map { results.figures[$0].title },
      columns: summary.influences, values: shares.flatMap { $0 }, as: .percent)
  }

  // MARK: Distributions and tables

  private var distributions: [HTMLDocument.Block] {
    // Groups by variant, or by value if there is one dimension and no variant.
    var groups: [(name: String, isMeant: (Experiment.Run) -> Bool)] = experiment.arms.enumerated()
      .map {
        arm, variant in (variant.name, { $0.arm == arm })
      }
    if groups.count == 1, experiment.dimensions.count == 1,
      (2...5).contains(experiment.points.count)
    {
      groups = experiment.points.enumerated().map { index, point in
        ("\(experiment.dimensions[0].name) \(point.levels[0].name)", { $0.point == index })
      }
    }
    let counted = results.distributions.enumerated().map { index, figure in
      Histogram(
        title: figure.title, x: figure.axis, sharesOf: "cases",
        groups: groups.map {
          .init(name: $0.name, values: summary.counts(index, where: $0.isMeant))
        })
    }
    // If points differ, the sweeps above show it better.
    let rest = experiment.dimensions.isEmpty ? Self.mostCharts : 0
    let measured = summary.shown.prefix(rest).map { index in
      let figure = results.figures[index]
      return Histogram(
        title: "\(figure.title), from run to run", x: Axis(figure.axis.title, as: figure.axis.form),
        sharesOf: "runs",
        groups: groups.map { group in
          let values = results.runs.filter(group.isMeant).compactMap {
            results.number(index, of: $0)
          }
          return .init(name: group.name, values: values.map { ($0, 1) })
        })
    }
    // A single value isn't a distribution.
    return (counted + measured).filter { Set($0.groups.flatMap(\.values).map(\.value)).count > 1 }
      .map { .chart($0) }
  }

  private var table: DataTable {
    let shown = summary.shown.prefix(Self.mostCharts)
    let isCompared = experiment.arms.count > 1
    var table = DataTable(
      experiment.dimensions.map(\.name) + (isCompared ? ["variant"] : []) + ["runs"]
        + shown.map { results.figures[$0].label })
    for (point, levels) in experiment.points.map(\.levels).enumerated().prefix(Self.mostRows) {
      for (arm, variant) in experiment.arms.enumerated() {
        let estimates = shown.map { summary.estimate($0, at: point, arm: arm) }
        let runs = summary.count(at: point, arm: arm)
        table.append(
          levels.map { .init($0.name, value: Double($0.name)) }
            + (isCompared ? [.init(variant.name)] : []) + [.count(runs)]
            + zip(shown, estimates).map {
              .init(results.figures[$0].text($1), value: $1?.mean ?? -.infinity)
            })
      }
    }
    return table
  }
}
