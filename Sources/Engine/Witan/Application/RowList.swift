/// The answer to a read of a range.
package struct RowList: Codable, Sendable {
  package var keys: [[UInt8]] = []
  package var values: [[UInt8]] = []
  /// Whether the range has further rows.
  package var hasMore = false
  /// For a read through an index, the key of the index entry that led to the last row. The next
  /// read continues after it.
  private var entry: [UInt8]?

  /// The maximum number of rows in one read through an index. Such rows are scattered over the
  /// table, so each adds its own pages to a proof.
  private static let indexLimit = 32
  /// Once the pages for a proof exceed this many bytes, no further row is added. The number of rows
  /// alone doesn't bound a proof: if the state has deltas, each row may need pages of several
  /// trees.
  private static let proofLimit = 384 << 10

  package init() {}

  /// Reads as many rows as fit into a reply.
  package init(_ range: RowRange, limit: Int, in state: StateMap) throws {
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

  /// The place from which the next read of the range continues, or nil if it has no further rows.
  package func nextPageCursor(in range: RowRange) -> RowCursor? {
    guard hasMore, let last = entry ?? keys.last else { return nil }
    return RowCursor(bytes: Array(last.dropFirst(range.prefix.count)))
  }
}

/// Reads the rows of a range as bytes: directly, or through the entries of an index.
struct RowReader {
  private let range: RowRange
  private let state: StateMap
  /// If the range is part of an index, the key prefix of the indexed table. Otherwise nil.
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
      // An entry's value is the length of its row's key. Skip the one key with an empty value: that
      // is the mark which shows that the index was built.
      guard let length = keyLength.first else { continue }
      let key = table + entry.suffix(Int(length))
      if let value = try state.value(of: key) { return (key, value, entry) }
    }
    // If the range had no entries, check the mark which shows that the index was built. Otherwise a
    // state from before the index existed would prove that no row has the requested value.
    guard try hasFoundEntry || state.value(of: range.prefix) != nil else {
      throw AbortError.noIndex(table: range.table)
    }
    return nil
  }
}
