import Witan
import WitanEvents
import WitanLaboratory
import WitanLedger
import WitanProgram
import WitanRollupEvents
import WitanText

/// `witan events FILE summary`: totals of all events, or the attestations that a validator saw.
extension EventsQuery {
  func printSummary() throws {
    guard options.kinds.isEmpty || options.validator == nil else {
      throw WitanError("--kind doesn't go with --validator", remedy: "leave one of them out")
    }
    switch (options.node, options.comparison) {
    case (let validator?, let other?): try compare(validator, with: other)
    case (let validator?, nil): try duties(seenBy: validator)
    case (nil, _): try printTotals()
    }
  }

  // MARK: Totals

  private func printTotals() throws {
    var tally = EventTally()
    var results = SlotResults()
    var monitor = Monitor()
    try readEvents([options.filter]) { event in
      tally.add(event)
      results.add(event)
      monitor.record(event)
    }
    let slots = results.slots.filter { $0.start != nil }
    let outcomes = SlotResult.Outcome.allCases.map { outcome in
      (outcome, slots.count { $0.outcome == outcome })
    }.filter { $0.1 > 0 }
    var facts = [
      Fact("events", .count(tally.count)),
      Fact("firstMillis", .optional(tally.first, JSON.millis)),
      Fact("lastMillis", .optional(tally.last, JSON.millis)),
    ]
    facts += slotFacts(slots, outcomes)
    facts += [
      Fact("replicas", monitor.machines.isEmpty ? nil : monitor.facts.json),
      Fact("kinds", .object(tally.kinds.map { .init(key: $0.name, value: .count(tally[$0])) })),
    ]
    output.record(facts.json)
    guard let first = tally.first, let last = tally.last else {
      return output.line("No events match.")
    }
    output.line(
      "\(Human.count(tally.count)) events in \(Human.time(last - first))"
        + (first > 0 ? ", from \(Human.time(first)) on" : ""), style: .strong)
    output.line()
    for table in [facts.table, monitor.machines.isEmpty ? TextTable([]) : monitor.facts.table]
    where !table.rows.isEmpty {
      output.table(table)
      output.line()
    }
    var table = TextTable([.init("events", .right), .init("kind")])
    for kind in tally.kinds.sorted(by: { tally[$0] > tally[$1] }) {
      table.append(.init(Human.count(tally[kind])), .init(kind.name))
    }
    output.table(table)
  }
}
