import Witan
import WitanService
import WitanText

/// Converts between the bytes of a table and what a person reads and writes.
struct TableView: Sendable {
  let layout: TableLayout
  let application: any NodeApplication.Type
}

extension TableView {
  init(named name: String?, in application: any NodeApplication.Type) throws {
    self.init(
      layout: try TableLayout(named: name, among: application.tables), application: application)
  }

  /// A word is JSON, but a string needs no quotes, and a public key may be given by its file.
  func bytes(of word: String, as type: any OrderedKey.Type) throws -> [UInt8] {
    // Invalid bytes of an argument have been replaced, so that different keys would be the same.
    guard !word.unicodeScalars.contains("\u{FFFD}") else {
      throw WitanError("the key isn't UTF-8", remedy: "use a client library for binary keys")
    }
    if application.isPlainText { return [UInt8]().appending(key: word) }
    if type == PublicKey.self { return try PublicKey(argument: word, of: "the key").bytes }
    if let value = try? JSON.string(word).decode(type) { return [UInt8]().appending(key: value) }
    let value = try ((try? JSON(parsing: word)) ?? .string(word)).decode(
      type, named: "this part of the key")
    return [UInt8]().appending(key: value)
  }

  func rows(in list: RowList) -> [(key: JSON, value: JSON)] {
    layout.rows(in: list).map { (application.shown($0.key), application.shown($0.value)) }
  }

  /// Says exactly which rows a range covers. The range may come from a forger.
  func describe(_ range: RowRange) -> [JSON.Member] {
    let index = layout.indexes.first { $0.prefix == range.prefix }
    let types = (index.map { keyParts(of: $0.fieldType) } ?? []) + keyParts(of: layout.keyType)
    func parts(of bound: [UInt8]) -> (values: [JSON], isExact: Bool) {
      guard bound.starts(with: range.prefix) else {
        return ([["bytes": .string(Hex.encode(bound))]], false)
      }
      var rest = bound.dropFirst(range.prefix.count)
      var values: [JSON] = []
      for type in types {
        guard let value = JSON.takeKey(type, from: &rest) else { break }
        values.append(application.shown(value))
      }
      return (
        rest.isEmpty ? values : values + [["bytes": .string(Hex.encode(Array(rest)))]], rest.isEmpty
      )
    }
    let start = parts(of: range.start)
    let isRow = start.values.count == types.count && range.end == range.start + [0]
    var bounds: JSON = ["key": .array(start.values)]
    if !start.isExact || !isRow && range.end != RowRange(prefix: range.start).end {
      let isOpen = range.end == RowRange(prefix: range.prefix).end
      bounds = [
        "from": .array(start.values), "below": isOpen ? .null : .array(parts(of: range.end).values),
      ]
    }
    let names: JSON = ["table": .string(layout.name), "index": .optional(index?.name, JSON.string)]
    return (names.members + bounds.members).filter { $0.value != .null }
  }
}
