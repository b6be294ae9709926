/// The tables of a ``ReplicatedApplication`` at one moment.
///
/// Reads don't throw. A row that can't be read is absent, and the command or query that read it ends
/// with ``Aborted``, whatever it returns.
public struct Snapshot {
  private final class Box { var fault: Aborted? }

  /// All tables as bytes.
  public internal(set) var map: StateMap
  private let box = Box()

  public init(_ map: StateMap) { self.map = map }

  /// The first error of this snapshot and its copies.
  package var fault: Aborted? { box.fault }

  func fail(_ fault: Aborted) { box.fault = box.fault ?? fault }

  func takeFault() -> Aborted? { box.fault.take() }

  public subscript<Value>(row: Row<Value>) -> Value? {
    do {
      guard let bytes = try map.value(of: row.key) else { return nil }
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
        do { return try cursor.next().map { try rows.decode($0.key, $0.value) } } catch {
          fail(.unreadable(table: rows.range.table))
          return nil
        }
      })
  }
}
