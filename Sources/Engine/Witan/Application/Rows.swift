/// Successive rows of a ``Table``, in the order of their keys or of an index.
public struct Rows<Key: OrderedKey & Sendable, Value: Codable & Sendable>: Sendable {
  public private(set) var range: RowRange
  private let index: TableLayout.Index?

  package init(_ range: RowRange, by index: TableLayout.Index? = nil) {
    self.range = range
    self.index = index
  }

  /// The same rows in the opposite order.
  public func reversed() -> Self {
    var rows = self
    rows.range.isDescending.toggle()
    return rows
  }

  /// The rows that follow the cursor in the present order, or all rows if the cursor is nil. The
  /// result never extends beyond this range, so it is safe to pass a cursor that came from a
  /// client.
  public func after(_ cursor: RowCursor?) -> Self {
    Self(cursor.map(range.after) ?? range, by: index)
  }

  /// The cursor of one of these rows, from which a later read can continue. It stays valid if the
  /// row is changed or deleted.
  public func cursor(of row: (key: Key, value: Value)) -> RowCursor {
    var bytes = index?.field(row.value) ?? []
    row.key.append(toKey: &bytes)
    return RowCursor(bytes: bytes)
  }

  func decodeKey(_ key: [UInt8]) throws -> Key {
    var rest = key.dropFirst(1 + Int(key.first ?? 0) & 0x7F)
    return try Key(key: &rest)
  }

  /// Decodes a row for a client, which may be older than the row, and ignores unknown fields.
  package func decode(
    _ key: [UInt8], _ value: [UInt8]
  ) throws(AbortError) -> (key: Key, value: Value) {
    do { return try (decodeKey(key), CBOR.decode(from: value)) } catch {
      throw .unreadable(table: range.table)
    }
  }
}

/// A place among ``Rows``, from which a later read can continue. Its text is hexadecimal.
public struct RowCursor: Hashable, Codable, Sendable, LosslessStringConvertible {
  let bytes: [UInt8]

  init(bytes: [UInt8]) { self.bytes = bytes }

  public init?(_ text: String) {
    guard let bytes = Hex.decode(text) else { return nil }
    self.bytes = bytes
  }

  public var description: String { Hex.encode(bytes) }

  public init(from decoder: any Decoder) throws {
    bytes = try decoder.singleValueContainer().decode([UInt8].self)
  }

  public func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(bytes)
  }
}

/// The first rows of a range.
public struct RowBatch<Key: OrderedKey & Sendable, Value: Codable & Sendable>: Sendable {
  public let rows: [(key: Key, value: Value)]
  /// The place after which the range continues, or nil if these are its last rows.
  public let cursor: RowCursor?
  /// The remainder of the range after this batch, or nil if there are no further rows.
  public let rest: Rows<Key, Value>?
  /// The last block in the state that was read.
  public let block: SequenceNumber

  init(_ list: RowList, of asked: Rows<Key, Value>, at block: SequenceNumber) throws {
    rows = try zip(list.keys, list.values).map { try asked.decode($0, $1) }
    cursor = list.nextPageCursor(in: asked.range)
    rest = cursor.map(asked.after)
    self.block = block
  }
}
