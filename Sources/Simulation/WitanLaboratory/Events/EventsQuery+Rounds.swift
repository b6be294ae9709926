import Witan
import WitanEvents
import WitanProgram
import WitanText

/// `witan events FILE key` for a PBFT cluster: all decided blocks, or the stages of one.
extension EventsQuery {
  package func printRounds() throws {
    var limits = Monitor.Limits()
    limits.rounds = 1_000_000
    var monitor = Monitor(limits: limits)
    var steps: [Event] = []
    let slot = options.slots.flatMap { $0.count == 1 ? $0.lowerBound : nil }
    let filters = [
      EventFilter(Monitor.sources.union(.stagesOfBlock), slots: options.slots),
      EventFilter([.machinePresent]),
    ]
    try readEvents(filters) { event in
      monitor.record(event)
      if event.slot == slot, EventKinds.stagesOfBlock.contains(event.kind) { steps.append(event) }
    }
    if let slot, steps.isEmpty {
      throw WitanError("it has no block \(slot)", remedy: "leave out --slot to list all", in: file)
    }
    var window = LineWindow(options, output)
    let rounds = monitor.rounds.filter { _ in window.admit() }
    guard slot != nil else {
      output.show(rounds.map(\.facts))
      return window.finish(output)
    }
    let round: [Fact] = rounds.first?.facts ?? []
    output.record((round + [Fact("events", .array(steps.map(study.events.json)))]).json)
    output.table(TextTable(records: rounds.map(\.facts)))
    if !rounds.isEmpty { output.line() }
    show(steps, monitor.roster)
  }

  private func show(_ steps: [Event], _ roster: ReplicaRoster) {
    var table = TextTable([.init("", .right), .init(""), .init(""), .init("")])
    for event in steps {
      let since = event.time - (steps.first?.time ?? 0)
      table.append(
        .init("+\(Human.decimal(Double(since.rawValue) / 1e3, places: 3)) ms", .faint),
        .init(roster.label(of: event.actor), .hue(Int(event.actor.rawValue))),
        .init(study.events[event.kind].name, event.style(in: study)),
        .init(event.particulars(in: study), .faint))
    }
    output.table(table, indent: 2)
  }
}
