import CWitanSystem
import WitanEventFiles
import WitanEvents
import WitanLaboratory
import WitanRollupEvents
import WitanText

/// `witan events FILE timeline`: a line per event, with the number of attestations so far.
extension EventsQuery {
  func printTimeline() throws {
    var timeline = Timeline(of: options.node, slots: options.slots)
    var filters = timeline.sources
    // The end of the simulation ends `--follow`.
    if options.follows { filters.append(EventFilter([.simulationEnd])) }
    let reader = try EventReader(path: file, matching: filters)
    var window = LineWindow(options, output)
    reading: while true {
      let events = try reader.next()
      for event in events {
        let isMeant = options.times?.contains(event.time) ?? true
        guard let entry = timeline.add(event), isMeant,
          options.kinds.isEmpty || options.kinds.contains(event.kind)
        else { continue }
        if window.admit() { show(entry) }
        if window.isCut { break reading }
      }
      guard events.isEmpty else { continue }
      guard options.follows, !reader.isOver else { break }
      output.flush()
      witan_usleep(100_000)
    }
    window.finish(output)
    if let shortfall = reader.shortfall, !window.isCut { output.warning(shortfall) }
  }

  private func show(_ entry: Timeline.Entry) {
    let event = entry.event
    if output.printsJSON {
      var members = study.events.json(of: event).members
      members.append(.init(key: "since_slot_ms", value: .optional(entry.sinceStart, JSON.millis)))
      members.append(.init(key: "attested", value: .optional(entry.attestations, JSON.count)))
      members.append(.init(key: "committee", value: .count(entry.committee)))
      output.record(.object(members))
      return
    }
    let count = entry.attestations.map { "[\($0)/\(entry.committee)]" } ?? ""
    let slot = event.slot == Event.noSlot ? "" : "slot \(event.slot)"
    let since = entry.sinceStart.map {
      "+\(Human.decimal(Double($0.rawValue) / 1e6, places: 3))"
    }
    let clock = Human.decimal(Double(event.time.rawValue) / 1e6, places: 3)
    let width = "[\(entry.committee)/\(entry.committee)]".count
    var line = output.paint(clock.padded(to: 10, .right), .faint)
    line += "  \(slot.padded(to: 9)) \(output.paint((since ?? "").padded(to: 8, .right), .faint))  "
    line += output.paint(count.padded(to: width, .right), .strong)
    line += "  \(output.paint(event.kind.name.padded(to: 26), event.style(in: study)))"
    line +=
      "  \(event.parties.padded(to: 9))  \(output.paint(event.particulars(in: study), .faint))"
    while line.last == " " { line.removeLast() }
    output.line(line)
  }
}
