import Glibc
import WitanEventFiles
import WitanEvents
import WitanText

/// `witan events FILE export`: events in another format, or a selection.
struct Export {
  let file: String
  let options: EventsOptions

  func run(_ output: Output) throws {
    var filters = [options.filter]
    if options.follows { filters.append(EventFilter([.simulationEnd])) }
    let reader = try EventReader(path: file, matching: filters)
    // Read first, so that an error doesn't cost an existing file.
    var events = try reader.next()
    let writer = try options.out.map { try EventWriter(path: $0, as: options.format) }
    let lines = EventLines(options.format ?? .jsonLines)
    if writer == nil, let header = lines.header { output.write(header) }
    var page = PageCounter(options, output)
    reading: while true {
      let isAtEnd = events.isEmpty
      events.removeAll { !options.filter.contains($0) }
      var wanted: [Event] = []
      for event in events {
        let position = page.next()
        if position == .within { wanted.append(event) }
        if position == .after { break }
      }
      writer?.write(wanted[...])
      if let failure = writer?.failure { throw failure }
      if writer == nil { output.write(lines.text(of: wanted)) }
      if page.isCut { break reading }
      if isAtEnd {
        guard options.follows, !reader.isOver else { break }
        writer?.flush()
        output.flush()
        usleep(100_000)
      }
      events = try reader.next()
    }
    try writer?.finish()
    if let shortfall = reader.shortfall, !page.isCut { output.warning(shortfall) }
    // A summary would corrupt events on standard output.
    guard let out = options.out, let writer, !TextFile.isStandardOutput(out) else { return }
    output.line("\(out.quotedPath) has \(writer.count.counted("event"))")
    output.record(["file": .string(out), "events": .count(writer.count)])
  }
}
