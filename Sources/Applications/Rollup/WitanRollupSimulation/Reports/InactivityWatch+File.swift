import WitanEventFiles
import WitanRollupEvents
import WitanText

extension InactivityWatch {
  /// Reads the events that were added to a file since the last call.
  public mutating func add(_ reader: EventReader) throws(WitanError) {
    while case let events = try reader.next(), !events.isEmpty { add(contentsOf: events) }
  }
}
