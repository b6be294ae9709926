import WitanEvents
import WitanProgram
import WitanReport
import WitanRollupSimulation
import WitanText

/// The options of `witan rollup fernet`.
struct FernetOptions: Sendable {
  var changes: [SettingChange<FernetScenario>] = []
  var traces = false

  /// Throws if the settings contradict each other.
  func scenario() throws(WitanError) -> FernetScenario {
    var scenario = FernetScenario()
    for change in changes { try change.apply(to: &scenario) }
    guard let flaw = scenario.flaw else { return scenario }
    let given = changes.filter { flaw.subject.contains($0.name) }.map(\.spelling)
    throw WitanError("\(given.joined(separator: " ")): \(flaw.problem)", remedy: flaw.remedy)
  }

  static let parameters: [Parameter<FernetOptions>] =
    [.flag("trace", \.traces, "print every phase with its transfers")]
    + FernetScenario.settings.map { .setting($0, of: FernetScenario(), \.changes) }
}

/// `witan rollup fernet`: the economic model of sequencer selection.
enum FernetCommand {
  static let command: Command = Command(
    "fernet", .rollUp, "simulate the economy of sequencers and provers",
    discussion: [
      "In each round sequencers propose, the best score leads, a prover posts a bond, the leader "
        + "reveals its block, and the prover proves it. Each step costs gas and has a deadline. Agents "
        + "act always, with a probability, or if they expect a profit.",
      "For sweeps and comparisons, use witan experiment with \"subject\": \"fernet\".",
    ],
    options: FernetOptions(),
    parameters: FernetOptions.parameters,
    examples: [
      Example("witan rollup fernet", "ten sequencers and ten provers for 1,000 blocks of L1"),
      Example(
        "witan rollup fernet --propose profit --post-bond profit --gas-pattern shock",
        "agents that seek profit, while gas is expensive"),
      Example(
        "witan rollup fernet --timesteps 20 --reveal 0.5 --uncles 1 --trace",
        "a few rounds, phase by phase"),
    ]
  ) { options, output in
    var run = try FernetRun(try options.scenario())
    var history: [JSON] = []
    var firstRound: [JSON] = []
    while !output.isInterrupted(), let step = run.step() {
      if step.end * 200 >= history.count * run.scenario.timesteps {
        history.append(json(step, of: run))
      }
      if step.round == 1 { firstRound.append(json(step, of: run)) }
      if options.traces { print(step, of: run, to: output) }
    }
    for (index, group) in run.figureGroups.enumerated() {
      var table = TextTable([.init(group.name), .init("", .right), .init("")])
      for value in group.values {
        let unit =
          value.figure.unit == .share || value.number == nil ? "" : value.figure.unit.rawValue
        table.append(.init(value.figure.title), .init(value.text), .init(unit, .faint))
      }
      if index > 0 || options.traces { output.line() }
      output.table(table)
    }
    let figures = run.figures.values.map { Fact($0.figure.key, .optional($0.number, JSON.number)) }
    let gaps = run.failedRuns
    if !gaps.isEmpty {
      var table = TextTable([.init("failed rounds in a row", .right), .init("times", .right)])
      for gap in gaps { table.append("\(gap.length)", "\(gap.count)") }
      output.line()
      output.table(table)
    }
    let details = [
      Fact("gaps", .list(gaps) { ["length": .count($0.length), "count": .count($0.count)] }),
      Fact("firstRound", .array(firstRound)), Fact("history", .array(history)),
    ]
    output.record(([Fact("seed", .unsigned(run.scenario.seed))] + figures + details).json)
    return .success
  }

  /// The command's JSON as a page of the dashboard.
  static func page(of result: JSON) -> JSON? {
    guard result != .null, let groups = try? FernetRun(FernetScenario()).figureGroups else {
      return nil
    }
    var blocks = groups.flatMap { name, values -> [HTMLDocument.Block] in
      let figures = values.map(\.figure).map {
        ($0.text(result[$0.key]?.real), $0.title + ($0.unit == "L1 blocks" ? ", in L1 blocks" : ""))
      }
      return [.heading(name.capitalised), .figures(figures)]
    }
    // The charts follow the figures of the first group, which is about rounds.
    blocks.insert(contentsOf: charts(of: result), at: 2)
    return ["blocks": .list(blocks, \.json)]
  }

