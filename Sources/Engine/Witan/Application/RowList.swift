/// The answer to a read of a range.
package struct RowList: Codable, Sendable {
  package var keys: [[UInt8]] = []
  package var values: [[UInt8]] = []
  /// Whether the range has further rows.
  package var hasMore = false
  /// The entry of an index that led to the last row.
  private var entry: [UInt8]?

  /// The rows that an index finds are scattered, and each adds its own pages to a proof.
  private static let indexLimit = 32
  /// The size of a proof from which it gets no further row. Runs may multiply the pages that each
  /// row needs.
  private static let proofLimit = 384 << 10

  package init() {}

  /// Reads as many rows as fit into a reply.
  init(_ range: RowRange, limit: Int, in state: StateMap) throws {
    let limit = range.isIndex ? min(limit, Self.indexLimit) : limit
    var reader = RowReader(range, in: state)
    var size = 0
    while let row = try reader.next() {
      size += row.key.count + row.value.count + (row.entry?.count ?? 0) + 64
      let isFull = size > Bounds.rowBytes || state.reader.loggedBytes > Self.proofLimit
      hasMore = !keys.isEmpty && (keys.count >= limit || isFull)
      if hasMore { return }
      keys.append(row.key)
      values.append(row.value)
      entry = row.entry
    }
  }

  /// Nil unless there are further rows.
  package func cursor(in range: RowRange) -> RowCursor? {
    guard hasMore, let last = entry ?? keys.last else { return nil }
    return RowCursor(bytes: Array(last.dropFirst(range.prefix.count)))
  }
}

/// Reads the rows of a range as bytes: directly, or through the entries of an index.
struct RowReader {
  private let range: RowRange
  private let state: StateMap
  /// Nil unless the range is that of an index.
  private let table: [UInt8]?
  private var cursor: StateMap.Cursor
  private var hasFoundEntry = false

  init(_ range: RowRange, in state: StateMap) {
    self.range = range
    self.state = state
    table = range.isIndex ? range.tablePrefix : nil
    cursor = state.entries(from: range.start, below: range.end, descending: range.isDescending)
  }

  mutating func next() throws -> (key: [UInt8], value: [UInt8], entry: [UInt8]?)? {
    guard let table else { return try cursor.next().map { ($0.key, $0.value, nil) } }
    while let (entry, keyLength) = try cursor.next() {
      hasFoundEntry = true
      // The index's mark has no length.
      guard let length = keyLength.first else { continue }
      let key = table + entry.suffix(Int(length))
      if let value = try state.value(of: key) { return (key, value, entry) }
    }
    // Otherwise a state from before the index would prove that no row has the field's value.
    guard try hasFoundEntry || state.value(of: range.prefix) != nil else {
      throw Aborted.noIndex(table: range.table)
    }
    return nil
  }
}
