import WitanEvents
import WitanText

final class EventTextReader: EventSource {
  private let path: String
  private let isJSON: Bool
  private let lines: LineReader
  private var decoder = EventLineDecoder()
  private var count = 0

  init(_ path: String, isJSON: Bool) throws(Diagnostic) {
    self.path = path
    self.isJSON = isJSON
    lines = try LineReader(path)
  }

  func next() throws(Diagnostic) -> [Event] {
    var events: [Event] = []
    while events.isEmpty {
      while let line = lines.next() {
        guard !line.isEmpty else { continue }
        do throws(Diagnostic) {
          if isJSON {
            events.append(try decoder.readObject(line))
          } else if decoder.isReady {
            events.append(try decoder.readRow(line))
          } else {
            try decoder.readHeader(line)
          }
        } catch {
          throw Diagnostic(
            path, line: lines.number, problem: error.problem, remedy: error.remedy)
        }
      }
      guard events.isEmpty else { break }
      guard try lines.fill() else {
        // A JSON object is complete if its brace is closed. The last number of a CSV row may be
        // cut.
        if isJSON, let last = try? decoder.readObject(lines.rest) {
          lines.takeRest()
          events.append(last)
        }
        break
      }
    }
    count += events.count
    return events
  }

  /// A text file has no end marker.
  let isOver = false

  var shortfall: String? {
    guard !lines.rest.isEmpty || (!isJSON && !decoder.isReady) else { return nil }
    return
      "\(path.quotedPath) was cut short in line \(lines.number + 1); the \(Human.count(count)) events before are whole"
  }
}