  private static func charts(of result: JSON) -> [HTMLDocument.Block] {
    let steps = result["firstRound"]?.array ?? []
    let entries = steps.enumerated().map { lane, step in
      let start = step["start"]?.real ?? 0
      let end = step["end"]?.real ?? 0
      let agents = ["leader", "prover"].compactMap { role in
        step[role]?.string.map { "\(role) \($0)" }
      }
      return LaneChart.Entry(
        lane: lane, from: start, until: end > start ? end : nil,
        kind: step["success"] == true ? 0 : 1, tip: agents.joined(separator: ", "))
    }
    let phases = LaneChart(
      title: "The phases of the first round", note: "A phase without a bar takes no time on L1.",
      x: Axis("L1 blocks", covering: [0, steps.last?["end"]?.real ?? 0]),
      lanes: steps.map { $0["phase"]?.string ?? "" }, kinds: ["succeeded", "failed"],
      entries: entries)
    let gaps = (result["gaps"]?.array ?? []).map {
      ($0["length"]?.real ?? 0, $0["count"]?.real ?? 0)
    }
    guard !gaps.isEmpty else { return [.chart(phases), .text("No round has failed.")] }
    let histogram = Histogram(
      title: "Runs of failed rounds", x: Axis("failed rounds in a row"), sharesOf: "runs",
      groups: [.init(name: "", values: gaps)])
    return [.chart(phases), .chart(histogram)]
  }

  private static func print(_ step: FernetRun.Step, of run: FernetRun, to output: Output) {
    let isSettlement = step.phase == .settlement
    let failure = isSettlement ? "no block" : "expired"
    let parts = [
      step.isSuccess ? (isSettlement ? "block \(run.height)" : nil) : output.paint(failure, .bad),
      step.leader.map { "leader \(run.name(of: $0))" },
      step.prover.map { "prover \(run.name(of: $0))" },
    ]
    let span = "L1 \(step.start)" + (step.end > step.start ? "–\(step.end)" : "")
    output.line(
      "round \(step.round)  \(output.paint(step.phase.rawValue.padded(to: 12), .strong))  "
        + ([span] + parts.compactMap(\.self)).joined(separator: ", "))
    for transfer in step.transfers {
      let amount = Human.decimal(transfer.units.tokens, places: 6).padded(to: 14, .right)
      let text =
        "\(run.name(of: transfer.from)) → \(run.name(of: transfer.to)): \(transfer.reason.text)"
      output.line("\(amount)  \(text)", style: .faint)
    }
    if output.printsJSON { output.record(json(step, of: run)) }
  }

  private static func json(_ step: FernetRun.Step, of run: FernetRun) -> JSON {
    let supply = run.ledger.supply
    let tokens: JSON = [
      "circulating": .number(supply.circulating.tokens), "staked": .number(supply.staked.tokens),
      "burnt": .number(supply.burnt.tokens), "issued": .number(supply.issued.tokens),
    ]
    let transfers = step.transfers.map { transfer -> JSON in
      [
        "from": .string(run.name(of: transfer.from)), "to": .string(run.name(of: transfer.to)),
        "tokens": .number(transfer.units.tokens), "reason": .string(transfer.reason.text),
      ]
    }
    return [
      "round": .count(step.round), "phase": .string(step.phase.rawValue),
      "start": .count(step.start), "end": .count(step.end),
      "success": .bool(step.isSuccess), "height": .count(run.height),
      "leader": .optional(step.leader.map(run.name), JSON.string),
      "prover": .optional(step.prover.map(run.name), JSON.string),
      "gasPrice": .number(run.l1.gasPrice), "supply": tokens, "transfers": .array(transfers),
    ]
  }
}

extension FernetRun {
  /// `s3` for a sequencer, `p0` for a prover.
  fileprivate func name(of agent: Int) -> String {
    agent < scenario.sequencers ? "s\(agent)" : "p\(agent - scenario.sequencers)"
  }

  fileprivate func name(of account: FernetLedger.Account) -> String {
    switch account {
    case .balance(let agent): name(of: agent)
    case .stake(let agent): "stake of \(name(of: agent))"
    default: "\(account)"
    }
  }
}

extension FernetLedger.Reason {
  fileprivate var text: String {
    switch self {
    case .reward(let role): "reward as \(role)"
    case .fees(let role): "fees as \(role)"
    case .slash(let offence): "slashed for \(offence.rawValue)"
    case .feeBurn: "fees"
    default: "\(self)"
    }
  }
}
