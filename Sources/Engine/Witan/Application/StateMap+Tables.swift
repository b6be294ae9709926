/// The list of an application's public tables, which is stored in the state. A misspelt, renamed or
/// private table has no public rows, so without the list, a client that asks for one would get a
/// valid proof that it is empty. The list also has the form of each table's keys.
extension StateMap {
  private struct ListedTable: Codable {
    struct Index: Codable {
      let name: String
      let key: KeyForm
    }

    let name: String
    let key: KeyForm
    let indexes: [Index]
  }

  mutating func recordPublicTables(_ tables: [TableLayout]) throws {
    let listed = tables.filter { $0.access == .public }.sorted { $0.name < $1.name }.map { table in
      let indexes = table.indexes.sorted { $0.name < $1.name }
      return ListedTable(
        name: table.name, key: KeyForm(of: table.keyType),
        indexes: indexes.map { .init(name: $0.name, key: KeyForm(of: $0.fieldType)) })
    }
    put(ReservedKey.marker, tables.isEmpty ? [] : try CBOR.encode(listed))
  }

  /// Throws if `tables` isn't empty, and some table that isn't among them has rows. The application
  /// would no longer update those rows, but clients could still read and prove them.
  func requireNoRows(outside tables: [TableLayout]) throws {
    var next: [UInt8]? = tables.isEmpty ? nil : []
    while let start = next {
      var cursor = entries(from: start)
      guard let key = try cursor.next()?.key else { return }
      let row = RowRange(start: key, end: key)
      guard row.table.isEmpty || tables.contains(where: { $0.prefix == row.tablePrefix }) else {
        throw Deployment.RevisionError(
          description:
            "'\(row.table)' has rows, but isn't among the `tables` of the settings; list it, or delete its rows in `migrate`"
        )
      }
      next = Self.key(afterPrefix: row.prefix)
    }
  }

  /// Whether the range's table is in the state's list of public tables. Nil if the application
  /// lists no tables at all.
  func listsTable(of range: RowRange) throws -> Bool? {
    // Read the list with a cursor instead of a look-up, which would use the pages' Bloom filters.
    // Other implementations of the client can then check the proof without implementing those
    // filters.
    var cursor = entries(from: ReservedKey.marker, below: ReservedKey.marker + [0])
    guard let list = try cursor.next()?.value, !list.isEmpty else { return nil }
    let name = range.tablePrefix.dropFirst()
    return try CBOR.decode([ListedTable].self, from: list).contains {
      $0.name.utf8.elementsEqual(name)
    }
  }
}
