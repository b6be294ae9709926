import WitanEvents
import WitanText

/// Events as text, for destinations that aren't files.
package struct EventLines {
  package let header: String?
  private let encoder: EventLineEncoder

  package init(_ format: EventFormat) {
    header = format == .csv ? EventField.header + "\n" : nil
    encoder = EventLineEncoder(isJSON: format != .csv)
  }

  package func text(of events: [Event]) -> String {
    var bytes: [UInt8] = []
    for event in events { encoder.append(event, to: &bytes) }
    return String(decoding: bytes, as: UTF8.self)
  }
}

extension Event {
  /// The event as in a `.jsonl` file.
  package var json: JSON {
    (try? JSON(parsing: EventLines(.jsonLines).text(of: [self]))) ?? .null
  }
}
