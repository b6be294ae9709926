/// Indexes find rows by a field of their values. The engine maintains a table's indexes only if the
/// application's settings list that table.
extension Table {
  /// Returns this table with a further index, on the field at `path`. The field may be a computed
  /// property, and several rows may have the same value in it.
  public func indexed<Field: OrderedKey & Sendable>(
    by path: KeyPath<Value, Field> & Sendable, _ name: StaticString
  ) -> Self {
    adding(index: name, path) { $0[keyPath: path] }
  }

  /// Returns this table with a further index, on an optional field. The index leaves out the rows
  /// in which the field is nil.
  public func indexed<Field: OrderedKey & Sendable>(
    by path: KeyPath<Value, Field?> & Sendable, _ name: StaticString
  ) -> Self {
    adding(index: name, path) { (value) -> Field? in value[keyPath: path] }
  }

  private func adding<Field: OrderedKey & Sendable>(
    index name: StaticString, _ path: any AnyKeyPath & Sendable,
    field: @escaping @Sendable (Value) -> Field?
  ) -> Self {
    let name = name.description
    precondition(
      !name.isEmpty && prefix.count + name.utf8.count <= 127
        && !indexes.contains { $0.name == name },
      "an index needs a name of its own, of at most 126 bytes together with that of its table")
    let index = TableLayout.Index(
      name: name, prefix: prefix(ofIndex: name), fieldType: Field.self, path: path
    ) { value in
      (value as? Value).flatMap(field).map { [UInt8]().appending(key: $0) }
    }
    var table = self
    table.indexes.append(index)
    return table
  }

  private func prefix(ofIndex name: String) -> [UInt8] {
    let whole = Array(prefix.dropFirst().prefix(126)) + [0] + name.utf8
    return [prefix[0] & Access.private.rawValue | UInt8(whole.count)] + whole
  }

  /// The rows in a range of the index on the field at `path`. If the table has no such index, this
  /// names an index that no state contains, so that the read fails with
  /// ``AbortError/noIndex(table:)``.
  private func rows(by path: AnyKeyPath, _ range: (_ prefix: [UInt8]) -> RowRange) -> Rows<
    Key, Value
  > {
    let index = indexes.first { $0.path as AnyKeyPath == path }
    return Rows(range(index?.prefix ?? prefix(ofIndex: "")), by: index)
  }

  private func rows(by path: AnyKeyPath, beginningWith part: some OrderedKey) -> Rows<Key, Value> {
    rows(by: path) { RowRange(prefix: $0.appending(key: part)) }
  }

  private func rows<Field: OrderedKey>(
    by path: AnyKeyPath, from start: Field?, below end: Field?
  ) -> Rows<Key, Value> {
    rows(by: path) { prefix in
      RowRange(
        start: start.map(prefix.appending) ?? prefix,
        end: end.map(prefix.appending) ?? RowRange(prefix: prefix).end)
    }
  }

  // MARK: Look-ups

  /// The rows whose field has this value, in the order of their keys.
  public subscript<Field: OrderedKey>(
    where path: KeyPath<Value, Field>, is value: Field
  ) -> Rows<Key, Value> {
    rows(by: path, beginningWith: value)
  }

  /// The rows whose optional field has this value, in the order of their keys. The index has no
  /// entries for nil, so it can't find rows in which the field is nil.
  public subscript<Field: OrderedKey>(
    where path: KeyPath<Value, Field?>, is value: Field
  ) -> Rows<Key, Value> {
    rows(by: path, beginningWith: value)
  }

  /// The rows in the order of a field, from `start` up to, but without, `end`.
  public subscript<Field: OrderedKey>(
    by path: KeyPath<Value, Field>, from start: Field? = nil, below end: Field? = nil
  ) -> Rows<Key, Value> {
    rows(by: path, from: start, below: end)
  }

  public subscript<Field: OrderedKey>(
    by path: KeyPath<Value, Field?>, from start: Field? = nil, below end: Field? = nil
  ) -> Rows<Key, Value> {
    rows(by: path, from: start, below: end)
  }

  /// The rows whose field is a pair with this first part, in the order of the second.
  public subscript<First, Second>(
    by path: KeyPath<Value, Pair<First, Second>>, first first: First
  ) -> Rows<Key, Value> {
    rows(by: path, beginningWith: first)
  }

  public subscript<First, Second>(
    by path: KeyPath<Value, Pair<First, Second>?>, first first: First
  ) -> Rows<Key, Value> {
    rows(by: path, beginningWith: first)
  }
}
