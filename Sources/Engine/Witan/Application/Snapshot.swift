/// The tables of a ``ReplicatedApplication`` at one moment.
///
/// Reads don't throw. A row that can't be read is absent, and the command or query that read it ends
/// with ``Aborted``, whatever it returns. The same holds for all rows once it has exceeded its budget.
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

  /// The rows by ascending key. Each is read when it is needed.
  public subscript<Key, Value>(rows: Rows<Key, Value>) -> AnySequence<(key: Key, value: Value)> {
    let first = map.entries(from: rows.range.start, below: rows.range.end)
    return AnySequence(
      sequence(state: first) { cursor in
        do {
          let row = meter.hasBudget ? try cursor.next() : nil
          guard meter.charge(bytes: row.map { $0.key.count + $0.value.count } ?? 0) else {
            return nil
          }
          return try row.map { try rows.decode($0.key, $0.value) }
        } catch {
          fail(.unreadable(table: rows.range.table))
          return nil
        }
      })
  }
}
