import Witan
import WitanEvents
import WitanLaboratory
import WitanProgram
import WitanRollupEvents
import WitanText

/// The rollup's parts of `witan events FILE summary`.
extension EventsQuery {
  package func slotFacts(_ slots: [SlotResult], _ outcomes: [(SlotResult.Outcome, Int)]) -> [Fact] {
    let blocks = slots.filter { $0.proposedAt != nil }
    func mean(_ count: (SlotResult) -> Int) -> String {
      Human.decimal(Double(blocks.reduce(0) { $0 + count($1) }) / Double(blocks.count), places: 1)
    }
    let spans = blocks.compactMap { result in
      result.submittedAt.map { $0 - (result.start ?? 0) }
    }
    let delay: Micros = spans.reduce(0, +) / UInt64(max(1, spans.count))
    let words = outcomes.map { "\(Human.count($0.1)) \($0.0.rawValue)" }.joined(separator: ", ")
    return [
      Fact(
        "slots", .count(slots.count), slots.isEmpty ? nil : "slots",
        "\(Human.count(slots.count)): \(words)"),
      Fact("outcomes", .object(outcomes.map { .init(key: $0.0.rawValue, value: .count($0.1)) })),
      Fact(
        "attestations",
        [
          "made": .count(slots.reduce(0) { $0 + $1.made }),
          "received": .count(slots.reduce(0) { $0 + $1.received }),
          "inTime": .count(slots.reduce(0) { $0 + $1.receivedInTime }),
        ], blocks.isEmpty ? nil : "attestations",
        "\(mean(\.made)) a block, \(mean(\.received)) of which reached the proposer, "
          + "\(mean(\.receivedInTime)) in time"),
      Fact(
        nil, .null, spans.isEmpty ? nil : "sent to L1", "\(Human.time(delay)) after the slot began"),
    ]
  }

  // MARK: A validator's view

  /// Reads the events from which a validator learns of blocks and attestations; nil for an
  /// observer of all validators.
  private func read(seenBy validator: NodeID?, _ body: (Event) -> Void) throws {
    var filters = [EventFilter(.actions, times: options.times)]
    if validator != nil { filters.append(EventFilter(node: validator, times: options.times)) }
    try readEvents(filters, body)
  }

  package func duties(seenBy validator: NodeID) throws {
    var book = DutyBook(observer: validator)
    try read(seenBy: validator) { book.add($0) }
    let epochs = book.views(seenBy: validator, slots: options.slots ?? 0...UInt32.max).filter {
      options.epoch == nil || options.epoch == $0.number
    }
    for epoch in epochs { output.record(epoch.summary) }
    let blocks = epochs.reduce(0) { $0 + $1.blocks }
    output.line(
      "Attestations seen by validator \(validator) in \(epochs.count.counted("epoch")) "
        + "with \(blocks.counted("block")):", style: .strong)
    var window = LineWindow(options, output)
    output.table(TextTable(records: epochs.totals.filter { _ in window.admit() }.map(\.facts)))
    window.finish(output)
  }

  // MARK: Comparison

  package func compare(_ validator: NodeID, with other: NodeID) throws {
    let name = other == .noNode ? "all of them" : "validator \(other)"
    var observed = [
      ObservedSlots(of: validator), ObservedSlots(of: other == .noNode ? nil : other),
    ]
    for index in observed.indices {
      try read(seenBy: observed[index].validator) { observed[index].add($0) }
    }
    let discrepancies = observed[0].discrepancies(with: observed[1]).filter {
      (options.epoch == nil || observed[0].epoch(of: $0.slot) == options.epoch)
        && options.slots?.contains($0.slot) != false
    }
    var window = LineWindow(options, output)
    let records = discrepancies.filter { _ in window.admit() }.map {
      [
        Fact("slot", .count($0.slot), "slot", "\($0.slot)"),
        Fact("attester", $0.attester.json, "attester", "\($0.attester)"),
        $0.first.fact("firstSeenMillis", "validator \(validator)"),
        $0.second.fact("secondSeenMillis", name),
      ]
    }
    guard !discrepancies.isEmpty else {
      return output.line("Validator \(validator) and \(name) saw the same attestations.")
    }
    output.line(
      "\(discrepancies.count.counted("attestation")) that only one of them saw: validator \(validator) or \(name)",
      style: .strong)
    output.show(records)
    window.finish(output)
  }
}

extension Optional<ObservedMessage> {
  fileprivate func fact(_ key: String, _ title: String) -> Fact {
    guard let time = self?.time else { return Fact(key, nil, title, "never", .bad) }
    return Fact(key, .millis(time), title, Human.time(time))
  }
}

extension EpochView {
  fileprivate var summary: JSON {
    [
      "epoch": .unsigned(number), "blocks": .count(blocks),
      "members": .array(members.map(\.facts.json)),
    ]
  }
}

extension EpochView.Member {
  fileprivate var facts: [Fact] {
    [
      Fact("validator", validator.json, "validator", "\(validator)"),
      Fact("expected", .count(attestationsDue), "expected"),
      Fact("seen", .count(seenByGossip), "seen"),
      Fact("onL1", .count(seenOnL1), "on L1"), Fact("missed", .count(attestationsMissed), "missed"),
      Fact(
        "missedShare", .number(missedShare), "", "\(Human.decimal(missedShare * 100, places: 0)) %",
        missedShare >= 0.75 ? .bad : attestationsMissed == 0 ? .good : nil),
    ]
  }
}
