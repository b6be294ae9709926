import WitanEvents
import WitanProgram
import WitanReport
import WitanText

/// The report of an experiment as text and JSON, and its exit code.
struct ExperimentReport {
  let file: ExperimentFile
  let summary: ExperimentSummary

  init(_ file: ExperimentFile, _ results: ExperimentResults) {
    self.file = file
    summary = ExperimentSummary(file.experiment, results)
  }

  private var experiment: Experiment { summary.experiment }
  private var figures: [Figure] { summary.results.figures }
  private var hasVariants: Bool { experiment.arms.count > 1 }

  /// The code of the worst run.
  var exitCode: ExitCode {
    let violations = summary.violations
    return ExitCode(isSafe: !violations.contains(where: \.isSafety), isLive: violations.isEmpty)
  }

  // MARK: Text

  /// The limits of the first table.
  private static let mostColumns = 6
  private static let mostRows = 40

  func print(to output: Output) {
    for (_, text) in summary.violations { output.line(output.paint(text.onOneLine, .bad)) }
    if exitCode != .success { output.line() }
    let shown = Array(summary.shown.prefix(Self.mostColumns))
    output.table(points(shown), limit: TextTable.readableWidth)
    let hidden = experiment.points.count * experiment.arms.count - Self.mostRows
    if hidden > 0 { output.line(output.paint("⋮  \(Human.count(hidden)) more rows", .faint)) }
    if hasVariants {
      output.line()
      output.table(differences, limit: TextTable.readableWidth)
    }
    if !experiment.dimensions.isEmpty {
      output.line()
      output.table(influences(shown), limit: TextTable.readableWidth)
    }
  }

  /// The mean of each figure at each point.
  private func points(_ shown: [Int]) -> TextTable {
    var table = TextTable(
      experiment.dimensions.map { .init($0.name, $0.isOrdered ? .right : .left) }
        + (hasVariants ? [.init("variant")] : []) + [.init("runs", .right)]
        + shown.map { .init(figures[$0].label, .right) })
    table.keys = experiment.dimensions.count + (hasVariants ? 1 : 0)
    let rows = experiment.points.indices.lazy.flatMap { point in
      experiment.arms.indices.map { (point, $0) }
    }
    for (point, arm) in rows.prefix(Self.mostRows) {
      table.append(
        experiment.points[point].levels.map { .init($0.name) }
          + (hasVariants ? [.init(experiment.arms[arm].name)] : [])
          + [.init(Human.count(summary.count(at: point, arm: arm)))]
          + shown.map { .init(figures[$0].text(summary.estimate($0, at: point, arm: arm))) })
    }
    return table
  }

  /// The differences between the variants, over all points.
  private var differences: TextTable {
    let names = experiment.arms.map(\.name)
    var table = TextTable(
      [.init("all points")] + names.map { .init($0, .right) }
        + names.dropFirst().map { .init("\($0) − \(names[0])", .right) })
    for (index, figure) in figures.enumerated() {
      let means = names.indices.map { figure.text(summary.overall(index, arm: $0)?.mean) }
      let differences = names.indices.dropFirst().map { arm -> TextTable.Cell in
        let estimate = summary.overallDifference(index, arm: arm)
        let isClear = estimate?.margin.map { abs(estimate?.mean ?? 0) > $0 } ?? false
        return .init(figure.text(estimate, isDifference: true), isClear ? .strong : .faint)
      }
      table.append([.init(figure.label)] + means.map { .init($0) } + differences)
    }
    return table
  }

  /// The share of the variance that each setting explains by itself.
  private func influences(_ shown: [Int]) -> TextTable {
    var table = TextTable(
      [.init("variance explained by")] + shown.map { .init(figures[$0].title, .right) })
    let columns = shown.map { summary.influences(on: $0) }
    for (index, name) in summary.influences.enumerated() {
      table.append(
        [.init(name)]
          + columns.map { column in
            let influence = column[index]
            let sign = influence.rises.map { $0 ? " ↑" : " ↓" } ?? "  "
            return .init(
              NumberForm.percent.text((influence.share * 100).rounded() / 100) + sign,
              influence.share >= 0.3 ? .strong : influence.share < 0.05 ? .faint : nil)
          })
    }
    return table
  }

  // MARK: JSON

  var json: JSON {
    [
      "title": .string(experiment.title), "subject": .string(experiment.subject),
      "runs": .count(summary.results.numbers.count),
      "points": .array(
        experiment.points.indices.flatMap { point in
          experiment.arms.indices.map { json(point, arm: $0) }
        }),
      "influences": byFigure { index in
        let shares = zip(summary.influences, summary.influences(on: index))
        return .object(shares.map { .init(key: $0, value: .number($1.share)) })
      },
    ]
  }

  private func byFigure(_ value: (Int) -> JSON) -> JSON {
    .object(figures.enumerated().map { .init(key: $1.key, value: value($0)) })
  }

  private func json(_ point: Int, arm: Int) -> JSON {
    let levels = zip(experiment.dimensions, experiment.points[point].levels)
    let location = levels.map { dimension, level in
      JSON.Member(
        key: dimension.name, value: Double(level.name).map(JSON.number) ?? .string(level.name))
    }
    var members: [JSON.Member] = [.init(key: "at", value: .object(location))]
    if hasVariants {
      members.append(.init(key: "variant", value: .string(experiment.arms[arm].name)))
    }
    members.append(.init(key: "runs", value: .count(summary.count(at: point, arm: arm))))
    let means = byFigure { .optional(summary.estimate($0, at: point, arm: arm), json) }
    members.append(.init(key: "figures", value: means))
    if arm > 0 {
      let differences = byFigure { .optional(summary.difference($0, at: point, arm: arm), json) }
      members.append(.init(key: "differences", value: differences))
    }
    return .object(members)
  }

  private func json(_ estimate: Estimate) -> JSON {
    [
      "mean": .number(estimate.mean), "margin": .optional(estimate.margin, JSON.number),
      "deviation": .number(estimate.deviation),
    ]
  }
}
