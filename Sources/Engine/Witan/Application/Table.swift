/// The clients that can read a table.
public enum Access: UInt8, Sendable {
  /// All, with a proof from a single replica.
  case `public` = 0
  /// Those that the application's `mayRead` allows. No proof contains any of these rows.
  case `private` = 0x80
}

/// The name and the types of an ordered map in a ``ReplicatedApplication``'s state.
///
/// A table holds no data. Its subscripts name rows, which a transaction, a ``Snapshot`` or a client
/// reads: `tx[balances[ada]]`. Name and access together identify it, and must not change.
public struct Table<Key: Codable & Sendable, Value: Codable & Sendable>: Sendable {
  /// A byte with the access and the length of the name, and the name.
  private let prefix: [UInt8]

  public init(_ name: StaticString, _ access: Access = .private) {
    let name = Array(name.description.utf8)
    precondition((1...127).contains(name.count), "the name of a table needs 1 to 127 bytes")
    prefix = [access.rawValue | UInt8(name.count)] + name
  }

  private func bytes(of key: some Codable) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(prefix.count + 40)
    bytes.append(contentsOf: prefix)
    bytes.append(key: key)
    return bytes
  }

  public subscript(key: Key) -> Row<Value> { Row(key: bytes(of: key)) }

  public var all: Rows<Key, Value> { Rows(RowRange(prefix: prefix)) }

  /// The rows from `start` up to, but without, `end`.
  public subscript(from start: Key? = nil, below end: Key? = nil) -> Rows<Key, Value>
  where Key: OrderedKey {
    Rows(RowRange(start: start.map(bytes) ?? prefix, end: end.map(bytes) ?? all.range.end))
  }

  /// The rows whose keys have this first part.
  public subscript<First, Second>(first first: First) -> Rows<Key, Value>
  where Key == Pair<First, Second> {
    Rows(RowRange(prefix: bytes(of: first)))
  }

  public subscript(prefix text: String) -> Rows<Key, Value> where Key == String {
    Rows(RowRange(prefix: bytes(of: text).dropLast()))
  }

  public subscript(prefix start: [UInt8]) -> Rows<Key, Value> where Key == [UInt8] {
    Rows(RowRange(prefix: bytes(of: start).dropLast()))
  }
}

/// The place of one value: in a ``Table``, or on its own.
public struct Row<Value: Codable & Sendable>: Hashable, Sendable {
  /// The key in the `StateMap`.
  public let key: [UInt8]

  /// A single value, such as a counter. Its name must differ from those of all tables.
  public init(_ name: StaticString, _ access: Access = .private) {
    self = Table<Done, Value>(name, access)[Done()]
  }

  init(key: [UInt8]) { self.key = key }

  public var range: RowRange { RowRange(start: key, end: key + [0]) }

  /// The question for this row, for a client that works with bytes.
  public var question: [UInt8] { Reading.rows(range: range, limit: 1).question }

  /// The operation that reads this row in a request. Its result is the value, or empty without one.
  package var operation: [UInt8] { Request.separateCalls + key }

  /// The value in the answer to ``question``.
  public static func value(in answer: [UInt8]) throws -> Value? {
    let list: RowList = try CallResult(decoding: answer).get(or: Never.self)
    return try list.values.first.map { try CBOR.decode(from: $0) }
  }
}

/// Successive rows of a ``Table``.
public struct Rows<Key: Codable & Sendable, Value: Codable & Sendable>: Hashable, Sendable {
  public let range: RowRange

  package init(_ range: RowRange) { self.range = range }

  package func decode(_ key: [UInt8], _ value: [UInt8]) throws(Aborted) -> (key: Key, value: Value)
  {
    var rest = key.dropFirst(range.prefix.count)
    do { return try (rest.removeKey(), CBOR.decode(from: value)) } catch {
      throw .unreadable(table: range.table)
    }
  }
}

/// The rows of one table that a client asks for.
public struct RowRange: Hashable, Codable, Sendable {
  package var start: [UInt8]
  package var end: [UInt8]

  package init(start: [UInt8], end: [UInt8]) {
    self.start = start
    self.end = end
  }

  package init(prefix: [UInt8]) {
    start = prefix
    end = StateMap.key(afterPrefix: prefix) ?? []
  }

  /// The name of the table.
  public var table: String { String(decoding: prefix.dropFirst(), as: UTF8.self) }

  /// Whether the client asks for this row alone.
  public func areWithin<Value>(_ row: Row<Value>) -> Bool { areWithin(row.range) }

  /// Whether the client asks for none but these rows.
  public func areWithin<Key, Value>(_ rows: Rows<Key, Value>) -> Bool { areWithin(rows.range) }

  /// The key, if the client asks for a single row of this table.
  public func key<Key, Value>(in table: Table<Key, Value>) -> Key? {
    var rest = start.dropFirst(prefix.count)
    guard let key = try? rest.removeKey(Key.self), areWithin(table[key]) else { return nil }
    return key
  }

  /// The first part of the keys, if all rows are in this table and have the same one.
  public func first<First, Second, Value>(in table: Table<Pair<First, Second>, Value>) -> First? {
    var rest = start.dropFirst(prefix.count)
    guard let first = try? rest.removeKey(First.self), areWithin(table[first: first]) else {
      return nil
    }
    return first
  }

  private func areWithin(_ other: RowRange) -> Bool {
    compare(other.start[...], start[...]) <= 0 && compare(end[...], other.end[...]) <= 0
  }

  private var nameLength: Int { Int(start.first ?? 0) & 0x7F }

  package var prefix: [UInt8] { Array(start.prefix(1 + nameLength)) }

  package var isPublic: Bool { start.first ?? 0 < Access.private.rawValue }

  /// Whether all rows belong to one table. The engine's own rows have an empty name.
  package var isValid: Bool {
    nameLength > 0 && start.count > nameLength && areWithin(RowRange(prefix: prefix))
  }
}
