import CWitanSystem
import WitanEventFiles
import WitanEvents
import WitanSystem
import WitanText

/// `witan events FILE export`: events in another format, or a selection.
extension EventsQuery {
  package func export() throws {
    var filters = [options.filter]
    if options.follows { filters.append(EventFilter([.simulationEnd])) }
    let reader = try EventReader(path: file, matching: filters)
    // Read first, so that an error doesn't cost an existing file.
    var events = try reader.next()
    let writer = try options.out.map {
      try EventWriter(path: $0, of: study.events, as: options.format)
    }
    let lines = EventLines(options.format ?? .jsonLines, of: study.events)
    if writer == nil, let header = lines.header { output.write(header) }
    var window = LineWindow(options, output)
    while true {
      let wanted = events.filter { options.filter.contains($0) && window.admit() }
      writer?.write(wanted[...])
      if let failure = writer?.failure { throw failure }
      if writer == nil { output.write(lines.text(of: wanted)) }
      if window.isCut { break }
      if events.isEmpty {
        guard options.follows, !reader.isOver else { break }
        writer?.flush()
        output.flush()
        witan_usleep(100_000)
      }
      events = try reader.next()
    }
    try writer?.finish()
    if let shortfall = reader.shortfall, !window.isCut { output.warning(shortfall) }
    // A summary would corrupt events on standard output.
    guard let out = options.out, let writer, !TextFile.isStandardOutput(out) else { return }
    output.line("\(out.quotedPath) has \(writer.count.counted("event"))")
    output.record(["file": .string(out), "events": .count(writer.count)])
  }
}
