import WitanEvents
import WitanReport
import WitanRollupSimulation
import WitanText

/// The results of the stress tests by number of validators, as HTML.
struct StressDocument {
  let options: StressCommand.Options
  let outcomes: [StressCommand.Outcome]

  var html: String {
    var page = HTMLDocument(
      title: "Performance by the number of sequencers",
      summary: "\(options.tps) transactions a second for \(options.epochs) epochs of "
        + "\(RollupScenario().slotsPerEpoch) slots; seed \(options.seed).")
    for slot in options.slots {
      for provers in options.provers {
        page.append(.heading("Slots of \(slot), \(provers) prover\(provers == 1 ? "" : "s")"))
        let here = outcomes.filter {
          $0.report.scenario.slot == slot && $0.report.scenario.provers == provers
        }
        page.append(contentsOf: blocks(here))
      }
    }
    return page.html
  }

  /// Figures that are the same for all sizes and strains get a sentence instead of a chart.
  private func blocks(_ outcomes: [StressCommand.Outcome]) -> [HTMLDocument.Block] {
    let figures = outcomes.first?.report.table.map(\.figure) ?? []
    let charts = charts(outcomes)
    let constants = zip(figures, charts).compactMap { figure, chart in
      chart.constant.map { "\(figure.title): \(figure.text($0))" }
    }
    let sentence =
      "The same for all sizes, and within 15 % for all strains. \(constants.joined(separator: "; ").capitalised)."
    return charts.filter { $0.constant == nil }.map { .chart($0) }
      + (constants.isEmpty ? [] : [.text(sentence)]) + [.table(findings(outcomes))]
  }

  private func charts(_ outcomes: [StressCommand.Outcome]) -> [LineChart] {
    let figures = outcomes.first?.report.table.map(\.figure) ?? []
    return figures.enumerated().map { index, figure in
      let lines = StressCommand.Strain.allCases.map { strain in
        let points = outcomes.filter { $0.strain == strain }.compactMap { outcome in
          outcome.report.table[index].number.map {
            LineChart.Point(x: Double(outcome.report.scenario.validators), y: $0)
          }
        }
        return LineChart.Line(name: strain.rawValue, points: points)
      }
      // Each point is a single run, so small differences are chance.
      let distinct = lines.dropFirst().filter { line in
        !line.points.elementsEqual(lines[0].points) { abs($0.y - $1.y) <= 0.15 * $1.y }
      }
      return LineChart(
        title: figure.title,
        note: "Strains without a line are within 15 % of the sustained load.",
        x: Axis("sequencers", nil), y: figure.axis, lines: [lines[0]] + distinct)
    }
  }

  /// The bottleneck of each network.
  private func findings(_ outcomes: [StressCommand.Outcome]) -> DataTable {
    var table = DataTable(["sequencers", "strain", "limited by"])
    for outcome in outcomes {
      let limits = outcome.report.limits.joined(separator: "; ")
      table.append([
        .count(outcome.report.scenario.validators), .init(outcome.strain.rawValue),
        .init(limits.isEmpty ? "nothing" : limits),
      ])
    }
    return table
  }
}
