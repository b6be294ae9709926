import WitanText

/// One value of a result: a member of a JSON object, and a row or a cell of a table.
///
/// A command lists its facts once, and prints them with ``Output/show(_:)``.
package struct Fact {
  /// The key in JSON; nil if only the table has the fact.
  let key: String?
  package let json: JSON
  /// The heading in the table; nil if only JSON has the fact.
  package let title: String?
  let cell: TextTable.Cell

  /// The text is by default that of the JSON value.
  package init(
    _ key: String?, _ json: JSON, _ title: String? = nil, _ text: String? = nil,
    _ style: TextStyle? = nil
  ) {
    self.key = key
    self.json = json
    self.title = title
    cell = TextTable.Cell(text ?? json.plainText, style)
  }

  package init(_ key: String?, _ json: JSON, _ title: String, cell: TextTable.Cell) {
    self.key = key
    self.json = json
    self.title = title
    self.cell = cell
  }

  /// A green "yes" or a red "no".
  package static func verdict(_ name: String, _ holds: Bool) -> Fact {
    Fact(name, .bool(holds), name, nil, holds ? .good : .bad)
  }

  /// A fact that only the table has.
  package static func text(_ title: String, _ text: String, _ style: TextStyle? = nil) -> Fact {
    Fact(nil, .null, title, text, style)
  }
}

extension [Fact] {
  package var json: JSON {
    .object(compactMap { fact in fact.key.map { .init(key: $0, value: fact.json) } })
  }

  /// A row for each fact.
  package var table: TextTable {
    var table = TextTable([.init(""), .init("")])
    for fact in self {
      if let title = fact.title { table.append(.init(title, .faint), fact.cell) }
    }
    return table
  }
}

extension TextTable {
  /// A row for each record. All records have the same titles.
  package init(records: [[Fact]]) {
    let rows = records.map { $0.filter { $0.title != nil } }
    self.init(
      (rows.first ?? []).enumerated().map { index, fact in
        Column(fact.title ?? "", rows.contains { $0[index].json.real != nil } ? .right : .left)
      })
    for row in rows { append(row.map(\.cell)) }
  }
}

extension JSON {
  fileprivate var plainText: String {
    switch self {
    case .string(let text): text
    case .integer(let number): Human.count(number)
    case .unsigned(let number): Human.count(number)
    case .bool(let truth): truth ? "yes" : "no"
    case .null: ""
    default: text
    }
  }
}
