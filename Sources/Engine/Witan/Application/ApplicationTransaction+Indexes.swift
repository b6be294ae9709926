/// Maintains the indexes of tables. A row's indexes are looked up by its key in the application's
/// settings, so that a write can't bypass them through another `Table` value that has the same name
/// but declares no indexes.
extension ApplicationTransaction {
  /// Updates the index entries of a row that is about to get this value, or to be deleted (nil).
  /// Call this before the row is changed, because it reads the old value.
  mutating func updateIndexes(ofRow key: [UInt8], to value: [UInt8]?) throws(AbortError) {
    guard let table = indexedTables.first(where: { key.starts(with: $0.prefix) }) else { return }
    // Always charge for reading the old row and for writing two entries of each index, even if an
    // entry doesn't change. If the budget, the quota or the times of checkpoints depended on which
    // entries change, a client could use that to test guesses of a private field.
    try state.meter.charge()
    for _ in 0..<2 * table.indexes.count { try state.meter.chargeWrite(bytes: 0) }
    let former = try state.bytes(of: key)
    // Also charge for decoding the old and the new value, which is needed to find their indexed
    // fields.
    try state.meter.charge(itemsOf: former ?? [])
    try state.meter.charge(itemsOf: value ?? [])
    do {
      let old = try table.entries(ofRow: key, with: former)
      let new = try table.entries(ofRow: key, with: value)
      let entryValue = table.entryValue(ofRow: key)
      func space(of entries: [[UInt8]]) -> Int {
        entries.reduce(0) { $0 + Meter.space(for: $1.count + entryValue.count) }
      }
      try chargeQuota(freeing: space(of: old), taking: space(of: new))
      for entry in old where !new.contains(entry) { state.map.put(entry, nil) }
      for entry in new where !old.contains(entry) { state.map.put(entry, entryValue) }
    } catch { throw state.meter.abort(error) }
  }

  /// Rebuilds the stored indexes so that they match those that this revision declares. It writes
  /// only the entries that differ, because all changes stay in memory until the next checkpoint.
  mutating func buildIndexes() throws {
    for index in App.Former.settings.indexedTables.flatMap(\.indexes) {
      try removeStaleEntries(of: index)
    }
    for table in App.settings.indexedTables {
      for index in table.indexes { try put(index.prefix, []) }
      var rows = state.map.entries(withPrefix: table.prefix)
      while let (key, value) = try rows.next() {
        let entries: [[UInt8]]
        do { entries = try table.entries(ofRow: key, with: value) } catch {
          throw state.meter.abort(error, at: key)
        }
        for entry in entries where try state.map.value(of: entry) == nil {
          try put(entry, table.entryValue(ofRow: key))
        }
      }
    }
  }

  private mutating func removeStaleEntries(of index: TableLayout.Index) throws {
    let prefix = RowRange(prefix: index.prefix).tablePrefix
    let table = App.settings.indexedTables.first { $0.prefix == prefix }
    var entries = state.map.entries(withPrefix: index.prefix)
    while let (entry, keyLength) = try entries.next() {
      let key = prefix + entry.suffix(Int(keyLength.first ?? 0))
      let wanted = try table?.entries(ofRow: key, with: state.map.value(of: key)) ?? []
      if !wanted.contains(entry) { try put(entry, nil) }
    }
  }
}
