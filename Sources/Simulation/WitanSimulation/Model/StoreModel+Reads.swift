import Witan

/// Compares the model with the results of clients' reads, and with the rows in the engine's state.
extension StoreModel {
  func accepts(_ result: CallResult, for call: ClientCall, of reader: PublicKey) -> Bool {
    if case .row(let key) = call.kind {
      let isAllowed = Self.allows(reader, toRead: key, key)
      return result == (isAllowed ? .success(data.rows[key] ?? []) : .aborted(.forbidden))
    }
    switch call.reading {
    case .rows(let range, let limit)?:
      guard range.end.first == range.start.first else { return result == .aborted(.malformed) }
      guard Self.allows(reader, toRead: range.start, range.end) else {
        return result == .aborted(.forbidden)
      }
      guard let list: RowList = try? result.get(or: Never.self) else { return false }
      let all = keys(in: range)
      return list.keys == Array(all.prefix(limit)) && list.values == list.keys.map { data.rows[$0] }
        && list.hasMore == (all.count > limit)
    case .events(let cursor?)?: return accepts(result, after: cursor, of: reader)
    case .query(let bytes)?:
      var copy = self
      copy.cost = 0
      var answer: [UInt8] = []
      let error = copy.attempt {
        answer = try CBOR.encode($0.run(Script(CBOR.decode([UInt8].self, from: bytes))))
      }
      return result == error ?? .success(answer)
    default: return true
    }
  }

  private func keys(in range: RowRange) -> [[UInt8]] {
    var keys = data.rows.keys.filter {
      !$0.lexicographicallyPrecedes(range.start) && $0.lexicographicallyPrecedes(range.end)
    }.sorted { $0.lexicographicallyPrecedes($1) }
    for first in 0..<UInt8(3)
    where range.isIndex && range.start == Mixed.items[where: \.first, is: first].range.start {
      keys = Script.keys.filter { data.items[$0]?.first == first }.map { Mixed.items[$0].key }
    }
    return range.isDescending ? keys.reversed() : keys
  }

  private func accepts(_ result: CallResult, after cursor: EventCursor, of reader: PublicKey)
    -> Bool
  {
    let count = UInt64(data.eventCount)
    if case .aborted(.eventsLost(let oldest)) = result {
      return cursor < oldest && oldest.number + Mixed.keptEvents <= count
    }
    guard let batch: EventBatch<[UInt8]> = try? result.get(or: Never.self),
      batch.latest.number == count, cursor < batch.cursor, batch.cursor <= batch.latest
    else { return false }
    let shown = (Int(cursor.number)..<Int(batch.cursor.number)).filter {
      Mixed.shows(events[$0].event, to: reader)
    }
    return batch.events.elementsEqual(shown) { emitted, index in
      emitted.event == events[index].event && emitted.cursor.number == index + 1
        && emitted.cursor.block == events[index].block
    }
  }

  /// Describes the first difference between the engine's state and the model, or returns nil. The
  /// table `KeyValueStore.values` isn't compared here, because the results of commands and reads
  /// reveal its contents.
  func difference(to application: Deployment) -> String? {
    guard application.deadline == deadline else { return "the time of the next alarm" }
    guard (try? application.snapshot.eventCursor.number) == UInt64(data.eventCount) else {
      return "the number of events"
    }
    for range in Self.tables {
      var stored = application.state.entries(withPrefix: range.start)
      var missing = data.rows.keys.count { $0.starts(with: range.start) }
      while let (key, value) = try? stored.next() {
        guard data.rows[key] == value else { return "a row of '\(range.table)'" }
        missing -= 1
      }
      if missing != 0 { return "the number of rows of '\(range.table)'" }
    }
    return nil
  }

  private static let tables = [
    Mixed.items.all.range, Mixed.notes.all.range, Mixed.fees.all.range, Mixed.lastBlock.range,
  ]
}
