import Witan
import WitanEvents
import WitanReport
import WitanRollupEvents
import WitanText

/// The comparison of slashing models.
package struct SlashingSection: EventView {
  private var trial: SlashingTrial

  /// `number` returns the parameter of a model, or nil for its default.
  package init(trusting node: NodeID = NodeID(0), number: (String) -> Int? = { _ in nil }) {
    let models = NamedModel.all.map { model in
      let given = model.number.map {
        min(max(number(model.name) ?? $0.usual, $0.range.lowerBound), $0.range.upperBound)
      }
      return (model.name + (given.map { ":\($0)" } ?? ""), model.model(given))
    }
    trial = SlashingTrial(models, trusting: node)
  }

  package mutating func add(_ event: Event) { trial.add(event) }

  /// What a reader should know before the figures.
  var warnings: [HTMLDocument.Block] {
    [wrongPenalties, trial.caveat].compactMap { $0.map { .warning($0) } }
  }

  /// The models that slash honest validators; nil if there is none.
  private var wrongPenalties: String? {
    let counts = trial.outcomes.map { ($0.model, $0.wronglySlashed.count) }.filter { $0.1 > 0 }
    guard !counts.isEmpty else { return nil }
    let list = counts.sorted { $0.1 > $1.1 }.map { "\(Human.count($1)) by \($0)" }.listed(by: "and")
    return "Honest validators would be slashed: \(list)."
  }

  var figure: (value: String, meaning: String) {
    let outcomes = trial.outcomes
    return (
      Human.count(outcomes.map(\.wronglySlashed.count).max() ?? 0),
      "honest validators slashed by the harshest of \(outcomes.count) models"
    )
  }

  package var blocks: [HTMLDocument.Block] {
    let outcomes = trial.outcomes
    var blocks: [HTMLDocument.Block] = [
      .text(
        "Models use the view of validator \(trial.node), or votes. A validator is faulty if the simulation made it "
          + "lazy, Byzantine, absent or an offender. witan events slashing has more options."),
      .table(table(outcomes)),
    ]
    let charts = [
      chart("Honest validators slashed", outcomes, \.wronglySlashed),
      chart("Faulty validators slashed", outcomes, \.rightlySlashed),
    ]
    blocks += charts.filter { !$0.lines.isEmpty }.map { .chart($0) }
    if let outcome = outcomes.first(where: { $0.rounds.contains { !$0.ballots.isEmpty } }) {
      blocks.append(.chart(votes(in: outcome)))
    }
    return blocks
  }

  private func chart(
    _ title: String, _ outcomes: [SlashingOutcome],
    _ slashed: (SlashingOutcome) -> [SlashingOutcome.SlashedValidator]
  ) -> LineChart {
    LineChart(
      title: title, note: "Models without a line slash none.", x: Axis("seconds since the start"),
      y: Axis("validators"),
      // The same models in both charts, so that each keeps its colour.
      lines: outcomes.filter { !($0.wronglySlashed + $0.rightlySlashed).isEmpty }.map { outcome in
        let times = slashed(outcome).map(\.slashedAt)
        let points = Set(times + [0, trial.end]).sorted().map { time in
          LineChart.Point(x: time.inSeconds, y: Double(times.count { $0 <= time }))
        }
        return .init(name: outcome.model, points: points, .stepped)
      })
  }

  /// The votes for each payload over time.
  private func votes(in outcome: SlashingOutcome) -> LineChart {
    let ballots = outcome.rounds.flatMap { round in round.ballots.map { (round.number, $0) } }
      .sorted { ($1.1.slots.count, $0.0) < ($0.1.slots.count, $1.0) }
    return LineChart(
      title: "Votes by \(outcome.model)",
      note: ballots.count > Self.mostBallots
        ? "The \(Self.mostBallots) payloads with most votes." : "",
      x: Axis("slot"), y: Axis("votes"),
      lines: ballots.prefix(Self.mostBallots).map { round, ballot in
        .init(
          name: (outcome.rounds.count > 1 ? "round \(round), " : "")
            + "payload \(ballot.payload) against \(ballot.members.count)",
          points: ballot.slots.enumerated().map { .init(x: Double($1), y: Double($0 + 1)) },
          .stepped)
      },
      limits: outcome.rounds.prefix(1).map { .height("quorum", Double($0.length / 2 + 1)) })
  }

  private static let mostBallots = 5

  private func table(_ outcomes: [SlashingOutcome]) -> DataTable {
    var table = DataTable([
      "model", "honest slashed", "faulty slashed", "faulty not slashed",
      "median detection time", "stakes lost",
    ])
    for outcome in outcomes {
      var honest = DataTable.Cell.count(outcome.wronglySlashed.count)
      honest.isWarning = !outcome.wronglySlashed.isEmpty
      table.append([
        .init(outcome.model), honest, .count(outcome.rightlySlashed.count),
        .count(outcome.missed.count),
        .time(outcome.detection),
        .number(Double(outcome.loss) / 1e6),
      ])
    }
    return table
  }
}
