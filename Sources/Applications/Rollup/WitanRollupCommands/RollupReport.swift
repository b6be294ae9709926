import Witan
import WitanEvents
import WitanProgram
import WitanRollup
import WitanRollupSimulation
import WitanText

/// The output of `witan rollup`.
package struct RollupReport {
  let scenario: RollupScenario
  let metrics: RollupMetrics
  let result: RollupResult
  let digest: Digest
  let events: Int
  let wallMillis: Double

  var table: [RunFigures.Value] { metrics.figures(of: scenario, result) }

  /// Reasons for which the network is slower than requested.
  var limits: [String] {
    var limits: [String] = []
    let pending = Double(result.pendingTransactions)
    let sent = Double(metrics.submittedTransactions)
    if scenario.tps > 0, sent > 0, pending < 0.95 * sent {
      if metrics.fullBlocks > 0 {
        limits.append(
          "\(metrics.fullBlocks) blocks were full: a transaction takes \(scenario.execution) to "
            + "execute, and proposers have an eighth of a slot")
      }
      if metrics.submitted < metrics.slots {
        limits.append(
          "\(metrics.slots - metrics.submitted) of \(metrics.slots) slots had no block with enough "
            + "attestations in time")
      }
    }
    if metrics.updates.longest > .seconds(30) {
      limits.append(
        "\(Human.time(metrics.updates.longest)) passed between two pending blocks, which is more "
          + "than 30 s")
    }
    if scenario.proving, result.tips.proven < result.tips.pending {
      limits.append(
        "\(result.tips.pending.rawValue - result.tips.proven.rawValue) blocks aren't proven")
    }
    return limits
  }

  func print(to output: Output) {
    output.table(facts.table)
    output.line()
    var table = TextTable([.init("time or rate"), .init("", .right)])
    for value in self.table { table.append(.init(value.figure.title), .init(value.text)) }
    output.table(table)
    for limit in limits { output.line("limited: \(limit)") }
  }

  private var refusals: [(key: ContractError, count: Int)] {
    metrics.refusals.sorted { $0.key.rawValue < $1.key.rawValue }.map { ($0.key, $0.value) }
  }

  private func tokens(_ amount: UInt64, per token: Double = 1e6) -> String {
    "\(Human.number(Double(amount) / token)) tokens"
  }

  var facts: [Fact] { progress + economy + log }

  private var progress: [Fact] {
    let tips = result.tips
    let available = metrics.available
    let range = available.least == available.most ? "" : "\(available.least) to "
    let online = "\(range)\(available.most) \(available.most == 1 ? "was" : "were")"
    let isEmpty = metrics.slots == 0
    let perBlock =
      metrics.proposed == 0 ? 0 : Double(metrics.attestations) / Double(metrics.proposed)
    var facts = [
      Fact("seed", .unsigned(scenario.seed)),
      Fact(
        "validators", .count(scenario.validators), "validators",
        "\(Human.count(scenario.validators)), of which \(online) online"
      ),
      Fact(
        "slots", .count(metrics.slots), "slots",
        "\(metrics.slots), \(metrics.missedSlots) without a proposal"),
      Fact(
        "proposed", .count(metrics.proposed), "blocks",
        "\(metrics.proposed) proposed, \(tips.pending) pending, \(tips.proven) proven, "
          + "\(tips.finalised) final"),
      Fact(
        "invalid", .count(metrics.invalid), scenario.invalidBlocks > 0 ? "invalid blocks" : nil,
        "\(metrics.invalid) proposed"),
      Fact("pending", .unsigned(tips.pending.rawValue)),
      Fact("proven", .unsigned(tips.proven.rawValue)),
      Fact("finalised", .unsigned(tips.finalised.rawValue)),
    ]
    if scenario.tps > 0 {
      facts.append(
        .text(
          "transactions",
          "\(Human.count(Int(metrics.submittedTransactions))) sent, "
            + "\(Human.count(Int(result.pendingTransactions))) pending, "
            + "\(Human.count(Int(result.provenTransactions))) proven"))
    }
    let gap = result.gaps.map(\.length).max()
    let narrowed = metrics.firstNarrowedEpoch
    facts += [
      Fact("missedSlots", .count(metrics.missedSlots)),
      Fact(
        "gaps",
        .object(result.gaps.map { .init(key: "\($0.length)", value: .count($0.count)) }),
        "longest gap", gap.map { "\($0.counted("slot")) without a block" } ?? "none"),
      Fact(
        "firstNarrowedEpoch", .optional(narrowed) { .unsigned($0.rawValue) },
        narrowed == nil ? nil : "inactivity rule",
        narrowed.map { "left absent validators out of committees from epoch \($0.rawValue) on" }),
      Fact(
        "attestationsPerBlock", .number(perBlock), "attestations",
        "\(Human.decimal(perBlock, places: 1)) per block"),
      Fact(
        "validatorsAvailable",
        [
          "mean": .number(isEmpty ? 0 : Double(available.sum) / Double(metrics.slots)),
          "min": .count(isEmpty ? 0 : available.least), "max": .count(available.most),
        ]),
    ]
    return facts + refusals.map { .text("refused by L1", "\($0.count): \($0.key.description)") }
  }

  private var economy: [Fact] {
    let slashings = metrics.slashings.sorted { $0.key.rawValue < $1.key.rawValue }
    let reasons = slashings.map { "\($0.value) for \($0.key.reason)" }.joined(separator: ", ")
    return [
      Fact("rewards", .unsigned(result.rewards), "rewards", tokens(result.rewards)),
      Fact(
        "slashed", .unsigned(result.slashed), result.slashed > 0 ? "slashed" : nil,
        "\(tokens(result.slashed)): \(reasons)"),
      Fact(
        "slashings",
        .object(slashings.map { .init(key: "\($0.key)", value: .count($0.value)) })),
      Fact("equivocations", .count(metrics.equivocations)),
      Fact(
        "l1Fees", .unsigned(result.l1Fees), result.l1Fees > 0 ? "fees on L1" : nil,
        tokens(result.l1Fees, per: 1e12)),
      Fact("refused", .object(refusals.map { .init(key: "\($0.key)", value: .count($0.count)) })),
    ]
  }

  private var log: [Fact] {
    [
      Fact("reorganisedBlocks", .count(metrics.takenBack)),
      Fact("lostMessages", .count(metrics.lostMessages)),
      Fact("submittedTransactions", .unsigned(metrics.submittedTransactions)),
      Fact("pendingTransactions", .unsigned(result.pendingTransactions)),
      Fact("provenTransactions", .unsigned(result.provenTransactions)),
      Fact(
        "metrics",
        .object(table.map { .init(key: $0.figure.key, value: .optional($0.number, JSON.number)) })),
      Fact("limits", .strings(limits)),
      Fact("eventCount", .count(events), "events"),
      Fact("digest", .string(digest.hex), "digest"),
      Fact(
        "wallMillis", .number(wallMillis), "wall time", Human.time(nanoseconds: wallMillis * 1e6)),
    ]
  }
}

extension ContractEvent.Offence {
  /// The reason of a penalty, as it follows "for".
  fileprivate var reason: String {
    switch self {
    case .named: "two blocks in one slot"
    case .invalidBlock: "an invalid block"
    case .noContribution: "not contributing to a seed"
    }
  }
}
