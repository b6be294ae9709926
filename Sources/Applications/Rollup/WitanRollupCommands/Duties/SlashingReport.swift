import Witan
import WitanEvents
import WitanProgram
import WitanRollupEvents
import WitanText

/// The results of slashing models side by side.
struct SlashingReport {
  let outcomes: [SlashingOutcome]
  let node: NodeID
  /// The length of the run.
  let slots: Int

  func show(_ output: Output) {
    output.line("Trusted node: \(node).")
    output.line()
    output.show(outcomes.map(facts))
    output.line()
    output.line(
      "missed: validators at fault that weren't slashed; after: median time from the first fault to the penalty"
    )
    for outcome in outcomes where !outcome.rounds.isEmpty { showVotes(of: outcome, output) }
  }

  private func showVotes(of outcome: SlashingOutcome, _ output: Output) {
    var table = TextTable([
      .init("round", .right), .init("payload", .right), .init("votes", .right),
      .init("first", .right),
      .init("last", .right), .init(""), .init("would slash"),
    ])
    for round in outcome.rounds {
      for ballot in round.ballots {
        let members = ballot.members.prefix(12).map(\.description).joined(separator: ", ")
        table.append(
          "\(round.number)", "\(ballot.payload)", TextTable.Cell("\(ballot.slots.count)", .strong),
          "\(ballot.slots.first ?? 0)", "\(ballot.slots.last ?? 0)",
          ballot.isExecuted ? TextTable.Cell("executed", .good) : "",
          TextTable.Cell(members + (ballot.members.count > 12 ? ", …" : "")))
      }
    }
    output.line()
    output.line("Votes by \(outcome.model)", style: .strong)
    output.table(table)
    guard let last = outcome.rounds.last, slots < (Int(last.number) + 1) * last.length else {
      return
    }
    output.line(
      "Round \(last.number) isn't over: it had \(slots % last.length) of \(last.length) slots, and a payload "
        + "needs \(last.length / 2 + 1) votes.")
  }

  private func facts(of outcome: SlashingOutcome) -> [Fact] {
    let wrongly = outcome.wronglySlashed.count
    let convicts = outcome.slashed.map { convict -> JSON in
      [
        "validator": .count(convict.validator.rawValue),
        "fault": .optional(convict.fault, JSON.string),
        "slashedAtMillis": .millis(convict.slashedAt),
        "stakeTaken": .number(Double(convict.loss) / 1e6),
      ]
    }
    return [
      Fact("model", .string(outcome.model), "model", nil, .strong),
      Fact("slashed", .count(outcome.slashed.count), "slashed"),
      Fact("truePositives", .count(outcome.rightlySlashed.count), "correctly"),
      Fact("falsePositives", .count(wrongly), "wrongly", nil, wrongly > 0 ? .bad : nil),
      Fact("falseNegatives", .count(outcome.missed.count), "missed"),
      Fact(
        "detectionMillis", .optional(outcome.detection, JSON.millis), "after",
        outcome.detection.map { Human.time($0) } ?? "-"),
      Fact(
        "stakesTaken", .number(Double(outcome.loss) / 1e6), "stakes taken",
        Human.decimal(Double(outcome.loss) / 1e6, places: 2)),
      Fact(
        "disputed", .optional(outcome.disputed) { .array($0.map { .count($0.rawValue) }) },
        "disputed", outcome.disputed.map { "\($0.count)" } ?? "-"),
      Fact("validators", .array(convicts)),
      Fact("missed", .array(outcome.missed.map { .count($0.rawValue) })),
      Fact("rounds", .array(outcome.rounds.map(json))),
    ]
  }

  private func json(of round: VotingRound) -> JSON {
    [
      "round": .count(round.number),
      "payloads": .array(
        round.ballots.map { ballot in
          [
            "payload": .count(ballot.payload),
            "validators": .array(ballot.members.map { .count($0.rawValue) }),
            "slots": .array(ballot.slots.map { .count($0) }),
            "executed": .bool(ballot.isExecuted),
          ]
        }),
    ]
  }
}
