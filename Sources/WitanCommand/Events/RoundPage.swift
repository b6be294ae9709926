import Witan
import WitanEvents
import WitanText

/// `witan events FILE key` for a PBFT cluster: all decided blocks, or the stages of one.
struct RoundPage {
  let file: String
  let options: EventsOptions

  func print(to output: Output) throws {
    var limits = Monitor.Limits()
    limits.rounds = 1_000_000
    var monitor = Monitor(limits: limits)
    var steps: [Event] = []
    let slot = options.slots.flatMap { $0.count == 1 ? $0.lowerBound : nil }
    let filters = [
      EventFilter(Monitor.sources.union(.key), slots: options.slots),
      EventFilter([.machinePresent]),
    ]
    try EventsCommand.read(file, filters, output: output) { event in
      monitor.record(event)
      if event.slot == slot, EventKinds.key.contains(event.kind) { steps.append(event) }
      return true
    }
    if let slot, steps.isEmpty {
      throw Diagnostic("it has no block \(slot)", remedy: "leave out --slot to list all", in: file)
    }
    var page = PageCounter(options, output)
    let rounds = monitor.rounds.filter { _ in page.next() == .within }
    if slot == nil {
      for round in rounds { output.record(round.json) }
    } else if !steps.isEmpty {
      let round = rounds.first?.json.members ?? []
      output.record(.object(round + [.init(key: "events", value: .array(steps.map(\.json)))]))
    }
    if !rounds.isEmpty { output.table(TextTable(records: rounds.map(\.facts))) }
    guard !steps.isEmpty else { return page.finish(output) }
    if !rounds.isEmpty { output.line() }
    show(steps, monitor.roster, output)
  }

  private func show(_ steps: [Event], _ roster: ReplicaRoster, _ output: Output) {
    var table = TextTable([.init("", .right), .init(""), .init(""), .init("")])
    for event in steps {
      let since = event.time - (steps.first?.time ?? 0)
      table.append(
        .init("+\(Human.decimal(Double(since.rawValue) / 1e3, places: 3)) ms", .faint),
        .init(roster.label(of: event.actor), .hue(Int(event.actor.rawValue))),
        .init(event.kind.name, event.style), .init(event.particulars, .faint))
    }
    output.table(table, indent: 2)
  }
}
