import Witan
import WitanEvents
import WitanProgram
import WitanRollupEvents
import WitanText

/// Output of duties as tables and JSON.
struct DutyOutput {
  let output: Output

  func show(_ report: Inactivity, seenBy node: NodeID, window: Int) {
    let point = report.synchedTo
    let l1 = point.l1Block.map { "block \($0) of L1" } ?? "no block of L1"
    output.line("As node \(node) saw it, up to \(l1) and block \(point.l2Block) of the rollup:")
    output.line()
    guard !report.validators.isEmpty else {
      output.line("All validators fulfilled their last duty.")
      return
    }
    var table = TextTable([
      .init("validator", .right), .init("address"), .init("last active at", .right),
      .init("attestations", .right), .init("rate", .right), .init("in slots"),
      .init("proposals", .right), .init("rate", .right), .init("in slots"),
    ])
    for entry in report.validators {
      let last = [entry.lastBlockAttestedAt, entry.lastBlockProposedAt].compactMap { $0 }.max()
      table.append(
        TextTable.Cell("\(entry.validator)", .strong),
        TextTable.Cell(
          entry.address.utf8.count > 12 ? "\(entry.address.prefix(10))…" : entry.address),
        TextTable.Cell(last.map { Human.time($0) } ?? "never"),
        "\(entry.missedAttestationsStreak)", Self.share(entry.missedAttestationsRate),
        Self.slots(of: entry.why.filter { $0.duty == .attestation }),
        "\(entry.missedProposalsStreak)", Self.share(entry.missedProposalsRate),
        Self.slots(of: entry.why.filter { $0.duty == .proposal }))
    }
    output.table(table)
    output.line()
    output.line(
      "Streaks count duties missed since the validator was last active; rates cover the last \(window) epochs."
    )
    output.line("--json has full addresses, and the event that proves each duty.")
  }

  private static func share(_ share: Double) -> TextTable.Cell {
    TextTable.Cell("\(Human.decimal(share * 100, places: 0))%", share >= 0.5 ? .bad : nil)
  }

  /// The last missed slots, with ranges: `…, 5–9, 12`.
  private static func slots(of misses: [Inactivity.Miss]) -> TextTable.Cell {
    var ranges: [ClosedRange<UInt32>] = []
    for slot in misses.map(\.slot) {
      if let last = ranges.last, last.upperBound + 1 == slot {
        ranges[ranges.count - 1] = last.lowerBound...slot
      } else {
        ranges.append(slot...slot)
      }
    }
    let texts = ranges.suffix(2).map {
      $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)–\($0.upperBound)"
    }
    return TextTable.Cell((ranges.count > 2 ? ["…"] + texts : texts).joined(separator: ", "))
  }

  /// An epoch as a node saw it, beside what really happened.
  func show(_ view: EpochView, beside real: EpochView) {
    let members = zip(view.members, real.members).map { member, truth in
      [
        Fact("validator", member.validator.json, "validator", "\(member.validator)", .strong),
        Fact("attestationsDue", .count(member.attestationsDue), "due"),
        Fact("seenByGossip", .count(member.seenByGossip), "by gossip"),
        Fact("seenOnL1", .count(member.seenOnL1), "on L1"),
        Fact("attestationsMissed", .count(member.attestationsMissed), "missed"),
        Fact(
          "missedRate", .number(member.missedShare), "rate", cell: Self.share(member.missedShare)),
        Fact(
          "reallyMissed", .count(truth.attestationsMissed), "really", nil,
          member.attestationsMissed == truth.attestationsMissed ? nil : .doubtful),
        Fact("proposalsDue", .count(member.proposalsDue), "proposals"),
        Fact("proposalsMissed", .count(member.proposalsMissed), "missed"),
      ]
    }
    let node = view.observer ?? .noNode
    output.line("The attestations of epoch \(view.number) as node \(node) saw them:")
    output.line()
    output.table(TextTable(records: members))
    output.record([
      "epoch": .count(view.number), "node": .count(node.rawValue),
      "members": .array(members.map(\.json)),
    ])
  }

  /// The nodes that received a validator's attestations.
  func show(_ records: [AttestationRecord], of validator: Int) {
    guard !records.isEmpty else {
      return output.line("Nothing was due from validator \(validator).")
    }
    output.line("The attestations that were due from validator \(validator):")
    output.line()
    output.show(records.map(Self.facts))
  }

  private static func facts(of record: AttestationRecord) -> [Fact] {
    let known = record.witnesses - record.unaware.count
    let named = record.unaware.prefix(8).map(\.description).joined(separator: ", ")
    return [
      Fact("slot", .count(record.slot), "slot", "\(record.slot)", .strong),
      .verdict("attested", record.hasAttested),
      Fact("onL1", .bool(record.isOnL1), "on L1"),
      Fact("receivedBy", .count(known), "received by", "\(known) of \(record.witnesses)"),
      Fact("witnesses", .count(record.witnesses)),
      Fact(
        "unaware", .array(record.unaware.map(\.json)), "not by",
        known > 0 ? named + (record.unaware.count > 8 ? ", …" : "") : "", .doubtful),
    ]
  }
}
