/// The tables of a ``ReplicatedApplication`` at one moment.
///
/// A read either returns the correct rows, or throws ``AbortError``, for example when the budget is
/// used up. Don't catch that error: the call has ended, and each further read throws it again.
public struct Snapshot {
  /// All tables as bytes. Reads of these don't count against any budget.
  package internal(set) var map: StateMap
  /// Counts the cost of reads. All copies of this snapshot share it, and so share one budget.
  let meter: Meter
  /// The number of events that the present request has emitted so far, and their block. These
  /// events are written to the state only when the request ends.
  var unstoredEvents: (count: Int, block: SequenceNumber) = (0, 0)

  /// The key prefixes of the tables that only former revisions have. Their code would find these
  /// tables empty, and write rows that nothing reads.
  var droppedTables: [[UInt8]] = []

  public init(_ map: StateMap) { self.init(map, budget: .max) }

  init(_ map: StateMap, budget: Int) {
    self.map = map
    meter = Meter(budget: budget)
  }

  // Accesses to single rows are inlinable, so that they are compiled for the application's types.
  // Otherwise each would look up the layout of an optional at run time.
  @inlinable
  public subscript<Value>(row: Row<Value>) -> Value? {
    get throws {
      guard let bytes = try read(row.key) else { return nil }
      return try decode(bytes, of: row.key) as Value
    }
  }

  @inlinable
  public subscript<Value>(row: Row<Value>, default value: @autoclosure () -> Value) -> Value {
    get throws { try self[row] ?? value() }
  }

  /// The rows in order. Each of them counts against the budget, so give a limit if you need only
  /// the first ones.
  public subscript<Key, Value>(
    rows: Rows<Key, Value>, limit limit: Int = .max
  ) -> [(key: Key, value: Value)] {
    get throws {
      try meter.charge(bytes: rows.range.start.count + rows.range.end.count)
      try rejectDroppedTable(of: rows.range.tablePrefix)
      var reader = RowReader(rows.range, in: map)
      var found: [(key: Key, value: Value)] = []
      do {
        while found.count < limit, let row = try reader.next() {
          try meter.charge(rows: row.entry == nil ? 1 : 2, bytes: row.key.count + row.value.count)
          found.append((try rows.decodeKey(row.key), try decode(row.value, of: row.key)))
        }
      } catch { throw meter.abort(error as? AbortError ?? .unreadable(table: rows.range.table)) }
      return found
    }
  }

  /// The place after the last event that led to this state. The events after it are exactly those
  /// that this state doesn't reflect yet.
  public var eventCursor: EventCursor {
    get throws {
      try meter.charge()
      let totals = try bytes(of: ReservedKey.totals()).flatMap { try? Totals(decoding: $0) }
      let stored = totals?.latest ?? .start
      guard unstoredEvents.count > 0 else { return stored }
      return EventCursor(
        number: stored.number + UInt64(unstoredEvents.count), block: unstoredEvents.block)
    }
  }

  /// Pays for computation in a query or in `mayRead`: see ``ApplicationTransaction/spend(_:)``.
  public func spend(_ units: some BinaryInteger) throws { try meter.spend(Int(clamping: units)) }

  @usableFromInline
  func read(_ key: [UInt8]) throws -> [UInt8]? {
    try meter.charge()
    try rejectDroppedTable(of: key)
    return try bytes(of: key)
  }

  func rejectDroppedTable(of key: @autoclosure () -> [UInt8]) throws(AbortError) {
    guard let prefix = droppedTables.first(where: { key().starts(with: $0) }) else { return }
    throw meter.abort(.noTable(name: RowRange(prefix: prefix).table))
  }

  /// Refuses a row with a field that the type doesn't read. Otherwise the code of a former revision
  /// would overlook a new field, and delete it when it writes the row back.
  @usableFromInline
  func decode<Value: Codable>(_ bytes: [UInt8], of key: [UInt8]) throws -> Value {
    try meter.charge(itemsOf: bytes)
    do { return try CBOR.decodeStrictly(Value.self, from: bytes) } catch AbortError.unexpected(
      let name)
    {
      // A type may write a field that it doesn't read, such as a constant. Nothing is lost then.
      try meter.charge(itemsOf: bytes)
      if let value = try? CBOR.decode(Value.self, from: bytes), (try? CBOR.encode(value)) == bytes {
        return value
      }
      throw meter.abort(.unknownField(table: RowRange(prefix: key).table, name: name), at: key)
    } catch {
      throw meter.abort(.unreadable(table: RowRange(prefix: key).table), at: key)
    }
  }

  /// Reads a row's bytes, and charges only for its size. The caller charges for the access itself.
  func bytes(of key: [UInt8]) throws(AbortError) -> [UInt8]? {
    let value: [UInt8]?
    do { value = try map.value(of: key) } catch {
      throw meter.abort(.unreadable(table: RowRange(prefix: key).table))
    }
    try meter.charge(rows: 0, bytes: key.count + (value?.count ?? 0))
    return value
  }
}
