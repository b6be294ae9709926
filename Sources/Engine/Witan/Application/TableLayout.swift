/// A ``Table`` or a single ``Row`` of any type, for the list in an application's settings.
public protocol AnyTable: Sendable {
  var layout: TableLayout { get }
}

/// The types and indexes of a table, for code that handles any application.
public struct TableLayout: Sendable {
  /// An index has an *entry* for each row, and a *mark* which shows that it was built.
  ///
  /// ```
  ///         key                        value
  /// mark    prefix                     empty
  /// entry   prefix, field, row's key   the length of the row's key
  /// ```
  package struct Index: Sendable {
    package let name: String
    package let prefix: [UInt8]
    package let fieldType: any (OrderedKey & Sendable).Type
    let path: any AnyKeyPath & Sendable
    /// Extracts the indexed field from a row's value, encoded as a key. Returns nil if the field is
    /// nil, in which case the row has no entry in this index.
    let field: @Sendable (Any) -> [UInt8]?
  }

  package let prefix: [UInt8]
  /// The type of the table's keys, which is ``Done`` for a single row.
  package let keyType: any (OrderedKey & Sendable).Type
  package let valueType: any (Codable & Sendable).Type
  package let indexes: [Index]

  public var name: String { RowRange(prefix: prefix).table }
  public var access: Access { RowRange(prefix: prefix).isPublic ? .public : .private }

  /// The keys of a row's entries in all indexes.
  package func entries(ofRow key: [UInt8], with bytes: [UInt8]?) throws(AbortError) -> [[UInt8]] {
    guard let bytes else { return [] }
    guard let value = try? CBOR.decode(valueType, from: bytes) else {
      throw .unreadable(table: name)
    }
    let entries = indexes.compactMap { index in
      index.field(value).map { index.prefix + $0 + key.dropFirst(prefix.count) }
    }
    for entry in entries {
      guard entry.count <= StateMap.keyLimit else { throw .keyTooLong(table: name) }
      // The answer to a look-up by index contains the entry as well as the row, so both together
      // must fit into a reply.
      guard entry.count + key.count + bytes.count <= Bounds.rowBytes else {
        throw .unwritable(table: name)
      }
    }
    return entries
  }

  func entryValue(ofRow key: [UInt8]) -> [UInt8] { [UInt8(key.count - prefix.count)] }
}
