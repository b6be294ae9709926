import CWitanSystem
import WitanEventFiles
import WitanEvents
import WitanText

/// `witan events FILE timeline`: a line per event, with the number of attestations so far.
extension EventsQuery {
  func printTimeline() throws {
    var timeline = Timeline(of: options.node, slots: options.slots)
    var filters = timeline.sources
    // The end of the simulation ends `--follow`.
    if options.follows { filters.append(EventFilter([.simulationEnd])) }
    let reader = try EventReader(path: file, matching: filters)
    var page = PageCounter(options, output)
    reading: while true {
      let events = try reader.next()
      for event in events {
        let isMeant = options.times?.contains(event.time) ?? true
        guard let entry = timeline.add(event), isMeant,
          options.kinds.isEmpty || options.kinds.contains(event.kind)
        else { continue }
        if page.admit() { show(entry) }
        if page.isCut { break reading }
      }
      guard events.isEmpty else { continue }
      guard options.follows, !reader.isOver else { break }
      output.flush()
      witan_usleep(100_000)
    }
    page.finish(output)
    if let shortfall = reader.shortfall, !page.isCut { output.warning(shortfall) }
  }

  private func show(_ entry: Timeline.Entry) {
    let event = entry.event
    if output.printsJSON {
      var members = event.json.members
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
    line += "  \(output.paint(event.kind.name.padded(to: 26), event.style))"
    line += "  \(event.parties.padded(to: 9))  \(output.paint(event.particulars, .faint))"
    while line.last == " " { line.removeLast() }
    output.line(line)
  }
}

/// Selects lines by `--offset` and `--count`.
struct PageCounter {
  private let offset: Int
  private let limit: Int
  private var count = 0
  private(set) var isCut = false

  init(_ options: EventsOptions, _ output: Output) {
    offset = options.offset
    limit = options.limit(for: output)
  }

  var continuation: String {
    "… and more: --offset \(offset + limit) goes on, --count 0 prints all"
  }

  /// Counts a line, and returns whether it is on the page.
  mutating func admit() -> Bool {
    count += 1
    isCut = count - offset > limit
    return count > offset && !isCut
  }

  /// Prints how to see the other lines.
  func finish(_ output: Output) {
    if isCut {
      output.line(continuation, style: .faint)
    } else if count <= offset {
      output.line(
        count == 0
          ? "Nothing matches." : "There are only \(count) lines; --offset skips all of them.")
    }
  }
}
