/// The state's list of tables. A misspelt, renamed or private table has no public rows, so without
/// the list a proof could show that it is empty.
extension StateMap {
  mutating func list(_ tables: [TableLayout]) throws {
    let names = tables.filter { $0.access == .public }.map(\.name).sorted()
    put(ReservedKey.marker, tables.isEmpty ? [] : try CBOR.encode(names))
  }

  /// Nil if the application lists no tables at all.
  func listsTable(of range: RowRange) throws -> Bool? {
    // A walk, so that other clients need no filters to follow it.
    var cursor = entries(from: ReservedKey.marker, below: ReservedKey.marker + [0])
    guard let list = try cursor.next()?.value, !list.isEmpty else { return nil }
    let name = range.tablePrefix.dropFirst()
    return try CBOR.decode([String].self, from: list).contains { $0.utf8.elementsEqual(name) }
  }
}
