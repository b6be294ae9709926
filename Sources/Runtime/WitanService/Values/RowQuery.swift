import Witan
import WitanFoundation
import WitanText

/// The rows that a command line or a JSON-RPC call names.
///
/// A key consists of *parts*: a `Pair` has those of its two halves, and any other type is one.
package struct RowQuery<Part> {
  /// The first parts of the key, or of the indexed field.
  private let parts: [Part]
  private let index: String?
  /// The beginning of the next part, or its bounds.
  private let prefix: Part?
  private let start: Part?
  private let end: Part?
  private let isReversed: Bool
  private let cursor: RowCursor?

  package init(
    parts: [Part], index: String?, prefix: Part?, start: Part?, end: Part?, isReversed: Bool,
    cursor: RowCursor?
  ) {
    self.parts = parts
    self.index = index
    self.prefix = prefix
    self.start = start
    self.end = end
    self.isReversed = isReversed
    self.cursor = cursor
  }

  /// With `isOneRow`, the parts must be a whole key. `bytes` encodes a part as a key of some type.
  package func range(
    in table: TableLayout, isOneRow: Bool = false,
    encoding bytes: (Part, any OrderedKey.Type) throws -> [UInt8]
  ) throws -> RowRange {
    var (key, types) = try table.order(byIndex: index)
    let needed = parts.count + (prefix ?? start ?? end == nil ? 0 : 1)
    guard isOneRow ? needed == types.count : needed <= types.count else {
      let names = types.isEmpty ? "no part" : types.map { "\($0)" }.listed(by: "and")
      throw WitanError(
        "the key of \((index ?? table.name).quoted) consists of \(names)",
        remedy: "give \(isOneRow ? "" : "at most ")one value for each part")
    }
    for part in parts { key += try bytes(part, types.removeFirst()) }
    var range = RowRange(prefix: key)
    if let type = types.first {
      range = try narrowed(key, nextPart: type, bytes)
    } else if index == nil {
      // Exactly the range of one row, or `mayRead` wouldn't recognise it.
      let row = table.keyType == Done.self ? key.appending(key: Done()) : key
      range = RowRange(start: row, end: row + [0])
    }
    range.isDescending = isReversed
    return cursor.map(range.after) ?? range
  }

  private func narrowed(
    _ key: [UInt8], nextPart type: any OrderedKey.Type,
    _ bytes: (Part, any OrderedKey.Type) throws -> [UInt8]
  ) throws -> RowRange {
    if let prefix {
      guard [String.self, [UInt8].self, Data.self].contains(where: { $0 == type }),
        start ?? end == nil
      else {
        throw WitanError(
          "a prefix needs a string or bytes, and no other bound",
          remedy: "give only the bounds from and below")
      }
      return RowRange(prefix: try key + bytes(prefix, type).dropLast())
    }
    var range = RowRange(prefix: key)
    if let start { range.start = try key + bytes(start, type) }
    if let end { range.end = try key + bytes(end, type) }
    return range
  }
}

extension TableLayout {
  package init(named name: String?, among tables: [TableLayout]) throws {
    let names = tables.map(\.name)
    guard let table = tables.first(where: { $0.name == name }) else {
      let choices =
        names.isEmpty
        ? "list the tables in the application's settings"
        : "give \(names.map(\.quotedIfNeeded).listed(by: "or"))"
      throw WitanError(
        name.map { "there is no table \($0.quoted)" } ?? "the name of a table is missing",
        remedy: Suggestion.remedy(for: name ?? "", among: names) ?? choices)
    }
    self = table
  }

  /// The prefix of the table or of one of its indexes, and the types of the parts that follow.
  package func order(byIndex name: String?) throws -> (
    prefix: [UInt8], parts: [any OrderedKey.Type]
  ) {
    guard let name else { return (prefix, keyType == Done.self ? [] : keyParts(of: keyType)) }
    guard let index = indexes.first(where: { $0.name == name }) else {
      let names = indexes.map(\.name.quotedIfNeeded)
      throw WitanError(
        "\(self.name.quoted) has no index \(name.quoted)",
        remedy: names.isEmpty ? "leave out the index" : "give \(names.listed(by: "or"))")
    }
    return (index.prefix, keyParts(of: index.fieldType))
  }

  package func rows(in list: RowList) -> [(key: JSON, value: JSON)] {
    zip(list.keys, list.values).map { key, value in
      var rest = key.dropFirst(prefix.count)
      return (
        JSON.takeKey(keyType, from: &rest) ?? ["unreadable": .string(Hex.encode(Array(rest)))],
        JSON(cbor: value, of: valueType)
      )
    }
  }
}

extension JSON {
  /// A stored value, or its bytes if this revision can't decode it.
  package init(cbor bytes: [UInt8], of type: any Codable.Type) {
    guard let value = try? CBOR.decode(type, from: bytes), let json = try? JSON(encoding: value)
    else {
      self = ["unreadable": .string(Hex.encode(bytes))]
      return
    }
    self = json
  }

  /// Removes a key from the front, if the bytes are exactly those of one.
  package static func takeKey<Key: OrderedKey>(
    _ type: Key.Type, from bytes: inout ArraySlice<UInt8>
  ) -> JSON? {
    var rest = bytes
    guard let key = try? Key(key: &rest), [UInt8]().appending(key: key) + rest == Array(bytes),
      let json = try? JSON(encoding: key)
    else { return .none }
    bytes = rest
    return json
  }
}

package func keyParts(of type: any OrderedKey.Type) -> [any OrderedKey.Type] {
  (type as? any CompositeKey.Type)?.parts ?? [type]
}

private protocol CompositeKey { static var parts: [any OrderedKey.Type] { get } }

extension Pair: CompositeKey {
  fileprivate static var parts: [any OrderedKey.Type] {
    keyParts(of: First.self) + keyParts(of: Second.self)
  }
}
