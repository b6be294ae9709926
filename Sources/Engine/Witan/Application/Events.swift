/// A place among a network's events, which is the same on all its nodes. Its text is like `17@5`.
public struct EventCursor: Hashable, Comparable, Codable, Canonical, LosslessStringConvertible {
  /// The number of events that were emitted up to this place.
  public let number: UInt64
  /// The block that emitted the last event before this place.
  public let block: SequenceNumber

  /// The place before the first event.
  public static let start = EventCursor(number: 0, block: 0)

  init(number: UInt64, block: SequenceNumber) {
    self.number = number
    self.block = block
  }

  public init?(_ text: String) {
    let parts = text.split(separator: "@", omittingEmptySubsequences: false).map { UInt64($0) }
    guard parts.count == 2, let number = parts[0], let block = parts[1] else { return nil }
    self.init(number: number, block: SequenceNumber(block))
  }

  public var description: String { "\(number)@\(block)" }

  public static func < (a: Self, b: Self) -> Bool { a.number < b.number }

  public func encode(to writer: inout ByteWriter) {
    writer.write(number)
    writer.write(block)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    number = try reader.read()
    block = try reader.read()
  }
}

/// An event with its place in the feed.
public struct Emitted<Event: Codable & Sendable>: Codable, Sendable {
  /// Nil for an event that this program can't decode, such as a new case of a later revision.
  /// Also nil if `mayReceive` was aborted, so that it is unknown whether the reader may see it.
  public let event: Event?
  /// The place after this event.
  public let cursor: EventCursor
  /// The timestamp of its block.
  public let time: Timestamp
}

extension Emitted {
  public init(from decoder: any Decoder) throws {
    let fields = try decoder.container(keyedBy: CodingKeys.self)
    event = try? fields.decode(Event.self, forKey: .event)
    cursor = try fields.decode(EventCursor.self, forKey: .cursor)
    time = try fields.decode(Timestamp.self, forKey: .time)
  }
}

extension Emitted: Equatable where Event: Equatable {}

/// The next events after a cursor.
public struct EventBatch<Event: Codable & Sendable>: Codable, Sendable {
  public var events: [Emitted<Event>] = []
  /// The place at which the next batch begins. It also advances past events that the reader isn't
  /// allowed to see.
  public var cursor: EventCursor
  /// The place after the network's latest event, as far as it is known.
  public var latest: EventCursor
}

/// Successive events of one request, in one row of the state.
struct EventRow: Canonical {
  var last: EventCursor
  let time: Timestamp
  var events: [[UInt8]] = []

  init(after last: EventCursor, at time: Timestamp) {
    self.last = last
    self.time = time
  }

  func encode(to writer: inout ByteWriter) {
    writer.write(last)
    writer.write(time)
    for event in events { writer.write(bytes: event) }
  }

  init(from reader: inout ByteReader) throws(FormatError) {
    last = try reader.read()
    time = try reader.read()
    while reader.remaining > 0 { events.append(try reader.readBytes("event", limit: .max)) }
  }
}

extension StateMap {
  private func eventRows(after cursor: EventCursor) -> Cursor {
    entries(withPrefix: ReservedKey.events(), from: ReservedKey.events(cursor.number) + [0])
  }

  mutating func append(
    _ events: [[UInt8]], in block: SequenceNumber, at time: Timestamp, keeping kept: UInt64,
    _ totals: inout Totals
  ) {
    var rest = events[...]
    while !rest.isEmpty {
      var row = EventRow(after: totals.latest, at: time)
      var size = 0
      // End a row at about 3,700 bytes, so that with typical events it fills one 4 KiB page.
      while size < 3_700, let event = rest.popFirst() {
        row.events.append(event)
        size += 4 + event.count
      }
      row.last = EventCursor(number: row.last.number + UInt64(row.events.count), block: block)
      put(ReservedKey.events(row.last.number), row.encoded)
      totals.latest = row.last
    }
    // Delete the oldest events beyond the `kept` ones, but only in batches, because finding the
    // oldest row costs more than executing a request.
    let count = totals.latest.number - totals.dropped.number
    guard count > kept, count - kept > min(1_024, kept / 1_024) else { return }
    var rows = eventRows(after: totals.dropped)
    while let (key, value) = try? rows.next(),
      let last = try? EventCursor(decoding: Array(value.prefix(16))),
      totals.latest.number - last.number >= kept
    {
      put(key, nil)
      totals.dropped = last
    }
  }

  /// The events after a cursor that `isWanted` selects. Reads only as many as would fit into a
  /// reply. Without a cursor, returns an empty batch at the end.
  package func events<Event>(
    after start: EventCursor?, where isWanted: (Event) throws -> Bool
  ) throws -> EventBatch<Event> {
    let totals = try value(of: ReservedKey.totals()).map { try Totals(decoding: $0) } ?? Totals()
    var batch = EventBatch<Event>(cursor: start ?? totals.latest, latest: totals.latest)
    guard batch.cursor <= totals.latest else { throw AbortError.unknownCursor }
    guard batch.cursor >= totals.dropped else {
      throw AbortError.eventsLost(oldest: totals.dropped)
    }
    var rows = eventRows(after: batch.cursor)
    var size = 0
    while let row = try rows.next().map({ try EventRow(decoding: $0.value) }) {
      for bytes in row.events.suffix(Int(row.last.number - batch.cursor.number)) {
        guard size == 0 || size + bytes.count <= Bounds.rowBytes else { return batch }
        let cursor = EventCursor(number: batch.cursor.number + 1, block: row.last.block)
        let event = try? CBOR.decode(Event.self, from: bytes)
        do {
          if try event.map(isWanted) ?? true {
            batch.events.append(Emitted(event: event, cursor: cursor, time: row.time))
          }
        } catch {
          // `isWanted` has failed, probably for lack of budget. Unless this is the batch's first
          // event, end the batch, so that the next one begins with this event and has a whole
          // budget.
          guard size == 0 else { return batch }
          // Even a whole budget didn't help. Deliver the event without its content, because
          // throwing an error would block the reader from all later events.
          batch.events.append(Emitted(event: nil, cursor: cursor, time: row.time))
        }
        size += bytes.count + 64
        batch.cursor = cursor
      }
    }
    return batch
  }
}
