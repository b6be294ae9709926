/// The tables of a ``ReplicatedApplication`` at one moment.
///
/// Reads don't throw. A row that can't be read is absent, and the command or query that read it
/// ends with ``Aborted``, whatever it returns. The same holds for all rows once it has exceeded its
/// budget.
public struct Snapshot {
  /// All tables as bytes. Reads of these don't count against any budget.
  public internal(set) var map: StateMap
  /// Shared by all copies.
  let meter = Meter()

  public init(_ map: StateMap) { self.map = map }

  init(_ map: StateMap, budget: Int) {
    self.map = map
    meter.budget = budget
  }

  /// The first error of this snapshot and its copies.
  package var fault: Aborted? { meter.fault }

  func fail(_ fault: Aborted) { meter.fault = meter.fault ?? fault }

  func takeFault() -> Aborted? { meter.fault.take() }

  public subscript<Value>(row: Row<Value>) -> Value? {
    do {
      let bytes = meter.hasBudget ? try map.value(of: row.key) : nil
      guard meter.charge(bytes: row.key.count + (bytes?.count ?? 0)), let bytes else { return nil }
      return try CBOR.decode(Value.self, from: bytes)
    } catch {
      fail(.unreadable(table: row.range.table))
      return nil
    }
  }

  public subscript<Value>(row: Row<Value>, default value: @autoclosure () -> Value) -> Value {
    self[row] ?? value()
  }

  /// The rows in order. Each is read when it is needed.
  public subscript<Key, Value>(rows: Rows<Key, Value>) -> AnySequence<(key: Key, value: Value)> {
    AnySequence { RowIterator(rows: rows, reader: RowReader(rows.range, in: map), meter: meter) }
  }
}

private struct RowIterator<Key: Codable & Sendable, Value: Codable & Sendable>: IteratorProtocol {
  let rows: Rows<Key, Value>
  var reader: RowReader
  let meter: Meter

  mutating func next() -> (key: Key, value: Value)? {
    do {
      let row = meter.hasBudget ? try reader.next() : nil
      if let entry = row?.entry { meter.count(rows: 1, bytes: entry.count) }
      guard meter.charge(bytes: row.map { $0.key.count + $0.value.count } ?? 0), let row else {
        return nil
      }
      return try rows.decode(row.key, row.value)
    } catch {
      meter.fault = meter.fault ?? error as? Aborted ?? .unreadable(table: rows.range.table)
      return nil
    }
  }
}
